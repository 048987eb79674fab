//go:build oracle

package scenarios

import (
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/difftest"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestHistories plays random commands of every family on the primary and compares what clients can read there and on its
// replica: whatever a command does arrives, in a form that does the same there. $HISTORIES says how many are played.
func TestHistories(t *testing.T) {
	t.Parallel()
	seed := envNumber(t, "SEED", 72)
	histories := envNumber(t, "HISTORIES", testrun.Count(15, 40))
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary, replica := p.startPrimary(t), p.startReplica(t)
		replica.follow(primary)
		g := difftest.NewGenerator(p.dialect(), uint64(seed))
		for played := 0; played < histories; {
			h := g.History(150)
			if h.Cluster {
				continue
			}
			played++
			primary.do("FLUSHALL")
			play(t, primary, slices.DeleteFunc(h.Steps, func(st difftest.Step) bool { return unheard(primary, st) }))
			replica.caughtUp(primary)
			agree(t, primary, replica, h)
		}
	})
}

// dialect is whose commands the history may hold: both have to know them.
func (p pair) dialect() string {
	for _, name := range []string{"redis", "valkey", "redis8"} {
		if p.has(name) {
			return name
		}
	}
	return "redis8"
}

// leftOut are commands that are not replicated, or that would end or stop the server.
var leftOut = []string{"debug", "config", "client", "quit", "shutdown", "replicaof", "slaveof", "failover", "psync", "sync", "replconf", "monitor", "bgsave", "save", "wait", "hello"}

// unheard says that the step is not for the replica to hear. A real primary makes a key for a BITFIELD that fails, and does not
// tell its replicas.
func unheard(primary *node, st difftest.Step) bool {
	if len(st.Args) == 0 {
		return true
	}
	name := strings.ToLower(st.Args[0])
	fails := slices.ContainsFunc(st.Args, func(a string) bool { return strings.EqualFold(a, "fail") })
	return slices.Contains(leftOut, name) || primary.Binary.Name != ours && name == "bitfield" && fails
}

// play sends the steps and looks at no reply.
func play(t *testing.T, n *node, steps []difftest.Step) {
	var conns [2]*testserver.Conn
	defer func() {
		for _, c := range conns {
			if c != nil {
				_ = c.Close()
			}
		}
	}()
	for _, st := range steps {
		if conns[st.Conn] == nil {
			c, err := n.dial()
			require.NoError(t, err)
			c.Timeout = 2 * time.Second
			conns[st.Conn] = c
		}
		if _, err := conns[st.Conn].Do(st.Args...); err != nil {
			require.True(t, ended(err), "%v", err)
			_ = conns[st.Conn].Close()
			conns[st.Conn] = nil
		}
	}
}

// ended tells a connection that the server closed, or that waits for what nobody sends, from bad framing.
func ended(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) || errors.Is(err, os.ErrDeadlineExceeded) || strings.Contains(err.Error(), "EOF")
}

// agree waits until both hold the same: a key whose time comes between two looks is gone on one side first.
func agree(t *testing.T, primary, replica *node, h difftest.History) {
	t.Helper()
	var last string
	for range poll.Within(patience) {
		if last = difference(contents(t, primary), contents(t, replica)); last == "" {
			return
		}
	}
	var steps []string
	for _, st := range h.Steps {
		steps = append(steps, st.String())
	}
	t.Fatalf("primary and replica differ in\n%s\nafter\n%s", last, strings.Join(steps, "\n"))
}
