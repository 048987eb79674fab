//go:build oracle

package scenarios

import (
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// requestVote returns the ID for which the sentinel voted, and the epoch of that vote.
func (s sentinel) requestVote(primary *node, epoch, candidate string) [2]string {
	s.t.Helper()
	reply := s.do("SENTINEL", "IS-MASTER-DOWN-BY-ADDR", "127.0.0.1", primary.port(), epoch, candidate).Elems
	require.Len(s.t, reply, 3)
	return [2]string{reply[1].Str, reply[2].Str}
}

func TestSentinelVoteSurvivesKill(t *testing.T) {
	inParallel(t, []string{testedSentinel, specSentinel}, func(t *testing.T, successor string) {
		g := startGroup(t, specSentinel, 0)
		s := g.monitorAlone()
		first, second := strings.Repeat("a", 40), strings.Repeat("b", 40)
		require.Equal(t, [2]string{first, "5"}, s.requestVote(g.primary, "5", first))
		s.restart(successor)
		vote := s.requestVote(g.primary, "5", second)
		assert.NotEqual(t, second, vote[0])
		assert.Equal(t, "5", vote[1])
		assert.Equal(t, [2]string{second, "6"}, s.requestVote(g.primary, "6", second))
	})
}

// TestSentinelMinorityNeverFailsOver leaves one of three sentinels with a quorum of 1: it may declare ODOWN, but cannot be elected.
func TestSentinelMinorityNeverFailsOver(t *testing.T) {
	t.Parallel()
	g := startGroup(t, testedSentinel, 1)
	s := g.monitor([]string{testedSentinel, testedSentinel, specSentinel})
	s.set("quorum", "1", "failover-timeout", "300")
	absent := g.sentinels[1]
	absent.Crash()
	g.sentinels[2].Crash()
	g.sentinels = g.sentinels[:1]
	g.killPrimary()
	s.until("two lost elections", func() bool { return strings.Count(s.Log(), "-failover-abort-not-elected") >= 2 })
	s.until("missing majority", func() bool { return strings.HasPrefix(s.text("SENTINEL", "CKQUORUM", groupName), "NOQUORUM 1 usable") })
	assert.NotContains(t, s.Log(), "+elected-leader")
	assert.Equal(t, "slave", g.replicas[0].info("role"))

	// A second sentinel makes a majority.
	absent.restart(testedSentinel)
	absent.set("down-after-milliseconds", "1000")
	s.set("failover-timeout", "3000")
	g.awaitPrimary(g.replicas[0])
}

func TestSentinelTilt(t *testing.T) {
	t.Parallel()
	g := startGroup(t, testedSentinel, 1)
	s := g.monitorAlone()
	s.do("SENTINEL", "DEBUG", "tilt-trigger", "500", "tilt-period", longTime)
	require.NoError(t, s.Signal(syscall.SIGSTOP))
	time.Sleep(time.Second)
	require.NoError(t, s.Signal(syscall.SIGCONT))
	s.logs("# +tilt #tilt mode entered")
	assert.Equal(t, "1", s.info("sentinel_tilt"))
	assert.GreaterOrEqual(t, s.infoNumber("sentinel_tilt_since_seconds"), int64(0))

	g.killPrimary()
	s.until("overdue reply", func() bool {
		silence, _ := strconv.Atoi(s.primary()["last-ok-ping-reply"])
		return silence > 2500
	})
	assert.NotContains(t, s.Log(), "+sdown")
	assert.Equal(t, "0", s.do("SENTINEL", "IS-MASTER-DOWN-BY-ADDR", "127.0.0.1", g.primary.port(), "0", "*").Elems[0].Str)

	s.tune()
	s.logs("# -tilt #tilt mode exited")
	assert.Equal(t, "-1", s.info("sentinel_tilt_since_seconds"))
	g.awaitPrimary(g.replicas[0])
}

func TestSentinelSimulatedFailure(t *testing.T) {
	inParallel(t, []string{"crash-after-election", "crash-after-promotion"}, func(t *testing.T, point string) {
		g := startGroup(t, testedSentinel, 2)
		s := g.monitorAlone()
		s.do("SENTINEL", "SIMULATE-FAILURE", point)
		g.primary.Crash()
		_, _ = s.ask("SENTINEL", "SET", groupName, "down-after-milliseconds", "1000") // it may exit before it replies
		select {
		case <-s.Exited():
		case <-time.After(patience):
			t.Fatal("the sentinel is still running")
		}
		assert.Contains(t, s.Log(), "+elected-leader")
		promoted := point == "crash-after-promotion"
		assert.Equal(t, promoted, g.replicas[0].info("role") == "master")
		assert.Equal(t, g.primary.port(), g.replicas[1].info("master_port"))

		// After the restart it repeats the failover, or finishes it from the saved address.
		s.restart(testedSentinel)
		if promoted {
			assert.Equal(t, g.replicas[0].port(), s.primary()["port"])
			s.set("failover-timeout", "500")
		}
		g.awaitPrimary(g.replicas[0])
	})
}
