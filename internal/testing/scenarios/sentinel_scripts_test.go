//go:build oracle

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// writeScript writes a shell script that appends its arguments to the file "calls" in its working directory, and then runs the body.
// Its name would not survive being passed through a shell.
func writeScript(t *testing.T, body string) (path string) {
	path = filepath.Join(t.TempDir(), "a;script$x")
	require.NoError(t, testserver.WriteScript(path, "#!/bin/sh\nIFS='|'\nprintf '%s\\n' \"$*\" >>calls\n"+body+"\n"))
	return path
}

// scriptCalls returns the arguments of the calls that begin with the prefix, joined by "|".
func (s sentinel) scriptCalls(prefix string) []string {
	text, _ := os.ReadFile(filepath.Join(s.Dir, "calls")) // missing before the first call
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(call string) bool { return call == "" || !strings.HasPrefix(call, prefix) })
}

func (s sentinel) awaitScriptCall(call string) {
	s.t.Helper()
	s.until("script call "+call, func() bool { return slices.Contains(s.scriptCalls(""), call) })
}

func (s sentinel) awaitNoScripts() {
	s.t.Helper()
	s.until("empty script queue", func() bool { return len(s.do("SENTINEL", "PENDING-SCRIPTS").Elems) == 0 })
}

func scriptLine(directive, path string) string {
	return fmt.Sprintf("sentinel %s %s %q", directive, groupName, path)
}

func TestSentinelScriptsInFailover(t *testing.T) {
	t.Parallel()
	g := startGroup(t, testedSentinel, 1)
	script := writeScript(t, "")
	leader := g.monitor([]string{testedSentinel, testedSentinel}, scriptLine("notification-script", script), scriptLine("client-reconfig-script", script))
	observer, from, to := g.sentinels[1], g.primary.port(), g.replicas[0].port()
	g.killPrimary()
	g.awaitPrimary(g.replicas[0])

	for role, s := range map[string]sentinel{"leader": leader, "observer": observer} {
		s.awaitScriptCall("+sdown|master mymaster 127.0.0.1 " + from)
		s.awaitScriptCall("+switch-master|mymaster 127.0.0.1 " + from + " 127.0.0.1 " + to)
		s.awaitNoScripts()
		assert.Equal(t, []string{"mymaster|" + role + "|start|127.0.0.1|" + from + "|127.0.0.1|" + to}, s.scriptCalls("mymaster|"))
		assert.Empty(t, s.scriptCalls("+slave|"), "only warnings are notified")
	}
}

func TestSentinelScriptArgumentsAreNotInterpreted(t *testing.T) {
	t.Parallel()
	const name = "a;touch${IFS}x;$(touch${IFS}x)`id`*"
	primary := start(t, binary(t, specSentinel))
	s := startSentinel(t, testedSentinel, "sentinel monitor "+name+" 127.0.0.1 "+primary.port()+" 2",
		fmt.Sprintf("sentinel notification-script %s %q", name, writeScript(t, "")))
	s.awaitScriptCall("+monitor|master " + name + " 127.0.0.1 " + primary.port() + " quorum 2")
	assert.NoFileExists(t, filepath.Join(s.Dir, "x"))
}

// startWithScript starts a sentinel whose notification script runs the body for +set events, and causes one such event.
func startWithScript(t *testing.T, body string, timers ...string) (s sentinel, script string) {
	script = writeScript(t, `[ "$1" = +set ] || exit 0`+"\n"+body)
	s = startGroup(t, specSentinel, 0).monitorAlone(scriptLine("notification-script", script))
	s.awaitNoScripts()
	s.do(append([]string{"SENTINEL", "DEBUG"}, timers...)...)
	s.set("quorum", "2")
	return s, script
}

func TestSentinelScriptRetries(t *testing.T) {
	cases := map[string]struct {
		body  string
		calls int
		event string // after the path
	}{
		"success":           {"exit 0", 1, ""},
		"exit 1 is retried": {"exit 1", 10, " 0 1"},
		"exit 2 is final":   {"exit 2", 1, " 0 2"},
		"signal is retried": {`[ -e again ] && exit 3; : >again; kill -9 $$`, 2, " 0 3"},
	}
	t.Parallel()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, script := startWithScript(t, c.body, "script-retry-delay", "1")
			if c.event != "" {
				s.logs("# -script-error " + script + c.event + "\n")
			}
			s.awaitNoScripts()
			assert.Len(t, s.scriptCalls("+set|"), c.calls)
			assert.Equal(t, c.event != "", strings.Contains(s.Log(), "-script-error"))
		})
	}
}

func TestSentinelScriptTimeout(t *testing.T) {
	t.Parallel()
	s, script := startWithScript(t, "exec sleep 120", "script-retry-delay", longTime, "script-max-runtime", longTime)
	s.until("running script", func() bool { return len(s.scriptCalls("+set|")) == 1 })
	// pending returns the only job, and checks the names and the order of its fields.
	pending := func() map[string]string {
		jobs := s.do("SENTINEL", "PENDING-SCRIPTS").Elems
		require.Len(t, jobs, 1)
		var names []string
		for pair := range slices.Chunk(jobs[0].Elems, 2) {
			names = append(names, pair[0].Str)
		}
		require.Regexp(t, "^argv flags pid run-(time|delay) retry-num$", strings.Join(names, " "))
		require.Len(t, jobs[0].Elems[1].Elems, 3)
		require.Equal(t, script, jobs[0].Elems[1].Elems[0].Str)
		return replyFields(jobs[0])
	}
	s.until("process ID", func() bool { return pending()["pid"] != "0" })
	job := pending()
	assert.Equal(t, "running", job["flags"])
	assert.Equal(t, "1", job["retry-num"])
	assert.Contains(t, job, "run-time")
	assert.Equal(t, "1", s.info("sentinel_running_scripts"))
	assert.Equal(t, "1", s.info("sentinel_scripts_queue_length"))
	pid, err := strconv.Atoi(job["pid"])
	require.NoError(t, err)

	s.do("SENTINEL", "DEBUG", "script-max-runtime", "1")
	s.logs("# -script-timeout " + script + " " + job["pid"] + "\n")
	s.until("scheduled retry", func() bool { return pending()["flags"] == "scheduled" })
	assert.ErrorIs(t, syscall.Kill(pid, 0), syscall.ESRCH)
	job = pending()
	assert.Equal(t, "0", job["pid"])
	assert.Equal(t, "1", job["retry-num"])
	assert.Contains(t, job, "run-delay")
}

func TestSentinelScriptRemovedWhileRunning(t *testing.T) {
	t.Parallel()
	script := writeScript(t, "")
	s := startGroup(t, specSentinel, 0).monitorAlone(scriptLine("notification-script", script))
	s.awaitNoScripts()
	require.NoError(t, os.Remove(script))
	s.set("quorum", "2")
	s.logs("# -script-error " + script + " 0 2")
	s.awaitNoScripts()
}

func TestSentinelDeniesScriptReconfiguration(t *testing.T) {
	t.Parallel()
	g := startGroup(t, specSentinel, 0)
	g.monitor([]string{specSentinel, testedSentinel})
	spec, tested := g.sentinels[0], g.sentinels[1]
	for _, option := range []string{"notification-script", "client-reconfig-script"} {
		for _, path := range []string{writeScript(t, ""), ""} {
			want := spec.text("SENTINEL", "SET", groupName, option, path)
			require.Contains(t, want, "deny-scripts-reconfig")
			assert.Equal(t, want, tested.text("SENTINEL", "SET", groupName, option, path))
			assert.NotContains(t, tested.primary(), option)
		}
	}
}
