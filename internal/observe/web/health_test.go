//go:build integration && !race

package web_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// patient is a cluster of three shards with replicas. The tests change the shard of the key "b".
type patient struct {
	*testing.T
	dashboard        viewer
	entry            *testserver.Server // of another shard
	primary, replica *testserver.Server
	metrics          map[*testserver.Server]int
}

func startPatient(t *testing.T, args ...string) *patient {
	const config = "cluster-enabled yes\ncluster-node-timeout 60000\nrepl-diskless-sync-delay 0\n"
	var nodes []*testserver.Server
	create := []string{"create", "--yes", "--replicas", "1"}
	for range 6 {
		n := testserver.Start(t, ours(t), testserver.Options{Config: config, Args: args})
		nodes = append(nodes, n)
		create = append(create, n.Addr)
	}
	status, out := runCLI(t, create...)
	require.Zero(t, status, out)
	p := &patient{T: t, dashboard: openDashboard(t, nodes[1]), entry: nodes[1], primary: nodes[0], metrics: map[*testserver.Server]int{}}
	p.do(p.entry, "CONFIG REWRITE")
	st := p.dashboard.await(func(st *overview.State) bool { return len(st.Nodes) == 6 && healthy(st) })
	p.replica = nodes[slices.IndexFunc(nodes, func(n *testserver.Server) bool { return n.Addr == st.Nodes[1].Address })]
	for _, n := range []*testserver.Server{p.primary, p.replica} {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		p.metrics[n] = port
		p.do(n, "CONFIG SET metrics-port "+strconv.Itoa(port), "CONFIG REWRITE")
	}
	return p
}

func (p *patient) do(n *testserver.Server, commands ...string) {
	p.Helper()
	for _, command := range commands {
		do(p.T, n, strings.Fields(command)...)
	}
}

type finding struct{ Kind, Text string }

type checked struct {
	Problems, Warnings []finding
	status             int
}

func (p *patient) awaitCheck(ok func(checked) bool) (c checked) {
	p.Helper()
	poll.Passes(p, func(attempt *poll.Attempt) {
		status, out := runCLI(p.T, "check", "--json", p.entry.Addr)
		c = checked{status: status}
		require.NoError(p, json.Unmarshal([]byte(out), &c))
		require.True(attempt, ok(c), "%+v", c)
	})
	return c
}

func (p *patient) scrape(n *testserver.Server) string {
	reply, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/metrics", p.metrics[n]))
	require.NoError(p, err)
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	require.NoError(p, err)
	return string(text)
}

// reports requires that check, the dashboard and the node's metrics show a state with its cause. It returns the first
// recommended command for a node.
func (p *patient) reports(n *testserver.Server, kind health.Kind, cause string) (command string) {
	p.Helper()
	state, text := kind.State(), ""
	matches := func(k, text string) bool {
		return k == string(kind) && strings.Contains(text, n.Addr) && strings.Contains(text, cause)
	}
	c := p.awaitCheck(func(c checked) bool {
		list := c.Problems
		if state.Warning {
			list = c.Warnings
		}
		return slices.ContainsFunc(list, func(f finding) bool { text = f.Text; return matches(f.Kind, f.Text) })
	})
	require.Equal(p, len(c.Problems) > 0, c.status == 1)
	st := p.dashboard.await(func(st *overview.State) bool {
		return slices.ContainsFunc(st.Problems, func(f overview.Problem) bool { return matches(f.Kind, f.Text) && f.Warning == state.Warning })
	})
	require.NotEqual(p, overview.Healthy, st.Health.Status)
	if !state.Compared {
		poll.Contains(p, `redis_health_condition{kind="`+string(kind)+`"`, func() string { return p.scrape(n) })
	}
	_, command, _ = strings.Cut(text, "redis-cli ")
	command, _, _ = strings.Cut(command, "\n")
	return command
}

// repair runs a recommended command, with value in place of its placeholder.
func (p *patient) repair(command, value string) {
	p.Helper()
	words := strings.Fields(command)
	require.Greater(p, len(words), 4, command)
	if last := &words[len(words)-1]; slices.Contains([]string{"BYTES", "NUMBER", "PASSWORD"}, *last) {
		*last = value
	}
	_, err := testserver.Do(words[1]+":"+words[3], words[4:]...)
	require.NoError(p, err)
}

func (p *patient) recovers() {
	p.Helper()
	p.do(p.primary, "CONFIG REWRITE") // A repair may have left a directive with a new value.
	p.do(p.replica, "CONFIG REWRITE")
	p.awaitCheck(func(c checked) bool { return c.status == 0 && len(c.Problems)+len(c.Warnings) == 0 })
}

// obstruct puts a directory where a node wants to write a file, and returns a function that removes it.
func (p *patient) obstruct(n *testserver.Server, name string) func() {
	path := filepath.Join(do(p.T, n, "CONFIG", "GET", "dir").Elems[1].Str, name)
	poll.Until(p, func() bool { return os.RemoveAll(path) == nil && os.MkdirAll(filepath.Join(path, "x"), 0o700) == nil })
	return func() { require.NoError(p, os.RemoveAll(path)) }
}

func TestStatesThatRefuseCommands(t *testing.T) {
	t.Parallel()
	p := startPatient(t, "--busy-reply-threshold", "10")

	p.do(p.primary, "CLIENT PAUSE 600000 WRITE")
	p.repair(p.reports(p.primary, health.Paused, "CLIENT PAUSE"), "")
	p.recovers()

	p.do(p.primary, "CONFIG SET min-replicas-to-write 2")
	p.repair(p.reports(p.primary, health.TooFewReplicas, "NOREPLICAS"), "")
	p.repair(p.reports(p.primary, health.SettingsDiffer, `min-replicas-to-write is "0"`), "")
	p.recovers()

	p.do(p.primary, "CONFIG SET maxmemory 1000")
	p.repair(p.reports(p.primary, health.OutOfMemory, "OOM"), "0")
	p.recovers()

	script, err := p.primary.Dial()
	require.NoError(t, err)
	defer script.Close()
	require.NoError(t, script.Send("EVAL", "while true do end", "0"))
	p.repair(p.reports(p.primary, health.ScriptBusy, "BUSY"), "")
	p.recovers()
}

func TestStatesThatEndangerAFailover(t *testing.T) {
	t.Parallel()
	p := startPatient(t, "--enable-debug-command", "yes")

	p.do(p.replica, "CONFIG SET masterauth stale")
	p.reports(p.replica, health.Credentials, "masterauth")
	p.do(p.replica, "CLIENT KILL TYPE master")
	p.repair(p.reports(p.replica, health.LinkDown, "Unable to AUTH to MASTER"), "")
	p.recovers()

	p.do(p.replica, "CONFIG SET cluster-replica-no-failover yes", "CONFIG SET maxmemory-policy allkeys-lru")
	allow, equalize := p.reports(p.replica, health.NoFailover, "no-failover"), p.reports(p.replica, health.SettingsDiffer, "maxmemory-policy")
	require.Zero(t, p.awaitCheck(func(checked) bool { return true }).status, "warnings keep the exit status")
	shard := do(t, p.primary, "CLUSTER", "MYSHARDID").Str
	require.Contains(t, p.scrape(p.replica), `redis_health_setting{name="maxmemory-policy",scope="`+shard+`",value="allkeys-lru"} 1`)
	p.repair(allow, "")
	p.repair(equalize, "")
	p.recovers()

	p.do(p.primary, "SET b 1", "CONFIG SET rdb-key-save-delay 600000000", "DEBUG CHANGE-REPL-ID")
	p.do(p.replica, "CLIENT KILL TYPE master")
	p.reports(p.replica, health.Syncing, "synchronizing")
	require.Zero(t, p.awaitCheck(func(checked) bool { return true }).status, "a new replica does not fail check")
}

func TestStatesOfTheDisk(t *testing.T) {
	t.Parallel()
	p := startPatient(t)

	free := p.obstruct(p.primary, "dump.rdb")
	p.do(p.primary, "BGSAVE")
	command := p.reports(p.primary, health.RDBSaveFailed, "MISCONF")
	free()
	p.repair(command, "")
	p.recovers()

	name := do(t, p.replica, "CONFIG", "GET", "cluster-config-file").Elems[1].Str
	free = p.obstruct(p.replica, name)
	_, err := p.replica.Do("CLUSTER", "SAVECONFIG")
	require.ErrorContains(t, err, "error saving")
	command = p.reports(p.replica, health.NodesConfFailed, name)
	free()
	p.repair(command, "")
	p.recovers()
}

// Keys are moved one at a time for as long as the checks take.
func TestRunningReshardIsNoProblem(t *testing.T) {
	t.Parallel()
	p := startPatient(t)
	slot := fmt.Sprint(slots.Of([]byte("b")))
	source, target := do(t, p.primary, "CLUSTER", "MYID").Str, do(t, p.entry, "CLUSTER", "MYID").Str
	p.do(p.entry, "CLUSTER SETSLOT "+slot+" IMPORTING "+source)
	p.do(p.primary, "CLUSTER SETSLOT "+slot+" MIGRATING "+target)
	p.reports(p.primary, health.OpenSlots, "interrupted")
	require.Contains(t, p.scrape(p.primary), `kind="open-slots"`)

	go func() {
		for t.Context().Err() == nil {
			_, _ = p.primary.Do("MIGRATE", "127.0.0.1", strconv.Itoa(p.entry.Port), "b", "0", "1000") // the checks below notice a failure
			time.Sleep(20 * time.Millisecond)
		}
	}()
	c := p.awaitCheck(func(c checked) bool { return c.status == 0 })
	require.Equal(t, string(health.Resharding), c.Warnings[0].Kind)
	st := p.dashboard.await(func(st *overview.State) bool { return st.Health.Status == overview.Warning })
	require.Equal(t, []string{string(health.Resharding)}, problemKinds(st))
}

func TestDefaultLoadMapFindsAHotKeyAndPollsAreNotLogged(t *testing.T) {
	t.Parallel()
	node := testserver.StartCluster(t, ours(t), 1, "--slowlog-log-slower-than", "0", "--slowlog-max-len", "100000")[0]
	v := openDashboard(t, node)
	v.await(func(st *overview.State) bool { return len(st.History) > 1 })
	require.NotContains(t, do(t, node, "SLOWLOG", "GET", "-1").String(), overview.ClientName)

	c, err := node.Dial()
	require.NoError(t, err)
	defer c.Close()
	hot := slots.Of([]byte("hot"))
	got := await(v, "slots?metric=load", func(s *overview.SlotValues) bool {
		for i := range 700 {
			key := "hot"
			if i%7 != 0 {
				key = strconv.Itoa(i)
			}
			_, err := c.Do("SET", key, "v")
			require.NoError(t, err)
		}
		return len(s.Values) > 0 && slices.Max(s.Values) > 0
	})
	require.True(t, got.Estimated)
	require.Equal(t, slices.Max(got.Values), got.Values[hot])
}
