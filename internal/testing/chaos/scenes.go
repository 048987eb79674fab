package chaos

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Scene is a few steps around one shard. It begins with a whole cluster, and leaves one that becomes whole by itself.
type Scene struct {
	Name string
	play func(*Cluster, *Shard)
}

// takeover is the scene that synchronous replication does not cover.
const takeover = "the replica takes over without a vote"

// Scenes is what can happen.
var Scenes = []Scene{
	{"the primary crashes and comes back with its files", func(_ *Cluster, s *Shard) {
		old := s.Primary()
		old.Kill()
		s.AwaitFailover(old)
		old.Restart()
	}},
	{"the primary crashes and comes back empty", func(_ *Cluster, s *Shard) {
		old := s.Primary()
		old.Kill()
		s.AwaitFailover(old)
		old.RestartEmpty()
	}},
	{"the primary crashes and is back before anybody misses it", func(_ *Cluster, s *Shard) {
		old := s.Primary()
		old.Kill()
		old.Restart()
	}},
	{"the primary crashes and restarts at once from outdated files", restartFromOldFiles},
	{"the replica crashes and comes back with its files", func(_ *Cluster, s *Shard) {
		replica := s.Replica()
		replica.Kill()
		replica.Restart()
	}},
	{"the replica crashes and comes back empty, late", func(c *Cluster, s *Shard) {
		replica := s.Replica()
		replica.Kill()
		c.Wait(2)
		replica.RestartEmpty()
	}},
	{"the primary stops and goes on after its successor began", func(c *Cluster, s *Shard) {
		old := s.Primary()
		old.Pause()
		s.AwaitFailover(old)
		c.Wait(0.2)
		old.Resume()
	}},
	{"the primary stops for a moment", func(c *Cluster, s *Shard) {
		primary := s.Primary()
		primary.Pause()
		c.Wait(0.5)
		primary.Resume()
	}},
	{"the primary stops for as long as it takes to be suspected", func(c *Cluster, s *Shard) {
		primary := s.Primary()
		primary.Pause()
		c.Wait(1.1)
		primary.Resume()
	}},
	{"the primary is busy for long", func(c *Cluster, s *Shard) { s.Primary().Sleep(3 * c.Timeout) }},
	{"the primary is cut off", func(c *Cluster, s *Shard) {
		old := s.Primary()
		c.Isolate(old)
		s.AwaitFailover(old)
		c.Wait(0.5)
		c.Heal()
	}},
	{"the primary is cut off for a moment", func(c *Cluster, s *Shard) {
		c.Isolate(s.Primary())
		c.Wait(0.7)
		c.Heal()
	}},
	{"the replica is cut off", func(c *Cluster, s *Shard) {
		c.Isolate(s.Replica())
		c.Wait(2)
		c.Heal()
	}},
	{"the shard is cut off from the others", func(c *Cluster, s *Shard) {
		c.Split(s.Nodes)
		c.Wait(3)
		c.Heal()
	}},
	{"every node is alone", func(c *Cluster, s *Shard) {
		c.Isolate(c.Nodes...)
		c.Wait(2)
		c.Heal()
	}},
	{"the primary hears nobody", func(c *Cluster, s *Shard) {
		c.Deafen(s.Primary())
		c.Wait(3)
		c.Heal()
	}},
	{"nobody hears the primary", func(c *Cluster, s *Shard) {
		c.Mute(s.Primary())
		c.Wait(3)
		c.Heal()
	}},
	{"the network loses a fifth of all packets", func(c *Cluster, s *Shard) {
		c.Lose(20)
		c.Wait(4)
		c.Heal()
	}},
	{"the primary crashes while the network is slow", func(c *Cluster, s *Shard) {
		old := s.Primary()
		c.Delay(c.Timeout / 20)
		c.Wait(1)
		old.Kill()
		s.AwaitFailover(old)
		old.Restart()
		c.Heal()
	}},
	{"answers take as long as anybody waits for them", func(c *Cluster, _ *Shard) {
		c.Delay(c.Timeout / 2)
		c.Wait(4)
		c.Heal()
	}},
	{"the replica takes over by request", func(_ *Cluster, s *Shard) { s.Replica().TakeOver("") }},
	{"the replica takes over by force", func(_ *Cluster, s *Shard) { s.Replica().TakeOver("FORCE") }},
	{takeover, func(_ *Cluster, s *Shard) { s.Replica().TakeOver("TAKEOVER") }},
	{"the successor crashes as soon as it began", func(_ *Cluster, s *Shard) {
		first := s.Primary()
		first.Kill()
		second := s.AwaitFailover(first)
		first.Restart()
		s.c.AwaitWhole()
		second.Kill()
		s.AwaitFailover(second)
		second.Restart()
	}},
	{"all nodes are restarted, one after the other", func(c *Cluster, _ *Shard) { c.RollingRestart() }},
}

// restartFromOldFiles restarts the primary from files that lack confirmed writes and, under WideLoad, hold expired keys.
func restartFromOldFiles(c *Cluster, s *Shard) {
	old := s.Primary()
	c.Wait(0.3)
	old.Do("CONFIG", "SET", "appendonly", "no")
	c.until("dump of "+old.Name, func() string {
		if _, err := old.ask(Patience, "SAVE"); err != nil {
			return err.Error()
		}
		return ""
	})
	c.Wait(0.5)
	old.Kill()
	old.Restart()
}

// Wait lets so many cluster-node-timeouts pass.
func (c *Cluster) Wait(timeouts float64) { time.Sleep(time.Duration(timeouts * float64(c.Timeout))) }

// Script is an endless order of scenes and of the shards in which they play: all scenes once, shuffled, then all again. A seed always
// gives the same one.
type Script struct {
	rng  *rand.Rand
	all  []Scene
	rest []int // numbers of the scenes that are still to come in this round
}

// NewScript returns the order that the seed stands for, of Scenes and more.
func NewScript(seed uint64, more ...Scene) *Script {
	return &Script{rng: rand.New(rand.NewPCG(seed, 0)), all: slices.Concat(Scenes, more)}
}

// Next draws a scene and the number of its shard.
func (s *Script) Next(shards int) (Scene, int) {
	if len(s.rest) == 0 {
		s.rest = s.rng.Perm(len(s.all))
	}
	scene := s.all[s.rest[0]]
	s.rest = s.rest[1:]
	return scene, s.rng.IntN(shards)
}

// Play plays a scene and waits until the cluster is whole again.
func (c *Cluster) Play(scene Scene, shard int) {
	c.t.Helper()
	s := c.Shards[shard]
	c.tell("%s: %s", s, scene.Name)
	scene.play(c, s)
	c.AwaitWhole()
}
