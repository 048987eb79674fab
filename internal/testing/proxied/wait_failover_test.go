//go:build integration

package proxied

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// shard is the second shard of a cluster, which has the key c and two replicas. The first node is the primary.
type shard struct {
	cluster cluster
	nodes   []*node
}

func formShard(t *testing.T, directives ...string) *shard {
	c := form(t, 5, append([]string{"--appendonly", "yes", "--appendfsync", "always"}, directives...)...)
	s := &shard{c, []*node{c[1], c[3], c[4]}}
	c[3].replicate(c[1])
	c[4].replicate(c[1])
	s.settle(c[1])
	return s
}

// settle waits until a node is the primary, and can fail over to either of the others.
func (s *shard) settle(primary *node) {
	for i, n := range s.nodes {
		if n == primary {
			s.nodes[0], s.nodes[i] = n, s.nodes[0]
		}
	}
	s.cluster.awaitOwner(slots.Of([]byte("c")), primary)
	for _, n := range s.cluster {
		poll.Until(n.t, func() bool {
			replicas, err := n.Do("CLUSTER", "REPLICAS", primary.id)
			return err == nil && len(replicas.Elems) == 2
		}, "the replicas to be known")
	}
	poll.Equal(primary.t, ":2", func() string {
		c := primary.client(0)
		defer c.Close()
		c.reply("SET {c}settled 1")
		return c.reply("WAIT 2 100")
	}, "the replicas")
	if primary.do("CONFIG GET cluster-durability").Elems[1].Str == "sync" {
		primary.awaitInfo("in_sync_replicas", "2")
	}
}

// awaitSuccessor waits until another node has replaced the primary, and returns it.
func (s *shard) awaitSuccessor() (next *node) {
	poll.Until(s.nodes[0].t, func() bool {
		for _, n := range s.nodes[1:] {
			if n.info("role") == "master" {
				next = n
			}
		}
		return next != nil
	}, "a successor")
	return next
}

func (s *shard) failOver(option string) {
	s.nodes[1].do("CLUSTER FAILOVER " + option)
	s.settle(s.awaitSuccessor())
}

// restartPrimary sends SIGTERM, so that the primary fails over and its backends are gone.
func (s *shard) restartPrimary() {
	old := s.nodes[0]
	require.NoError(old.t, old.Stop(poll.Limit))
	next := s.awaitSuccessor()
	require.NoError(old.t, old.Restart())
	s.settle(next)
}

// loseWrites calls write while the successor does not replicate, and then promotes that.
func (s *shard) loseWrites(option string, write func()) {
	next := s.nodes[1]
	next.do("CONFIG SET masterauth wrong")
	next.do("CLIENT KILL TYPE master")
	next.awaitInfo("master_link_status", "down")
	write()
	next.do("CLUSTER FAILOVER " + option)
	next.awaitInfo("role", "master")
	_, _ = next.Do("CONFIG", "SET", "masterauth", "") // if it fails, so does the link
	s.settle(next)
}

// writers returns clients of several proxies that have an unconfirmed write, one for each way to send it.
func (s *shard) writers(proxies ...*node) (all []*conn) {
	for _, n := range proxies {
		single, split, queued, popped := n.client(0), n.client(0), n.client(0), n.client(0)
		pinned := n.client(s.cluster.databaseOn(1))
		single.expect("SET c 1;GET c", "+OK", `$"1"`)
		split.expect("MSET c 1 {c}2 2;RPUSH {c}list x", "+OK", ":1")
		queued.expect("WATCH c;MULTI;SET c 1;EXEC", "+OK", "+OK", "+QUEUED", "*[+OK]")
		popped.expect("BLPOP {c}list 0", `*[$"{c}list" $"x"]`)
		pinned.expect("EVAL return(redis.call('SET','k',1)) 0", "+OK")
		all = append(all, single, split, queued, popped, pinned)
	}
	return all
}

func expectConfirmed(clients []*conn) {
	for _, c := range clients {
		c.t.Helper()
		c.expect("WAIT 2 0;WAITAOF 1 2 0", ":2", "*[:1 :2]")
	}
}

func TestWaitFollowsALosslessFailover(t *testing.T) {
	for _, mode := range []string{"async", "sync"} {
		t.Run(mode, func(t *testing.T) {
			s := formShard(t, "--cluster-durability", mode)
			outside := s.cluster[0]
			throughAll := s.writers(outside)

			clients := s.writers(outside, s.nodes[0], s.nodes[1])
			s.failOver("")
			expectConfirmed(clients)

			clients = s.writers(outside)
			for range 3 {
				s.restartPrimary()
				throughAll[0].expect("SET c 2", "+OK")
			}
			expectConfirmed(clients)
			expectConfirmed(throughAll)
		})
	}
}

func TestWaitFollowsACrashInASynchronousShard(t *testing.T) {
	testrun.Tier2(t)
	s := formShard(t, "--cluster-durability", "sync", "--cluster-node-timeout", "2000")
	clients := s.writers(s.cluster[0])
	s.nodes[0].Crash()
	for _, c := range clients {
		c.expect("WAIT 1 0", ":1")
	}
}

// A wait that the primary has not answered when it is demoted goes on at its successor.
func TestWaitOutlastsAFailover(t *testing.T) {
	s := formShard(t)
	c, old := s.cluster[0].client(0), s.nodes[0]
	c.expect("SET c 1", "+OK")
	c.send("WAIT 3 0")
	old.awaitInfo("blocked_clients", "1")
	s.failOver("")
	s.nodes[0].awaitInfo("blocked_clients", "1")
	third := start(t)
	third.do(fmt.Sprint("CLUSTER MEET 127.0.0.1 ", old.Port))
	poll.Until(t, func() bool {
		_, err := third.Do("CLUSTER", "REPLICATE", s.nodes[0].id)
		return err == nil
	}, "the third replica")
	c.receives(":3")
}

// Each client writes a key of its own, and waits some changes later. The wait succeeds exactly if no write is lost.
func TestWaitAfterRandomFailovers(t *testing.T) {
	testrun.Tier2(t)
	seed := rand.Uint64()
	t.Log("seed", seed)
	random, s := rand.New(rand.NewPCG(seed, 0)), formShard(t, "--cluster-durability", "async")
	written, serial := map[*conn][]string{}, 0
	write := func() {
		written[s.cluster[2*random.IntN(2)].client(0)] = nil
		for c, keys := range written {
			if len(keys) == 0 || random.IntN(3) == 0 {
				serial++
				written[c] = append(keys, fmt.Sprint("{c}", serial))
				c.expect(fmt.Sprint("SET {c}", serial, " 1"), "+OK")
			}
		}
	}
	for left := testrun.Count(8, 25); left > 0; left-- {
		write()
		switch random.IntN(5) {
		case 0:
			s.failOver("")
		case 1:
			s.failOver("TAKEOVER")
		case 2:
			s.restartPrimary()
		case 3:
			s.loseWrites("TAKEOVER", write)
		case 4:
			s.loseWrites("FORCE", write)
		}
		for c, keys := range written {
			if left > 1 && random.IntN(3) > 0 {
				continue
			}
			want := ":2"
			for _, key := range keys {
				if c.reply("EXISTS "+key) == ":0" {
					want = ":0"
				}
			}
			require.Equal(t, want, c.reply("WAIT 2 0"), "keys %v", keys)
			delete(written, c)
		}
	}
}
