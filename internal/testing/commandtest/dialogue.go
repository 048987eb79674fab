package commandtest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

// Dialogues are recorded conversations with redis-server: testdata/dialogues.
// A file is lines of
//
//	> SET k v       a command, and on the next line its reply as
//	+OK             resp.Value prints it
//	>~ KEYS *       the elements of the reply are sorted
//	proto 3         from here on, in this protocol
//	reset           from here on, with an empty server and a new connection
//	# text
//
// ">" alone says that Redis 7.0 and 8.0 reply alike. Where they do not, ">7"
// or ">8" names the one that 7.2 agrees with, and ">-" marks a reply written
// by hand because neither does. The test with build tag oracle compares the
// files with both servers, and with -update writes the replies.
type DialogueLine struct {
	Text   string // the line as it stands in the file
	Args   []string
	Mark   string // "", "7", "8" or "-"
	sorted bool
	Reply  string
	At     int // line number
}

func ReadDialogue(t testing.TB, path string) []DialogueLine {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	var out []DialogueLine
	for i, line := range strings.Split(strings.TrimRight(string(text), "\n"), "\n") {
		if len(out) > 0 && out[len(out)-1].Args != nil && out[len(out)-1].Reply == "" && line != "" && line[0] != '>' && line[0] != '#' {
			out[len(out)-1].Reply = line
			continue
		}
		l := DialogueLine{Text: line, At: i + 1}
		if sign, command, ok := strings.Cut(line, " "); ok && sign[0] == '>' {
			l.sorted = strings.HasSuffix(sign, "~")
			l.Mark = strings.Trim(sign, ">~")
			words, ok := resp.SplitWords([]byte(command), nil)
			require.True(t, ok, "%s:%d", path, l.At)
			for _, w := range words {
				l.Args = append(l.Args, string(w))
			}
		}
		out = append(out, l)
	}
	return out
}

// Show prints a reply as the files have it.
func (l *DialogueLine) Show(v resp.Value) string {
	if l.sorted {
		sortElems(&v)
	}
	return v.String()
}

// sortElems sorts the elements of all aggregates within a reply.
func sortElems(v *resp.Value) {
	for i := range v.Elems {
		sortElems(&v.Elems[i])
	}
	slices.SortFunc(v.Elems, func(a, b resp.Value) int { return strings.Compare(a.String(), b.String()) })
}

func replayDialogues(t *testing.T, files []string) {
	for _, path := range files {
		t.Run(filepath.Base(path), func(t *testing.T) {
			n := NewNode(t)
			for _, l := range ReadDialogue(t, path) {
				switch {
				case strings.HasPrefix(l.Text, "proto "):
					n.Ctx.C.Proto = int(l.Text[6] - '0')
					n.W.Proto = n.Ctx.C.Proto
				case l.Text == "reset":
					n = NewNode(t)
				case l.Args != nil:
					require.NotEmpty(t, l.Reply, "%s:%d has no reply", path, l.At)
					require.Equal(t, l.Reply, l.Show(n.Do(l.Args...)), "%s:%d %s", path, l.At, l.Text)
				default:
					require.True(t, l.Text == "" || l.Text[0] == '#', "%s:%d %s", path, l.At, l.Text)
				}
			}
		})
	}
}
