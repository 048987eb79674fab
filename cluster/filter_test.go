package cluster

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (s *sim) dropPackets(packetType int64, nodes ...int) {
	for _, i := range nodes {
		s.nodes[i].m.SetPacketFilter(NewPacketFilter(packetType))
	}
}

func TestPacketFilterTypes(t *testing.T) {
	for packetType, want := range map[int64][]kind{
		0: {kindPing}, 1: {kindPong, kindMeetAck}, 2: {kindMeet}, 3: {kindFail}, 5: {kindAsk}, 6: {kindVote},
		7: {kindDelta}, 8: {kindManualFailover}, -1: nil, 4: nil, 9: nil, math.MaxInt64: nil, math.MinInt64: nil,
	} {
		m := lone(nil)
		m.SetPacketFilter(NewPacketFilter(packetType))
		var got []kind
		for k := kindPing; k < kinds; k++ {
			if m.filtered(k) {
				got = append(got, k)
			}
		}
		require.Equal(t, want, got, packetType)
	}
}

func TestDroppingAllPacketsIsolates(t *testing.T) {
	s := newSim(t, 1, 3)
	s.dialPeers()
	s.found(0, 1, 2)
	s.dropPackets(-2, 2)
	a, deaf := s.nodes[0].m, s.nodes[2].m
	s.call(s.nodes[0], func(m *Machine) {
		cfg := m.cfg
		cfg.AnnounceHostname = "new.test"
		m.Configure(s.now, cfg)
	})
	s.until(10*time.Second, "failed", func() bool { return a.nodes[deaf.ID()].fail && !deaf.status.ok })
	require.Empty(t, deaf.nodes[a.ID()].rec.Hostname)
	s.dropPackets(-1, 2)
	s.until(10*time.Second, "healed", func() bool { return s.converged() && s.allOK() })
}

func TestDroppingPingsHidesSlotsFromANewNode(t *testing.T) {
	s := newSim(t, 1, 4)
	s.dialPeers()
	s.found(0, 1, 2)
	s.dropPackets(0, 0, 3)
	s.meet(1, 3)
	s.run(5 * time.Second)
	joined := s.nodes[3].m
	require.Len(t, joined.nodes, 4)
	require.Len(t, joined.view().Slots(Entrance{}), 2)
	s.dropPackets(-1, 0, 3)
	s.until(10*time.Second, "healed", func() bool { return s.converged() && s.allOK() })
}
