package commandtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

// EventLog is Events that write down keyspace events as the files in
// testdata/events have them: "set k", and "set k @1" in database 1.
type EventLog struct{ lines []string }

func (l *EventLog) Notify(_ *core.Ctx, _ core.NotifyClass, event string, db int, key []byte) {
	l.lines = append(l.lines, EventLine(event, db, string(key)))
}

func (l *EventLog) Expired(c *core.Ctx, k *core.Key) { c.Notify(core.NotifyExpired, "expired", k) }

func (*EventLog) Changed(*core.Ctx, *core.Key) {}

func (*EventLog) Flushed(*core.Ctx) {}

func EventLine(event string, db int, key string) string {
	line := event + " " + resp.Quoted([]byte(key))
	if db != 0 {
		line += fmt.Sprintf(" @%d", db)
	}
	return line
}

// Take returns what was written down and begins anew.
func (l *EventLog) Take() []string {
	out := l.lines
	l.lines = nil
	return out
}

// allEvents is every class.
const allEvents = 1<<14 - 1

// ListenTo makes the node report all keyspace events to the log that is returned.
func ListenTo(n *Node) *EventLog {
	log := &EventLog{}
	n.Ctx.Env.Events = log
	n.Ctx.Env.Settings.Notify.Store(allEvents)
	return log
}

// A file of events is lines of
//
//	> SET k v       a command, and below it the events that it makes
//	new k
//	set k
//	>8 HPERSIST ... the same, as Redis 8.0 has it; 7.2 has it not at all
//	reset           from here on, with an empty server
//	# text
type EventStep struct {
	Head   string // the line with the command
	Args   []string
	Mark   string
	Events []string
	At     int
}

func ReadEvents(t testing.TB, path string) []EventStep {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	var out []EventStep
	for i, line := range strings.Split(strings.TrimRight(string(text), "\n"), "\n") {
		sign, command, ok := strings.Cut(line, " ")
		switch last := len(out) - 1; {
		case ok && sign[0] == '>':
			s := EventStep{Head: line, Mark: sign[1:], At: i + 1}
			words, ok := resp.SplitWords([]byte(command), nil)
			require.True(t, ok, "%s:%d", path, s.At)
			for _, w := range words {
				s.Args = append(s.Args, string(w))
			}
			out = append(out, s)
		case line == "" || line == "reset" || line[0] == '#':
			out = append(out, EventStep{Head: line, At: i + 1})
		default:
			require.True(t, last >= 0 && out[last].Args != nil, "%s:%d", path, i+1)
			out[last].Events = append(out[last].Events, line)
		}
	}
	return out
}

// Every command reports the events that real servers publish, in their order.
func replayEvents(t *testing.T, files []string) {
	for _, path := range files {
		t.Run(filepath.Base(path), func(t *testing.T) {
			n := NewNode(t)
			log := ListenTo(n)
			for _, s := range ReadEvents(t, path) {
				switch {
				case s.Head == "reset":
					n = NewNode(t)
					log = ListenTo(n)
				case s.Args != nil:
					n.Do(s.Args...)
					require.Equal(t, s.Events, log.Take(), "%s:%d %s", path, s.At, s.Head)
				}
			}
		})
	}
}

// Swapped implements core.Events.
func (*EventLog) Swapped(*core.Ctx) {}
