package monitor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReconfigScriptArguments(t *testing.T) {
	w := deploy(t, 1, deployment{groups: 1, nodes: 2, sentinels: 3, quorum: 2, extra: []string{"client-reconfig-script NAME /move"}})
	w.nodes[0].kill()
	w.requireSettled(3000)
	for _, p := range w.sentinels {
		role := "observer"
		if p == w.leader() {
			role = "leader"
		}
		require.Len(t, p.scripts, 1)
		require.Equal(t, []string{"/move", "g0", role, "start", "10.0.0.1", "6379", "10.0.0.2", "6379"}, p.scripts[0].Args)
	}
}

func notifier(t *testing.T) (*world, *process) {
	w := newWorld(t, 1)
	w.addNode(1, firstNodePort)
	p := w.addSentinel(1, "monitor g0 10.0.0.1 6379 1", "notification-script g0 /notify")
	require.Equal(t, []ScriptRun{{1, []string{"/notify", "+monitor", "master g0 10.0.0.1 6379 quorum 1"}}}, p.scripts)
	return w, p
}

func TestScriptRetries(t *testing.T) {
	w, p := notifier(t)
	p.command("debug", "script-retry-delay", "10")
	for attempt := 1; attempt < maxScriptAttempts; attempt++ {
		p.input(func(m *Machine) { m.ScriptExited(1, 1, 0) })
		w.run(10<<(attempt-1) - 1)
		require.Len(t, p.scripts, attempt)
		w.run(1)
		require.Len(t, p.scripts, attempt+1)
	}
	p.input(func(m *Machine) { m.ScriptExited(1, 1, 0) })
	require.Equal(t, []string{"/notify 0 1"}, w.events("-script-error"))
	require.Empty(t, p.command("pending-scripts").Elems)
}

func TestScriptTimeout(t *testing.T) {
	w, p := notifier(t)
	p.input(func(m *Machine) { m.ScriptStarted(1, 42) })
	w.run(defaultTimers.scriptRuntime + 1000)
	require.Equal(t, []ScriptID{1}, p.killed)
	require.Equal(t, []string{"/notify 42"}, w.events("-script-timeout"))
}

func TestScriptQueueKeepsTheLatestReconfiguration(t *testing.T) {
	w, p := notifier(t)
	p.input(func(m *Machine) { m.queueScript(false, "/move", "g0", "first") })
	p.input(func(m *Machine) { m.ScriptExited(2, 1, 0) })
	for range 2 * maxQueuedScripts {
		p.command("set", "g0", "quorum", "1")
	}
	p.input(func(m *Machine) { m.queueScript(false, "/move", "g0", "second") })
	for range 2 * maxQueuedScripts {
		p.command("set", "g0", "quorum", "1")
	}
	w.run(100)
	s := p.m.Status()
	require.Equal(t, [2]int{maxRunningScripts, maxQueuedScripts}, [2]int{s.RunningScripts, s.QueuedScripts})
	pending := p.command("pending-scripts").String()
	require.Contains(t, pending, "second")
	require.NotContains(t, pending, "first")
}
