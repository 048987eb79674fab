//go:build oracle

package scenarios

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// refusedStart runs a sentinel that must exit with status 1, and returns its output.
func refusedStart(t *testing.T, kind string, args ...string) string {
	t.Helper()
	port, err := testserver.FreePort()
	require.NoError(t, err)
	path := binary(t, kind).Path
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, append(args, "--bind", "127.0.0.1", "--port", strconv.Itoa(port), "--sentinel")...)
	cmd.Dir = t.TempDir()
	out, _ := cmd.CombinedOutput()
	assert.Equal(t, 1, cmd.ProcessState.ExitCode(), "%s: %s", kind, out)
	return string(out)
}

// TestSentinelBadDirectives expects the reason that Redis gives, and the number of the line.
func TestSentinelBadDirectives(t *testing.T) {
	t.Parallel()
	port := start(t, binary(t, specSentinel)).port()
	plain := filepath.Join(t.TempDir(), "plain")
	require.NoError(t, os.WriteFile(plain, nil, 0o600))
	words := strings.NewReplacer("$port", port, "$other", start(t, binary(t, specSentinel)).port(), "$plain", plain, "$id", strings.Repeat("a", 40))
	for _, line := range []string{
		"nosuch", "nosuch m 1", "monitor n 127.0.0.1 $port", "monitor n 127.0.0.1 $port 1 1",
		"monitor m 127.0.0.1 $port 1", "monitor n 127.0.0.1 $port 0", "monitor n 127.0.0.1 $port x", "monitor n 127.0.0.1 $port -1",
		"monitor n 127.0.0.1 65536 1", "monitor n 127.0.0.1 -1 1", "monitor n localhost $port 1", "monitor n bad..name $port 1",
		"down-after-milliseconds m", "down-after-milliseconds n 1", "down-after-milliseconds m 0", "down-after-milliseconds m x",
		"failover-timeout n 1", "failover-timeout m -1", "failover-timeout m 1 1", "parallel-syncs n 1", "parallel-syncs m",
		"notification-script n $plain", "notification-script m $plain", "notification-script m $plain.missing",
		"client-reconfig-script n $plain", "client-reconfig-script m $plain", "client-reconfig-script m $plain.missing",
		"auth-pass n x", "auth-pass m", "auth-user n x", "auth-user m x y",
		"current-epoch", "myid short", "myid $id0", "config-epoch n 1", "leader-epoch n 1",
		"known-replica n 127.0.0.1 $port", "known-replica m 127.0.0.1", "known-replica m bad..name $port", "known-replica m 127.0.0.1 65536",
		"known-slave n 127.0.0.1 $port", "known-replica m 127.0.0.1 $other\nsentinel known-slave m 127.0.0.1 $other",
		"known-sentinel n 127.0.0.1 $port $id", "known-sentinel m bad..name $port $id", "known-sentinel m 127.0.0.1 65536 $id",
		"known-sentinel m 127.0.0.1 $port $id\nsentinel known-sentinel m 127.0.0.1 $port $id",
		"rename-command n a b", "rename-command m a", "rename-command m a b\nsentinel rename-command m A c",
		"announce-ip", "announce-port", "sentinel-user", "sentinel-pass a b",
		"deny-scripts-reconfig maybe", "resolve-hostnames 1", "announce-hostnames maybe",
		"master-reboot-down-after-period n 1", "master-reboot-down-after-period m -1",
	} {
		path := writeSentinelConfig(t, t.TempDir(), []string{words.Replace("sentinel monitor m 127.0.0.1 $port 2\nsentinel " + line)})
		before, err := os.ReadFile(path)
		require.NoError(t, err)
		want := strings.Split(strings.TrimSpace(refusedStart(t, specSentinel, path)), "\n")
		got := refusedStart(t, testedSentinel, path)
		assert.Contains(t, got, want[len(want)-1], line)
		assert.Regexp(t, `line `+strconv.Itoa(3+strings.Count(line, "\n"))+`\b`, got, line)
		after, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Equal(t, string(before), string(after), line)
	}
}

func TestSentinelNeedsConfigFile(t *testing.T) {
	t.Parallel()
	assert.Regexp(t, "(?i)config(uration)? file", refusedStart(t, testedSentinel))
	assert.Contains(t, refusedStart(t, testedSentinel, filepath.Join(t.TempDir(), "missing.conf")), "missing.conf")
}

// TestSentinelConfigExchange starts each kind of sentinel from the file that the other one rewrote.
func TestSentinelConfigExchange(t *testing.T) {
	inParallel(t, []string{specSentinel, "redis8", "valkey"}, func(t *testing.T, oracle string) {
		// Redis writes passwords without quotes, so it cannot load its own file if one contains a space or a quote.
		const password, quoted = "a\\n#b$\x01\xffé", `"a\\n#b$\x01\xffé"`
		g := startGroup(t, specSentinel, 2, "--requirepass", password, "--masterauth", password, "--replica-announce-ip", "localhost")
		peer := startSentinel(t, specSentinel)
		script := writeScript(t, "")
		lines := []string{
			"# A comment that must survive.",
			"sentinel down-after-milliseconds mymaster " + longTime, // before the monitor line, which is allowed
			"SENTINEL MONITOR mymaster localhost " + g.primary.port() + " 2",
			"sentinel resolve-hostnames yes", "sentinel announce-hostnames yes", "sentinel announce-ip localhost",
			"sentinel announce-port " + peer.port(), "sentinel deny-scripts-reconfig no",
			"sentinel sentinel-user default", "sentinel sentinel-pass " + quoted,
			"sentinel auth-user mymaster default", "sentinel auth-pass mymaster " + quoted,
			"sentinel failover-timeout mymaster 12345", "sentinel parallel-syncs mymaster 3",
			"sentinel master-reboot-down-after-period mymaster 5000",
			scriptLine("notification-script", script), scriptLine("client-reconfig-script", script),
			"sentinel rename-command mymaster CONFIG hidden-config",
			"sentinel known-slave mymaster localhost " + g.replicas[0].port(),
			"sentinel known-sentinel mymaster localhost " + peer.port() + " " + peer.id(),
			"sentinel known-sentinel mymaster 127.0.0.1 " + peer.port(), // the old form without an ID is skipped
			"sentinel current-epoch 7", "sentinel config-epoch mymaster 9", "sentinel leader-epoch mymaster 6",
			"sentinel monitor second 127.0.0.1 " + start(t, g.primary.Binary).port() + " 5",
		}
		state := func(s sentinel) []string {
			s.awaitInstances(2, 1)
			facts := []string{s.id(), s.do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "second").String()}
			for _, name := range []string{"resolve-hostnames", "announce-hostnames", "announce-ip", "announce-port", "sentinel-user", "sentinel-pass"} {
				facts = append(facts, s.do("SENTINEL", "CONFIG", "GET", name).String())
			}
			for _, subcommand := range []string{"MASTER", "REPLICAS", "SENTINELS"} {
				facts = append(facts, stableReply(s.do("SENTINEL", subcommand, groupName)).String())
			}
			return facts
		}
		s := startSentinel(t, oracle, lines...)
		want := state(s)
		s.restart(testedSentinel)
		assert.Equal(t, want, state(s))
		s.restart(oracle)
		assert.Equal(t, want, state(s))
		roundTrip := s.savedLines()

		s.Crash()
		path := writeSentinelConfig(t, s.Dir, append(lines, "sentinel myid "+want[0]))
		s.restart(testedSentinel)
		assert.Equal(t, want, state(s))
		saved := s.savedLines()
		s.restart(testedSentinel)
		assert.Equal(t, saved, s.savedLines(), "a second rewrite changes nothing")
		s.restart(oracle)
		assert.Equal(t, want, state(s))
		assert.Equal(t, roundTrip, s.savedLines())
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Contains(t, string(text), lines[0])
	})
}

func TestSentinelSavesQuotedValues(t *testing.T) {
	inParallel(t, []string{ours, specSentinel, "redis8", "valkey"}, func(t *testing.T, successor string) {
		const password = "a b\"c'd\\e#f\r\nsentinel myid x\t\x01\xffé"
		primary := start(t, binary(t, specSentinel), "--requirepass", password)
		s := startSentinel(t, ours, monitorLines(primary.port(), 2)...)
		s.set("auth-pass", password)
		s.do("SENTINEL", "CONFIG", "SET", "sentinel-pass", password)
		s.restart(successor)
		s.awaitInstances(0, 0)
		assert.Equal(t, password, replyFields(s.do("SENTINEL", "CONFIG", "GET", "sentinel-pass"))["sentinel-pass"])
	})
}
