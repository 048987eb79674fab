//go:build oracle

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestSentinelReplies sends the commands of testdata/sentinel_commands.txt to the real sentinel, and then to ours on the same port and
// with the same nodes. It compares every reply, the logged events and the saved configuration.
func TestSentinelReplies(t *testing.T) {
	text, err := os.ReadFile("testdata/sentinel_commands.txt")
	require.NoError(t, err)
	inParallel(t, []string{"2", "3"}, func(t *testing.T, protocol string) {
		g := startGroup(t, specSentinel, 1)
		other := start(t, binary(t, specSentinel))
		peer := startSentinel(t, specSentinel) // monitors nothing, so it keeps nothing from the first run
		plain := filepath.Join(t.TempDir(), "plain")
		require.NoError(t, os.WriteFile(plain, nil, 0o600))
		words := strings.NewReplacer("$primary", g.primary.port(), "$replica", g.replicas[0].port(), "$other", other.port(),
			"$peerid", peer.id(), "$peer", peer.port(), "$script", writeScript(t, "exit 0"), "$plain", plain,
			"$a", strings.Repeat("a", 40), "$b", strings.Repeat("b", 40), `""`, "")

		port := 0
		play := func(kind string) []commandResult {
			s := launchSentinel(t, kind, port, monitorLines(g.primary.port(), 2,
				"sentinel myid "+strings.Repeat("1", 40), "sentinel deny-scripts-reconfig no"))
			defer s.Crash()
			port = s.Port
			return playSentinelCommands(s, protocol, string(text), words)
		}
		want, got := play(specSentinel), play(testedSentinel)
		for i := range want {
			if got[i] != want[i] {
				t.Errorf("%s\nwant %s\n got %s", want[i].command, want[i].result, got[i].result)
			}
		}
	})
}

type commandResult struct{ command, result string }

func playSentinelCommands(s sentinel, protocol, text string, words *strings.Replacer) (results []commandResult) {
	c := s.conn()
	_, err := c.Do("HELLO", protocol)
	require.NoError(s.t, err)
	seen := 0
	newEvents := func() string {
		events := s.loggedEvents()[seen:]
		seen += len(events)
		// Discovery and TILT do not happen at a fixed command.
		events = slices.DeleteFunc(events, func(e string) bool { return strings.Contains(e, "+slave ") || strings.Contains(e, "tilt ") })
		return strings.Join(events, "\n     ")
	}
	for number, line := range strings.Split(text, "\n") {
		args := strings.Fields(line)
		if len(args) == 0 || args[0] == "#" {
			continue
		}
		for i := range args {
			args[i] = words.Replace(args[i])
		}
		var result string
		switch args[0] {
		case "@connected":
			s.awaitInstances(1, len(args)-1)
		case "@await":
			s.until(line, func() bool { return regexp.MustCompile(args[1]).MatchString(s.do(args[2:]...).String()) })
		case "@events":
			result = newEvents()
		case "@saved":
			lines := slices.DeleteFunc(s.savedLines(), defaultLine.MatchString)
			result = strings.ReplaceAll(strings.Join(lines, "\n     "), `"`, "") // Redis quotes only some values
		default:
			v, err := c.Do(args...)
			require.NoError(s.t, err, line)
			result = stableReply(v).String()
		}
		results = append(results, commandResult{fmt.Sprintf("line %d: %s", number+1, line), result})
	}
	return results
}

var (
	volatileFields = []string{
		"link-pending-commands", "last-ping-sent", "last-ok-ping-reply", "last-ping-reply", "info-refresh", "role-reported-time",
		"slave-repl-offset", "last-hello-message", "s-down-time", "o-down-time",
	}
	// defaultLine matches the lines that Redis keeps after a setting has returned to its default.
	defaultLine = regexp.MustCompile(`^sentinel (\w+-hostnames no|announce-ip "")$`)
	digits      = regexp.MustCompile(`^\d+$`)
)

// stableReply masks times and offsets, and sorts the lists that Redis returns in the order of a hash table.
func stableReply(v testserver.Value) testserver.Value {
	for i := range v.Elems {
		e := &v.Elems[i]
		*e = stableReply(*e)
		if i%2 == 1 && slices.Contains(volatileFields, v.Elems[i-1].Str) {
			e.Str = digits.ReplaceAllString(e.Str, "N")
		}
		if i == 1 && strings.HasPrefix(e.Str, "# Server") { // INFO-CACHE: the age, then the text
			v.Elems[0].Str = digits.ReplaceAllString(v.Elems[0].Str, "N")
			e.Str = regexp.MustCompile(`tcp_port:\d+`).FindString(e.Str)
		}
	}
	isInstance := func(e testserver.Value) bool { return len(e.Elems) > 1 && e.Elems[0].Str == "name" }
	if len(v.Elems) > 0 && isInstance(v.Elems[0]) {
		slices.SortFunc(v.Elems, func(a, b testserver.Value) int { return strings.Compare(a.String(), b.String()) })
	}
	return v
}

// TestSentinelListings compares the replies whose order or wording is free.
func TestSentinelListings(t *testing.T) {
	t.Parallel()
	primary := start(t, binary(t, specSentinel))
	spec := startSentinel(t, specSentinel, "sentinel monitor a 127.0.0.1 "+primary.port()+" 2")
	tested := startSentinel(t, testedSentinel, "sentinel monitor b 127.0.0.1 "+primary.port()+" 2")

	entries := func(s sentinel) (names []string) {
		for _, line := range s.do("SENTINEL", "HELP").Elems {
			assert.EqualValues(t, '+', line.Type)
			if !strings.HasPrefix(line.Str, " ") {
				names = append(names, strings.Fields(line.Str)[0])
			}
		}
		return names
	}
	assert.Subset(t, entries(tested), entries(spec))

	commands := func(s sentinel) (names []string) {
		for _, name := range s.do("COMMAND", "LIST").Elems {
			if !strings.Contains(name.Str, "|") || strings.HasPrefix(name.Str, "sentinel|") {
				names = append(names, name.Str)
			}
		}
		return names
	}
	assert.Subset(t, commands(tested), commands(spec))

	info := func(s sentinel) string { return s.do("INFO", "sentinel").Str }
	assert.Equal(t, strings.Replace(info(spec), "name=a", "name=b", 1), info(tested))
	assert.Equal(t, "sentinel", tested.info("redis_mode"))
}
