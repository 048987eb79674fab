package proxy

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/pubsub"
	"clusternode/resp"
	"clusternode/slots"
)

// getsStep expects a step of moving the shard channel b away from node b.
func (a *actor) getsStep(step string) *actor {
	a.t.Helper()
	return a.gets("@proxy move "+step+" "+nodeID("b")+" 3300  2 b", "@proxy mark")
}

func TestSubscriberFollowsItsSlot(t *testing.T) {
	play(t, func(s *scene) {
		first, second := aggregate("*", "smessage", "b", "1"), aggregate("*", "smessage", "b", "2")
		b := s.subscribeShard()
		s.assign(bMovedToC)
		c := s.accept("c").getsStep("expect").sends("@=0 1")
		time.Sleep(maxPause)
		c.getsStep("expect").sends("@=0 2").gets("SSUBSCRIBE b", "@proxy mark").sends(shardConfirmed, "@=1")
		b.getsStep("release").sends(first, "@=0 2")
		s.cut("b")
		c.getsStep("replay").sends(second, "@=1 2")
		s.client.sees(first, second).sends("PING")
		c.gets("PING", "@proxy mark")
	})
}

func TestReplayLogRefusesAnIncompleteHistory(t *testing.T) {
	play(t, func(s *scene) {
		var log ReplayLog
		log.SetView(s.View())
		s.assign([3]string{"0-5000 10001-16383", "", "5001-10000"})
		log.SetView(s.View())
		var gained slots.Set
		gained.Add(7)
		has := func(tenant slots.Tenant, set *slots.Set, from string) bool {
			_, ok := log.read(tenant, set, []string{nodeID(from)})
			return ok
		}
		const other = slots.Tenant(slots.FirstTenantDB)
		require.Zero(t, log.Record(0, 16000, pubsub.Shard, nil, nil), "a slot that the node had before")
		require.NotZero(t, log.Record(0, 7, pubsub.Shard, nil, nil))
		require.Zero(t, log.Record(other, 7, pubsub.Shard, nil, make([]byte, maxRecording)))
		require.True(t, has(0, &gained, "b"))
		require.False(t, has(other, &gained, "b"), "an overflow")
		require.False(t, has(0, &gained, "c"), "another owner in between")
		require.False(t, has(0, new(slots.Set), "b"), "all slots")
		time.Sleep(2 * replayWindow)
		require.False(t, has(0, &gained, "b") || log.Recording())
	})
}

func TestFullReplayLogDropsTheLargestTenant(t *testing.T) {
	testrun.Tier2(t)
	for _, age := range []time.Duration{0, replayWindow / 2} {
		play(t, func(s *scene) {
			const quiet, noisy = slots.Tenant(0), slots.Tenant(slots.FirstTenantDB)
			const gains = maxRecorded / maxRecording
			var log ReplayLog
			log.SetView(s.View())
			var gained slots.Set
			large := make([]byte, maxRecording-entryBytes)
			for slot := range slots.Slot(gains) {
				s.assign([3]string{fmt.Sprintf("0-%d 10001-16383", slot), fmt.Sprintf("%d-5000", slot+1), "5001-10000"})
				log.SetView(s.View())
				gained.Add(slot)
				require.NotZero(t, log.Record(noisy, slot, pubsub.Shard, nil, large))
			}
			time.Sleep(age)
			require.NotZero(t, log.Record(quiet, 0, pubsub.Shard, nil, nil))
			_, complete := log.read(quiet, &gained, []string{nodeID("b")})
			require.True(t, complete)
			_, complete = log.read(noisy, &gained, []string{nodeID("b")})
			require.False(t, complete)
			size := func() int {
				log.mu.Lock()
				defer log.mu.Unlock()
				return log.bytes
			}
			require.LessOrEqual(t, size(), maxRecorded)
			time.Sleep(2 * replayWindow)
			log.expire()
			require.Zero(t, size())
		})
	}
}

func TestOverlapLosesNothing(t *testing.T) {
	for _, c := range []struct {
		from, to [3]string // the messages of each phase, one letter each
		want     string
	}{
		{[3]string{"ab", "c", "def"}, [3]string{"", "bcd", "efg"}, "abcdefg"},
		{[3]string{"x", "", "x"}, [3]string{"", "", "xx"}, "xxx"},
	} {
		o := &overlap{from: new(backend), to: new(backend), ahead: map[[sha256.Size]byte]int{}}
		o.keys = map[subscriptionKey]bool{{pubsub.Channel, "c"}: true}
		messages := func(letters string) (list [][]byte) {
			for letter := range strings.SplitSeq(letters, "") {
				list = append(list, []byte(crlf(aggregate("*", "message", "c", letter))))
			}
			return list
		}
		var got []byte
		for o.phase = joining; o.phase <= switched; o.phase++ {
			for b, letters := range map[*backend]string{o.from: c.from[o.phase], o.to: c.to[o.phase]} {
				for _, message := range messages(letters) {
					if !o.take(b, message) {
						got = append(got, message...)
					}
				}
			}
		}
		require.Equal(t, bytes.Join(messages(c.want), nil), o.appendRest(got))
	}
}

func FuzzParseMove(f *testing.F) {
	f.Add([]byte("a b,1 16383,2,name"))
	f.Add([]byte(",16384,9,"))
	f.Fuzz(func(t *testing.T, text []byte) {
		args := bytes.Split(append([]byte("@proxy,move,expect,"), text...), []byte(","))
		if !IsMove(args) || len(args) > 9 || len(text) > 1000 {
			return
		}
		m, ok := parseMove(args)
		if !ok {
			return
		}
		args, _, err := new(resp.Parser).Next(m.encode("expect"), nil, &anonymousLimits)
		require.NoError(t, err)
		again, _ := parseMove(args)
		require.Equal(t, m, again)
	})
}
