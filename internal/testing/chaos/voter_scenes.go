package chaos

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"
)

// Names of the scenes that a short run plays.
const (
	leaderCrashes    = "the Raft leader crashes and comes back"
	witnessCutOff    = "the witness is cut off while the replica restarts"
	zoneCrashes      = "the zone with all primaries crashes"
	crashDuringCount = "the primary crashes while the number of voters changes"
)

// VoterScenes returns the scenes for fixed voters that the cluster has the nodes for. The seed decides when a fault hits a change.
func (c *Cluster) VoterScenes(seed uint64) []Scene {
	rng := rand.New(rand.NewPCG(seed, 1))
	scenes := []Scene{
		{leaderCrashes, func(c *Cluster, s *Shard) {
			leader := c.voterNodes()[0]
			leader.Kill()
			c.awaitWrites()
			leader.Restart()
		}},
		{"all voters crash at once", func(c *Cluster, _ *Shard) {
			voters := c.voterNodes()
			each(voters, (*Node).Kill)
			c.Wait(1.5)
			each(voters, (*Node).Restart)
		}},
		{"the primaries vote for a while", func(c *Cluster, s *Shard) {
			count := c.voters
			s.Replica().SetVoters(0)
			c.AwaitWhole()
			s.Replica().SetVoters(count)
		}},
		{"the primary crashes while the fixed voters start", func(c *Cluster, s *Shard) {
			count, old, replica := c.voters, s.Primary(), s.Replica()
			replica.SetVoters(0)
			c.AwaitWhole()
			replica.setVotersDuring(count, rng, func() {
				old.Kill()
				c.Wait(2) // Without the fixed voters, there may be no majority for a failover.
				old.Restart()
			})
		}},
	}
	if c.Witnesses > 0 {
		scenes = append(scenes, witnessScenes...)
	}
	if len(c.Nodes) > 5 {
		scenes = append(scenes, changeScenes(rng)...)
	}
	if c.Zones {
		scenes = append(scenes, zoneScenes...)
	}
	return scenes
}

var witnessScenes = []Scene{
	{"the witness crashes", func(c *Cluster, _ *Shard) {
		c.witness().Kill()
		c.Wait(2)
		c.awaitWrites()
		c.witness().Restart()
	}},
	{witnessCutOff, func(c *Cluster, s *Shard) {
		replica := s.Replica()
		c.Isolate(c.witness())
		replica.Kill()
		c.Wait(1.5)
		replica.Restart()
		c.awaitWrites()
		c.Heal()
	}},
	{"the primary and the replica reach only the witness", func(c *Cluster, s *Shard) {
		c.tell("%s and %s are cut off from each other", s.Nodes[0], s.Nodes[1])
		c.weather(between([][]string{hostsOf(s.Nodes[:1]), hostsOf(s.Nodes[1:2])})...)
		c.Wait(3)
		c.awaitWrites()
		c.Heal()
	}},
}

func (c *Cluster) witness() *Node { return c.Nodes[len(c.Nodes)-1] }

// changeScenes need a spare node beside five voters.
func changeScenes(rng *rand.Rand) []Scene {
	other := func(c *Cluster) int { return 3 + 5 - c.voters }
	return []Scene{
		{"the number of voters changes", func(c *Cluster, s *Shard) { s.Replica().SetVoters(other(c)) }},
		{"a vote moves to another node", func(c *Cluster, s *Shard) {
			// A removed node stays without a vote until the mode starts again, and each zone needs two nodes that may vote.
			if count := c.voters; c.removed {
				s.Replica().SetVoters(0)
				c.AwaitWhole()
				s.Replica().SetVoters(count)
				c.AwaitWhole()
			}
			s.Replica().changeVoters("REMOVE", c.voterNodes()[rng.IntN(c.voters)].id())
			c.removed = true
		}},
		{crashDuringCount, func(c *Cluster, s *Shard) {
			old := s.Primary()
			s.Replica().setVotersDuring(other(c), rng, func() {
				old.Kill()
				s.AwaitFailover(old)
				old.Restart()
			})
		}},
		{"the Raft leader is cut off while the number of voters changes", func(c *Cluster, _ *Shard) {
			voters := c.voterNodes()
			voters[1].setVotersDuring(other(c), rng, func() {
				c.Isolate(voters[0])
				c.Wait(3)
				c.Heal()
			})
		}},
	}
}

// setVotersDuring starts CLUSTER VOTERS SET, plays the fault a moment later, and then completes the change.
func (n *Node) setVotersDuring(count int, rng *rand.Rand, fault func()) {
	n.c.t.Helper()
	n.c.tell("%s: CLUSTER VOTERS SET %d begins", n, count)
	var asked sync.WaitGroup
	defer asked.Wait()
	asked.Go(func() { _, _ = n.ask(Patience, "CLUSTER", "VOTERS", "SET", strconv.Itoa(count)) }) // The fault may make it fail.
	time.Sleep(time.Duration(rng.Int64N(int64(n.c.Timeout / 10))))
	fault()
	n.SetVoters(count)
}

var zoneScenes = []Scene{
	{zoneCrashes, func(c *Cluster, s *Shard) {
		zone := c.gatherPrimaries(s)
		each(zone, (*Node).Kill)
		c.awaitSuccessors(zone)
		each(zone, (*Node).Restart)
	}},
	{"the zone with all primaries is cut off", func(c *Cluster, s *Shard) {
		zone := c.gatherPrimaries(s)
		c.Split(zone)
		c.awaitSuccessors(zone)
		c.Wait(0.5)
		c.Heal()
	}},
	{"the zone with all primaries stops and goes on", func(c *Cluster, s *Shard) {
		zone := c.gatherPrimaries(s)
		each(zone, (*Node).Pause)
		c.awaitSuccessors(zone)
		each(zone, (*Node).Resume)
	}},
}

// gatherPrimaries moves all primaries to the zone of the shard's primary, and returns the nodes of that zone.
func (c *Cluster) gatherPrimaries(with *Shard) (zone []*Node) {
	c.t.Helper()
	place := slices.Index(with.Nodes, with.Primary())
	for _, s := range c.Shards {
		n := s.Nodes[place]
		if zone = append(zone, n); s.Primary() != n {
			n.TakeOver("")
			c.AwaitWhole()
		}
	}
	c.tell("the primaries are %v, and the voters %v", zone, c.voterNodes())
	return zone
}

// awaitSuccessors waits until the primaries are replaced and all shards accept writes.
func (c *Cluster) awaitSuccessors(primaries []*Node) {
	c.t.Helper()
	for _, old := range primaries {
		old.Shard.AwaitFailover(old)
	}
	c.awaitWrites()
}

// awaitWrites waits until every shard has acknowledged a write.
func (c *Cluster) awaitWrites() {
	c.t.Helper()
	for _, s := range c.Shards {
		c.until("write to "+s.String(), func() string {
			primary := s.primary()
			if primary == nil {
				return "nobody claims its slots"
			}
			if _, err := primary.ask(answerTime, "SET", s.key("available"), "yes"); err != nil {
				return err.Error()
			}
			return ""
		})
	}
	c.tell("all shards accept writes")
}

func each(nodes []*Node, step func(*Node)) {
	for _, n := range nodes {
		step(n)
	}
}
