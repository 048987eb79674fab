package cli

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
)

// requireFits checks the width of all lines except commands to paste and single words.
func requireFits(t *testing.T, text string) {
	t.Helper()
	for line := range strings.SplitSeq(text, "\n") {
		if !strings.HasPrefix(line, topology.CommandIndent+"clusternode ") && strings.Contains(strings.TrimSpace(line), " ") && !jsonField.MatchString(line) {
			require.LessOrEqual(t, textWidth(line), lineWidth, line)
		}
	}
}

var (
	jsonField    = regexp.MustCompile(`^ *"\w+": |^\{"`)
	continuation = regexp.MustCompile(`\n` + hangingIndent + `(\S)`)
)

// unwrapped joins wrapped lines, so that tests do not depend on where a message breaks. It leaves help unchanged.
func unwrapped(t *testing.T, text string) string {
	t.Helper()
	if strings.Contains(text, "Usage:") || strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[\n") {
		return text
	}
	return continuation.ReplaceAllString(text, " $1")
}

func TestWrapKeepsCommandsAndWords(t *testing.T) {
	command := topology.CommandLine(nil, "fix", strings.Fields(strings.Repeat("argument ", 20))...)
	text := strings.Repeat("word ", 40) + strings.Repeat("x", 100) + " end:" + command
	got := wrap(text)
	requireFits(t, got)
	require.True(t, strings.HasSuffix(got, command))
	require.Equal(t, text, unwrapped(t, got))
}

func TestTablesFit(t *testing.T) {
	for _, addr := range []string{"127.0.0.1:7000", "192.168.100.200:17000", "[2001:db8:1234:5678:9abc:def0:1234:5678]:7000", strings.Repeat("h", 70) + ":7000"} {
		ranges := topology.Abridged(strings.Repeat("10000-10001 ", 20))
		for head, row := range map[string][]string{
			"ADDRESS ID ROLE SLOTS KEYS RANGES/PRIMARY":         {addr, "01234567", "replica", "16384", "1234567890", addr},
			"FROM TO SLOTS KEYS RANGES":                         {addr, addr, "16384", "1234567890", ranges},
			"ADDRESS SLOTS KEYS OPS/S MEMORY CLIENTS LAG STATE": {addr, "replica", "1234567890", "1000000", "1023.99M", "10000", "1023.99K", "no reply 100 s, failed"},
		} {
			got := columns(head, [][]string{row})
			require.True(t, fits(got), got)
			require.Equal(t, strings.Fields(head+" "+strings.Join(row, " ")), strings.Fields(got))
		}
	}
}

func TestProgressFits(t *testing.T) {
	var out bytes.Buffer
	p := newProgress(&printer{raw: &out, terminal: true}, 1e9)
	p.began, p.shown = time.Now().Add(-time.Hour), time.Time{}
	p.add(1e8, "192.168.100.200:17000 to 192.168.100.201:17000, slot 16383")
	require.Contains(t, out.String(), "100000000 of 1000000000 keys")
	require.Less(t, textWidth(strings.TrimPrefix(out.String(), "\r\x1b[K")), lineWidth)
}

func TestCallDoesNotWrapData(t *testing.T) {
	m := newMockCluster(t)
	value := strings.Repeat("some data ", 20)
	m.intercept(func(command string) string { return map[string]string{"ECHO": bulk(value)}[command] })
	var out bytes.Buffer
	std := Streams{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }}
	require.Zero(t, Run(t.Context(), []string{"call", m.addrs[0], "ECHO", value}, std))
	require.Contains(t, out.String(), m.addrs[0]+": "+value+"\n")
}

func TestDescriptionsFit(t *testing.T) {
	for _, v := range subcommands {
		require.True(t, fits(v.description), v.name)
		require.True(t, fits("  "+strings.ReplaceAll(v.example, "\n", "\n  ")), v.name)
	}
}
