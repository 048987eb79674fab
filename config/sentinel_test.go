package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func loadSentinel(t *testing.T, args ...string) (*Config, []string) {
	t.Helper()
	c := New()
	warnings, err := c.Load(append(args, "--sentinel"), nil)
	require.NoError(t, err)
	return c, warnings
}

func sentinelLines(c *Config) (lines []string) {
	for _, l := range c.SentinelLines() {
		lines = append(lines, strings.Join(l.Words, " "))
	}
	return lines
}

// saveSentinel saves the lines and returns the content of the file.
func saveSentinel(t *testing.T, c *Config, lines ...string) string {
	t.Helper()
	notAtomic, err := c.RewriteSentinel(func() []string { return lines })
	require.NoError(t, err)
	require.NoError(t, notAtomic)
	text, err := os.ReadFile(c.ConfigFile())
	require.NoError(t, err)
	return string(text)
}

func TestSentinelArguments(t *testing.T) {
	for line, want := range map[string]commandLine{
		"s.conf --sentinel":                   {file: "s.conf", sentinel: true},
		"--sentinel s.conf":                   {file: "s.conf", sentinel: true},
		"--sentinel -":                        {stdin: true, sentinel: true},
		"s.conf --sentinel --port 1":          {file: "s.conf", sentinel: true, options: `port "1" `},
		"--port 1 --sentinel s.conf":          {file: "s.conf", sentinel: true, options: `port "1" `},
		"s.conf --sentinel announce-port 1":   {file: "s.conf", sentinel: true, options: `sentinel "announce-port" "1" `},
		"--sentinel announce-port 1":          {sentinel: true, options: `sentinel "announce-port" "1" `},
		"s.conf --sentinel other.conf":        {file: "s.conf", sentinel: true, options: `sentinel "other.conf" `},
		"redis.conf --requirepass --sentinel": {file: "redis.conf", options: `requirepass "--sentinel" `},
	} {
		require.Equal(t, want, parseArgs(strings.Fields(line)), line)
	}
}

func TestSentinelDefaults(t *testing.T) {
	c, warnings := loadSentinel(t, writeFile(t, "s.conf", "SENTINEL monitor m 127.0.0.1 1 2\n"))
	require.Empty(t, warnings)
	require.Equal(t, []string{"monitor m 127.0.0.1 1 2"}, sentinelLines(c))
	for _, c := range []*Config{c, NewSentinel()} {
		require.True(t, c.Sentinel())
		require.EqualValues(t, 26379, c.Int("port"))
		require.EqualValues(t, 1, c.Int("io-threads"))
		require.False(t, c.Bool("protected-mode"))
	}
	require.False(t, New().Sentinel())
}

func TestSentinelIgnoresDataDirectives(t *testing.T) {
	c, warnings := loadSentinel(t, writeFile(t, "s.conf", "save 1 1\nappendonly yes\nreplicaof 127.0.0.1 1\n"), "--cluster-enabled", "yes")
	require.Len(t, warnings, 4)
	for i, n := range notForSentinels {
		require.Contains(t, warnings[i], "'"+n.name+"' has no effect")
		require.Contains(t, []string{"", "no"}, c.String(n.name))
	}
	require.NotContains(t, saveSentinel(t, c), "cluster-enabled")
}

func TestSentinelFaultHidesPasswords(t *testing.T) {
	c, _ := loadSentinel(t, writeFile(t, "s.conf", "\nsentinel auth-pass m hunter2\nSENTINEL sentinel-pass hunter2\nsentinel set m auth-pass hunter2\n"),
		"--sentinel", "auth-pass", "m", "hunter2")
	require.Len(t, c.SentinelLines(), 4)
	require.ErrorContains(t, c.SentinelLines()[0].Fault("why"), "at line 2\n>>> 'sentinel auth-pass (redacted)'\nwhy")
	for _, l := range c.SentinelLines() {
		require.NotContains(t, l.Fault("why").Error(), "hunter2")
	}
}

func TestRewriteSentinel(t *testing.T) {
	dir := t.TempDir()
	path := writeFile(t, "s.conf", "port 1\nslave-priority 1\n# a\nsentinel monitor a h 1 2\n# b\nsentinel monitor b h 2 2\n# time\nSENTINEL failover-timeout a 5\n")
	c, _ := loadSentinel(t, path, "--port", "2", "--dir", dir, "--protected-mode", "yes", "--metrics-port", "3")
	head := "port 2\nslave-priority 1\n# a\nsentinel monitor a h 9 2\n# b\n# time\nsentinel failover-timeout a 6\n\n" +
		signature + "\ndir " + Quote(dir) + "\nprotected-mode yes\n"
	for port := range 3 {
		replica := fmt.Sprintf("sentinel known-replica a h %d", port)
		require.Equal(t, head+replica+"\n", saveSentinel(t, c, "sentinel monitor a h 9 2", "sentinel failover-timeout a 6", replica))
	}

	require.NoError(t, os.Remove(path))
	require.Equal(t, head, saveSentinel(t, c, "sentinel monitor a h 9 2", "sentinel failover-timeout a 6"), "a deleted file is restored")
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode().Perm())
}

func TestRewriteSentinelKnowsOurDirectives(t *testing.T) {
	golden := goldenNames(t)
	for _, d := range Directives {
		if _, known := golden[d.Name]; !known {
			require.True(t, notInRedis(d), d.Name)
		}
	}
}

func TestRewriteSentinelWithInclude(t *testing.T) {
	included := writeFile(t, "base.conf", "sentinel monitor m h 1 2\nsentinel auth-pass m hunter2\nsentinel parallel-syncs m 2\n")
	path := writeFile(t, "s.conf", "sentinel parallel-syncs m 9\ninclude "+included+"\n")
	c, _ := loadSentinel(t, path)
	restart := func(state ...string) string {
		var lines []string
		for _, l := range state {
			lines = append(lines, "sentinel "+l)
		}
		text := saveSentinel(t, c, lines...)
		require.NotContains(t, text, "hunter2")
		c, _ = loadSentinel(t, path)
		require.Equal(t, state, sentinelLines(c))
		return text
	}
	require.Contains(t, restart("monitor m h 1 2", "auth-pass m hunter2", "parallel-syncs m 3"), "parallel-syncs m 3")
	require.Contains(t, restart("monitor m h 7 2", "auth-pass m hunter2", "parallel-syncs m 3", "config-epoch m 1"), "monitor m h 7 2")
	require.NotContains(t, restart("monitor m h 1 2", "auth-pass m hunter2", "parallel-syncs m 2", "config-epoch m 2"), "monitor")
}

func TestOverwriteFile(t *testing.T) {
	path := writeFile(t, "s.conf", "port 1\n")
	before, err := os.Stat(path)
	require.NoError(t, err)
	for _, text := range []string{"port 12345\nbind a\n", "port 2\n", "port 3\n"} {
		require.NoError(t, overwriteFile(path, text))
		got, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, text, string(got))
	}
	after, err := os.Stat(path)
	require.NoError(t, err)
	require.True(t, os.SameFile(before, after))
}

func TestCheckSentinelFile(t *testing.T) {
	require.EqualError(t, NewSentinel().CheckSentinelFile(), "Sentinel needs config file on disk to save state. Exiting...")
	c, _ := loadSentinel(t, writeFile(t, "s.conf", ""))
	require.NoError(t, c.CheckSentinelFile())
	require.NoError(t, os.RemoveAll(filepath.Dir(c.ConfigFile())))
	require.ErrorContains(t, c.CheckSentinelFile(), "s.conf is not writable: No such file or directory. Exiting...")
}

// Whatever the file contained, it has exactly the sentinel's lines afterwards.
func FuzzReplaceSentinelLines(f *testing.F) {
	f.Add("sentinel monitor m h 1 2\nsentinel monitor m h 1 2\n# x\nsentinel x\nsentinel \"\nSENTINEL known-sentinel m h 1 id")
	f.Fuzz(func(t *testing.T, old string) {
		want := []string{"sentinel known-sentinel m h 2 id", "sentinel monitor m h 2 2"}
		p := readPage(old)
		p.replaceSentinelLines(want, nil)
		got := slices.DeleteFunc(strings.Split(p.text(), "\n"), func(line string) bool { return sentinelWords(line) == nil })
		require.ElementsMatch(t, want, got)
	})
}
