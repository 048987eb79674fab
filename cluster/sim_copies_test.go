package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// loseBothReplicas stops the replicas of the first shard, after a write to key 0 that neither has. Then the primary loses
// its data, and the replicas return.
func (s *sim) loseBothReplicas(whileAlone func()) {
	p, first, last := s.nodes[0], s.nodes[3], s.nodes[6]
	s.crash(first.i)
	s.run(2 * time.Second)
	s.awaitWrites(time.Second)
	p.paused = s.now + 200*time.Millisecond // or it would accept writes to most keys before it notices
	s.crash(last.i)
	p.server.write(0, p.server.values[0].next())
	s.run(3 * time.Second)
	s.expectNoWrites(p)
	whileAlone()
	s.crashWith(p, 0)
	s.repair()
}

func TestSimulationReadsWithoutReplicas(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 1, threeShards(2)...)
		s.loseBothReplicas(func() {
			commits := s.nodes[0].server.commits
			for key := range simKeys / 3 {
				committed := commits.LastWrite(uint16(slotOfKey(key))) <= commits.Offset()
				require.Equal(t, committed, s.now-s.clients.read[key] < 2500*time.Millisecond, "reads of key %d", key)
			}
			s.isolate(s.nodes[0])
			s.run(2 * time.Second)
			for key := range simKeys / 3 {
				require.False(t, s.servesReads(s.nodes[0].server, key), "without a lease")
			}
		})
	})
}

func TestReadOfUncommittedWriteIsDetected(t *testing.T) {
	s := newSyncSim(t, 1, 1, threeShards(2)...)
	s.clients.readsAll, s.clients.expectsBug = true, true
	s.loseBothReplicas(func() {})
	require.NotEmpty(t, s.clients.violation)
}
