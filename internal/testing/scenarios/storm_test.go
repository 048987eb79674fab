//go:build oracle

package scenarios

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"clusternode/internal/testing/difftest"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// stormClients write at the same time, to the same few keys.
const stormClients = 6

// TestStorm has several clients write random commands of every family at once, in pipelines and transactions, while replicas
// come, one of them twice, and snapshots are taken: what happened on the primary in some order happened on the replicas in
// the same one. $STORM_COMMANDS is how many commands each client sends.
func TestStorm(t *testing.T) {
	testrun.Tier3(t)
	seed := envNumber(t, "SEED", 72)
	commands := envNumber(t, "STORM_COMMANDS", testrun.Count(8000, 20_000))
	forPairs(t, []string{"clusternode>clusternode", "redis>clusternode", "clusternode>redis8", "clusternode>valkey"}, func(t *testing.T, p pair) {
		var threads []string
		if p.primary.Name == ours {
			threads = []string{"--io-threads", "4"}
		}
		primary := p.startPrimary(t, threads...)
		first, second := p.startReplica(t), p.startReplica(t)
		first.follow(primary)
		l := newLink(t, primary.Addr)

		var clients sync.WaitGroup
		failed := make(chan error, stormClients)
		for i := range stormClients {
			s := newStormClient(p, uint64(seed+i), primary)
			clients.Go(func() { failed <- s.rage(primary, commands) })
		}
		second.do("REPLICAOF", "127.0.0.1", l.port())
		second.linked()
		primary.do("BGSAVE")
		l.breakAll()
		second.await("master_link_status", "up")
		primary.await("rdb_bgsave_in_progress", "0")
		clients.Wait()
		for range stormClients {
			require.NoError(t, <-failed)
		}

		late := p.startReplica(t)
		late.follow(primary)
		for _, r := range []*node{first, second, late} {
			r.caughtUp(primary)
			agree(t, primary, r, difftest.History{})
		}
	})
}

// stormClient makes commands from the histories of the differential tests.
type stormClient struct {
	g       *difftest.Generator
	rng     *rand.Rand
	primary *node
	steps   []difftest.Step
}

func newStormClient(p pair, seed uint64, primary *node) *stormClient {
	return &stormClient{g: difftest.NewGenerator(p.dialect(), seed), rng: rand.New(rand.NewPCG(seed, 5)), primary: primary}
}

// rage sends pipelines until so many commands have gone.
func (s *stormClient) rage(n *node, commands int) error {
	c, err := n.dial()
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	c.Timeout = 3 * time.Second
	for sent := 0; sent < commands; {
		var out []byte
		count := 1 + s.rng.IntN(40)
		for range count {
			out = testserver.AppendCommand(out, s.next()...)
		}
		sent += count
		if err := replies(c, out, count); err != nil {
			if !ended(err) {
				return err
			}
			_ = c.Close()
			if c, err = n.dial(); err != nil {
				return err
			}
			c.Timeout = 3 * time.Second
		}
	}
	return nil
}

// replies sends a pipeline and reads what comes for it.
func replies(c *testserver.Conn, out []byte, count int) error {
	if err := c.SendRaw(out); err != nil {
		return err
	}
	for range count {
		if _, err := c.Receive(); err != nil {
			return err
		}
	}
	return nil
}

// next is a random command of a history, or one that is about order.
func (s *stormClient) next() []string {
	key := func() string { return "storm:" + strconv.Itoa(s.rng.IntN(5)) }
	switch s.rng.IntN(12) {
	case 0:
		return []string{"RPUSH", "list:" + key(), fmt.Sprint(s.rng.Uint32())}
	case 1:
		return []string{"LMOVE", "list:" + key(), "list:" + key(), "LEFT", "RIGHT"}
	case 2:
		return []string{"APPEND", "string:" + key(), strconv.Itoa(s.rng.IntN(10))}
	case 3:
		return []string{"SET", "short:" + key(), "x", "PX", strconv.Itoa(1 + s.rng.IntN(30))}
	case 4:
		return []string{"MSET", "string:" + key(), fmt.Sprint(s.rng.Uint32()), "string:" + key(), fmt.Sprint(s.rng.Uint32())}
	}
	for {
		if len(s.steps) == 0 {
			if h := s.g.History(200); !h.Cluster {
				s.steps = h.Steps
			}
			continue
		}
		st := s.steps[0]
		s.steps = s.steps[1:]
		if s.fits(st) {
			return st.Args
		}
	}
}

// fits leaves out what ends the connection, has no reply or another one, or would empty the databases all the time.
func (s *stormClient) fits(st difftest.Step) bool {
	if st.Raw != "" || unheard(s.primary, st) {
		return false
	}
	switch name := strings.ToLower(st.Args[0]); {
	case name == "reset", strings.Contains(name, "subscribe"):
		return false
	case strings.HasPrefix(name, "flush"), name == "swapdb":
		return s.rng.IntN(20) == 0
	case slices.Contains([]string{"blpop", "brpop", "blmove", "brpoplpush", "blmpop", "bzpopmin", "bzpopmax", "bzmpop"}, name):
		return s.rng.IntN(4) == 0
	}
	return true
}
