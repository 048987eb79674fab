//go:build oracle

package chaos

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// cliSlots is how many slots of the first shard have keys. redis-cli moves the lowest slots first.
const cliSlots = 24

// cliTrial runs `redis-cli --cluster` against a synchronous cluster, or one whose slots migrate only atomically.
type cliTrial struct {
	*Cluster
	t      *testing.T
	path   string
	ledger *ledger
}

// withEachCLI runs a test with redis-cli and valkey-cli. Each gets a cluster with writers in the first cliSlots slots.
func withEachCLI(t *testing.T, plan Plan, test func(*cliTrial)) {
	tools := testserver.Tools("redis-cli")
	require.NotEmpty(t, tools)
	for _, path := range tools {
		t.Run(filepath.Base(path), func(t *testing.T) {
			c := Start(t, plan)
			r := &cliTrial{Cluster: c, t: t, path: path, ledger: &ledger{c: c}}
			for slot := range slots.Slot(cliSlots) {
				r.ledger.pages = append(r.ledger.pages, &ledgerPage{key: keyInSlot(slot)})
			}
			stop := r.ledger.write()
			test(r)
			c.AwaitWhole()
			stop()
			require.Positive(t, r.ledger.check(nil))
			r.must("check", c.Nodes[0].Addr) // finds open slots too
		})
	}
}

func (r *cliTrial) command(args ...string) *exec.Cmd {
	r.tell("%s --cluster %q", filepath.Base(r.path), args)
	return exec.CommandContext(r.t.Context(), r.path, append([]string{"--cluster"}, args...)...)
}

func (r *cliTrial) must(args ...string) {
	r.t.Helper()
	out, err := r.command(args...).CombinedOutput()
	require.NoError(r.t, err, "%s", out)
}

func reshardArgs(from, to *Node, count int) []string {
	return []string{
		"reshard", from.Addr, "--cluster-from", from.id(), "--cluster-to", to.id(),
		"--cluster-slots", strconv.Itoa(count), "--cluster-yes",
	}
}

// owned lists the slots below limit that a node owns in its own view.
func (r *cliTrial) owned(n *Node, limit slots.Slot) (list []slots.Slot) {
	members, err := n.members()
	require.NoError(r.t, err)
	self := members[slices.IndexFunc(members, func(m member) bool { return m.is("myself") })]
	for slot := range limit {
		if self.has(slot) {
			list = append(list, slot)
		}
	}
	return list
}

// disturb starts a reshard, and calls fault when its first slot has moved. The tool may then fail.
func (r *cliTrial) disturb(from, to *Shard, fault func(tool *exec.Cmd)) {
	source, target := from.Primary(), to.Primary()
	before := len(r.owned(target, slots.Count))
	tool := r.command(reshardArgs(source, target, 2*cliSlots)...)
	var out bytes.Buffer
	tool.Stdout, tool.Stderr = &out, &out
	require.NoError(r.t, tool.Start())
	r.until("first slot", func() string {
		if len(r.owned(target, slots.Count)) == before {
			return "it has not moved"
		}
		return ""
	})
	fault(tool)
	err := tool.Wait()
	r.tell("the tool has ended (%v): %s", err, out.Bytes()[max(0, out.Len()-200):])
}

func synchronousPlan(t *testing.T) Plan {
	return Plan{Server: server(t), Primaries: 3, Replicas: 1, Timeout: 2 * time.Second, Synchronous: true, Plain: true}
}

func TestRedisCLIReshards(t *testing.T) {
	testrun.Tier2(t)
	regions := twoRegions(t, "async", 2*time.Second, "--repl-backlog-size", "16mb")
	for name, plan := range map[string]Plan{"sync": synchronousPlan(t), "regions": regions} {
		t.Run(name, func(t *testing.T) {
			withEachCLI(t, plan, func(r *cliTrial) {
				a, b := r.Shards[0].Primary(), r.Shards[1].Primary()
				r.must(reshardArgs(a, b, cliSlots)...)
				require.Len(r.t, r.owned(b, cliSlots), cliSlots)
				r.AwaitWhole()
				r.must("rebalance", a.Addr, "--cluster-threshold", "0.01")
				require.NotEmpty(r.t, r.owned(a, cliSlots))
			})
		})
	}
}

// The source becomes a replica with its last slot, before the tool has finished.
func TestRedisCLIDrainsAShard(t *testing.T) {
	withEachCLI(t, synchronousPlan(t), func(r *cliTrial) {
		from, to := r.Shards[0], r.Shards[1]
		source, target := from.Primary(), to.Primary()
		source.Do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3", strconv.Itoa(int(from.slots.Last)), "NODE", target.id())
		r.until("migration of all but three slots", func() string {
			if len(r.owned(source, slots.Count)) > 3 {
				return "it has not ended"
			}
			return ""
		})
		r.AwaitWhole()
		r.must(reshardArgs(source, target, 3)...)
		require.Len(r.t, r.owned(target, cliSlots), cliSlots)
		for _, n := range from.Nodes {
			n.Shard = to
		}
		to.Nodes, r.Shards = append(to.Nodes, from.Nodes...), r.Shards[1:]
	})
}

// Each fault may end the tool, and leave a slot open. After the tool's own repair, the next reshard works.
func TestRedisCLIReshardIsDisturbed(t *testing.T) {
	testrun.Tier2(t)
	crash := func(s *Shard) {
		old := s.Primary()
		old.Kill()
		s.AwaitFailover(old)
		old.Restart()
	}
	withEachCLI(t, synchronousPlan(t), func(r *cliTrial) {
		from, to := r.Shards[0], r.Shards[1]
		for _, fault := range []func(*exec.Cmd){
			func(tool *exec.Cmd) { _ = tool.Process.Kill() }, // it may have finished
			func(*exec.Cmd) { crash(from) },
			func(*exec.Cmd) { crash(to) },
			func(*exec.Cmd) { from.Replica().TakeOver("") },
			func(*exec.Cmd) { to.Replica().TakeOver("") },
		} {
			r.disturb(from, to, fault)
			r.toleratesOpenSlots = true
			r.AwaitWhole()
			r.toleratesOpenSlots = false
			r.must("fix", from.Primary().Addr, "--cluster-yes")
			r.AwaitWhole()
			r.must(reshardArgs(to.Primary(), from.Primary(), len(r.owned(to.Primary(), to.slots.First)))...)
			r.AwaitWhole()
		}
	})
}
