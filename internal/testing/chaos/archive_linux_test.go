//go:build oracle

package chaos

import (
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/s3server"
	"clusternode/internal/testing/testrun"
)

// archiveStore is a prefix on the S3 server. Each host reaches it through a relay on its own loopback.
type archiveStore struct {
	t      *testing.T
	server *s3server.Server
	fronts map[string]*s3server.Front // by the address of the host
}

func (s *archiveStore) location() store.Location {
	return store.Location{URL: s.server.URL(s.t.Name()), Endpoint: s.server.Endpoint}
}

// connect starts the relay of a host, and returns the directives of its node.
func (s *archiveStore) connect(h host) []string {
	runtime.LockOSThread() // after a failure, the thread ends with the goroutine
	own, err := os.Open("/proc/thread-self/ns/net")
	require.NoError(s.t, err)
	defer own.Close()
	other, err := os.Open("/run/netns/" + h.name)
	require.NoError(s.t, err)
	defer other.Close()
	require.NoError(s.t, unix.Setns(int(other.Fd()), unix.CLONE_NEWNET))
	s.fronts[h.addr] = s.server.Front(s.t)
	require.NoError(s.t, unix.Setns(int(own.Fd()), unix.CLONE_NEWNET))
	runtime.UnlockOSThread()
	return []string{"--archive-url", s.location().URL, "--archive-endpoint", s.fronts[h.addr].Endpoint, "--archive-base-interval", "20s"}
}

// outage makes the store fail for some nodes while faults runs, and for a while before, so that segments are waiting.
func (s *archiveStore) outage(mode s3server.Mode, nodes []*Node, faults func()) {
	set := func(mode s3server.Mode, text string) {
		nodes[0].c.tell("the store %s for %v", text, nodes)
		for _, addr := range hostsOf(nodes) {
			s.fronts[addr].Set(mode)
		}
	}
	set(mode, "fails")
	time.Sleep(archiveDelay)
	faults()
	set(s3server.Healthy, "works")
}

func archiveScenes(r *archiveTrial, s3 *archiveStore) []Scene {
	crash := func(s *Shard, comeBack func(*Node)) {
		s.c.AwaitWhole() // the replica must be electable
		old := s.Primary()
		old.Kill()
		s.AwaitFailover(old)
		comeBack(old)
	}
	anyAccount := func() *account { return r.accounts[r.rng.IntN(len(r.accounts))] }
	migrate := func(a *account) {
		r.c.MigrateSlot(a.slot(), r.c.after(a.slot()))
		r.c.AwaitWhole()
		r.awaitProgress()
	}
	return []Scene{
		{"the primary crashes", func(_ *Cluster, s *Shard) { crash(s, (*Node).Restart) }},
		{"the primary crashes and returns at once, and with an AOF its replica too", func(_ *Cluster, s *Shard) {
			victims := []*Node{s.Primary()}
			if infoField(victims[0].Do("INFO", "persistence").Str, "aof_enabled") == "1" {
				victims = append(victims, s.Replica())
			}
			for _, n := range victims {
				n.Kill()
			}
			time.Sleep(archiveDelay) // a shorter pause may not count as a gap
			for _, n := range victims {
				n.Restart()
			}
		}},
		{"the primary loses its disk while the store is absent", func(c *Cluster, s *Shard) {
			s3.outage(s3server.Absent, c.Nodes, func() { crash(s, (*Node).RestartEmpty) })
		}},
		{"the primary is cut off, but reaches the store", func(c *Cluster, s *Shard) {
			old := s.Primary()
			c.Isolate(old)
			s.AwaitFailover(old)
			c.Heal()
		}},
		{"the primary is paused until it has been replaced", func(_ *Cluster, s *Shard) {
			old := s.Primary()
			old.Pause()
			s.AwaitFailover(old)
			old.Resume()
		}},
		{"a slot migrates through all shards", func(c *Cluster, _ *Shard) {
			a := anyAccount()
			for range c.Shards {
				migrate(a)
			}
		}},
		{"a slot migrates and a replica takes over while the store hangs", func(c *Cluster, _ *Shard) {
			s3.outage(s3server.Hung, c.Nodes, func() {
				a := anyAccount()
				migrate(a)
				c.Owner(a.tag).Shard.Replica().TakeOver("")
			})
		}},
		{"one side of a migration crashes", func(c *Cluster, _ *Shard) {
			slot := anyAccount().slot()
			victim := []*Node{c.SlotOwner(slot), c.after(slot).Primary()}[r.rng.IntN(2)]
			c.beginMigration(slot, c.after(slot))
			time.Sleep(time.Duration(r.rng.IntN(50)) * time.Millisecond)
			victim.Kill()
			victim.Shard.AwaitFailover(victim)
			victim.Restart()
		}},
		{"the replica crashes, and the primary is restarted", func(c *Cluster, s *Shard) {
			replica := s.Replica()
			replica.Kill()
			replica.Restart()
			c.AwaitWhole()
			primary := s.Primary()
			c.must(primary.Stop(Patience))
			primary.Restart()
		}},
	}
}

// TestArchive restores what was written during faults. $SEED orders the scenes, and $RESTORES is the number of restores
// for each.
func TestArchive(t *testing.T) {
	testrun.Tier3(t)
	s3server.SetCredentials()
	shared, seed, restores := s3server.Start(t), fromEnv(t, "SEED", 72), int(fromEnv(t, "RESTORES", uint64(testrun.Count(2, 20))))
	t.Logf("SEED=%d", seed)
	run := func(name string, test func(*testing.T, *archiveStore)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, &archiveStore{t, shared.Flaky(t, seed), map[string]*s3server.Front{}})
		})
	}
	for i, mode := range []string{"sync", "async"} {
		run(mode, func(t *testing.T, s3 *archiveStore) {
			// A failover takes longer than the delay, so the last writes of a crashed primary must have the right time.
			c := Start(t, Plan{
				Server: server(t), Primaries: 3, Replicas: 1, Timeout: 2 * archiveDelay, Apart: true, Synchronous: mode == "sync",
				Args: []string{"--appendonly", []string{"yes", "no"}[(seed+uint64(i))%2]}, hostArgs: s3.connect,
			})
			r := c.startArchiveTrial(s3.location(), seed, c.Owner)
			scenes := archiveScenes(r, s3)
			for _, next := range r.rng.Perm(len(scenes)) {
				c.AwaitWhole()
				r.during(restores, func() { c.Play(scenes[next], r.rng.IntN(len(c.Shards))) })
			}
			r.finish()
		})
	}
	run("disasters", func(t *testing.T, s3 *archiveStore) { playArchiveDisasters(t, s3.location(), seed) })
	run("sentinel", func(t *testing.T, s3 *archiveStore) {
		d := Deploy(t, SentinelPlan{Server: server(t), DownAfter: Patience, Quick: true, hostArgs: s3.connect})
		primary := d.Hosts[0]
		r := d.c.startArchiveTrial(s3.location(), seed, func(string) *Node { return primary.Node })
		r.during(1, r.awaitProgress)
		r.during(2*restores, func() {
			s3.outage(s3server.Absent, []*Node{primary.Node}, primary.Node.Kill)
			arm(d.Hosts...)
			primary = d.AwaitStable(d.Others(primary)...)
			disarm(d.Hosts...)
		})
		r.finish()
	})
}
