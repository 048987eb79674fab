package member

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/gossip"
	"clusternode/internal/redislog"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// host is a server without data that is always caught up.
type host struct {
	paused   atomic.Bool
	password bool
}

func (*host) Data() cluster.Data         { return cluster.Data{Synced: true, FromPrimary: true} }
func (*host) Gate(f func())              { f() }
func (h *host) PauseWrites(on bool)      { h.paused.Store(on) }
func (*host) AwaitCommit(time.Time) bool { return true }
func (*host) Replicas() int              { return 1 }
func (h *host) PasswordRequired() bool   { return h.password }

func (h *host) AnybodyMayMeet() bool                   { return !h.password }
func (*host) OperatorPasswords() []gossip.PasswordHash { return nil }

func options(t *testing.T, h *host, directives ...string) Options {
	c := config.New()
	_, err := c.Load(append([]string{"--dir", t.TempDir(), "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--logfile", "log"}, directives...), nil)
	require.NoError(t, err)
	return Options{Config: c, Log: redislog.New(redislog.Options{File: c.Path("logfile")}), Host: h, Tasks: new(sync.WaitGroup)}
}

// start runs a member, and returns it with its bus port and its log.
func start(t *testing.T, h *host, directives ...string) (b *Member, log func() string) {
	stopping := make(chan struct{})
	var o Options
	poll.Until(t, func() bool { // Another process may take the port first.
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return false
		}
		_, port, _ := net.SplitHostPort(ln.Addr().String())
		ln.Close()
		o = options(t, h, append(directives, "--cluster-port", port)...)
		o.Stopping = stopping
		b, err = Start(o)
		return err == nil
	})
	t.Cleanup(func() {
		close(stopping)
		b.Close()
		o.Tasks.Wait()
	})
	return b, func() string {
		text, _ := os.ReadFile(o.Config.Path("logfile"))
		return string(text)
	}
}

func TestJoinsThroughSeeds(t *testing.T) {
	first, _ := start(t, &host{}, "--port", "7001")
	other, _ := start(t, &host{}, "--port", "7003") // A cluster has slots and at least two nodes.
	require.NoError(t, first.Node().Do(func(m *cluster.Machine, now time.Duration) error {
		return errors.Join(m.AddSlots(now, []slots.Range{{First: 0, Last: slots.Count - 1}}), m.Meet(now, "127.0.0.1", 7003, other.Node().BusPort()))
	}))
	second, log := start(t, &host{}, "--port", "7002", "--cluster-seeds", fmt.Sprintf("no-port:x 127.0.0.1:7001@%d", first.Node().BusPort()))
	require.False(t, first.Joins())
	require.True(t, second.Joins())
	second.tasks.Go(second.FollowSeeds)
	poll.Until(t, func() bool { return len(first.Node().View().MemberIDs()) == 3 && first.Stats().Links > 0 })
	require.Contains(t, log(), "Skipping an entry of cluster-seeds")
}

func TestChoosesNoShardWhileItLearnsOfNodes(t *testing.T) {
	testrun.Tier2(t)
	seed, _ := start(t, &host{}, "--port", "7001")
	fresh, log := start(t, &host{}, "--port", "7002", "--cluster-seeds", fmt.Sprintf("127.0.0.1:7001@%d", seed.Node().BusPort()))
	require.NoError(t, seed.Node().Do(func(m *cluster.Machine, now time.Duration) error {
		return errors.Join(m.AddSlots(now, []slots.Range{{First: 0, Last: slots.Count - 1}}), m.Meet(now, "127.0.0.1", 7002, fresh.Node().BusPort()))
	}))
	poll.Until(t, func() bool { return fresh.Node().View().Table.Owner(0) != slots.NoNode })
	began := time.Now()
	fresh.tasks.Go(fresh.FollowSeeds)
	poll.Contains(t, "Joining the shard", func() string { return log() })
	require.GreaterOrEqual(t, time.Since(began), joinEvery, "it has met the seed since the previous round")
}

func TestWritePauseEndsByItself(t *testing.T) {
	testrun.Tier2(t)
	h := &host{}
	b, _ := start(t, h)
	b.hold(&cluster.Pause{For: time.Hour})
	require.True(t, h.paused.Load())
	b.hold(&cluster.Pause{For: time.Millisecond})
	poll.Until(t, func() bool { return !h.paused.Load() })
}

func TestRefusesAPortWithoutRoomForTheBus(t *testing.T) {
	_, err := Start(options(t, &host{}, "--port", "60000"))
	require.ErrorIs(t, err, errNoBusPort)
}

func TestDefaultBusPort(t *testing.T) {
	require.Equal(t, []int{10001, 10002, 10002, 10001},
		[]int{defaultBusPort(1, 2, false), defaultBusPort(1, 2, true), defaultBusPort(0, 2, false), defaultBusPort(1, 0, true)})
}

// Clients send INFO when they connect, and a cluster may have a thousand members.
func TestNodeAddressesAreFormattedOnce(t *testing.T) {
	b, _ := start(t, &host{}, "--port", "7001", "--cluster-announce-ip", "127.0.0.1",
		"--cluster-announce-client-port", "1")
	s := b.Voting()
	require.Equal(t, s.view.MyID()[:8]+" 127.0.0.1 7001 0", s.nodeAddresses())
	require.Zero(t, testing.AllocsPerRun(10, func() { s.nodeAddresses() }))
}
