package command

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// The files in testdata/effects have the form of those in testdata/events; below a
// command stands what it sends to replicas. A moment near to that of the command is
// <now>, or <now+100s>.

var momentDigits = regexp.MustCompile(`\b[0-9]{13}\b`)

// effectLine is a command of the stream as the files have it.
func effectLine(args []string, now int64) string {
	words := make([]string, len(args))
	for i, a := range args {
		words[i] = momentDigits.ReplaceAllStringFunc(showWord(a), func(digits string) string {
			n, _ := strconv.ParseInt(digits, 10, 64)
			const far = 10_000_000_000
			switch seconds := (n-now+far+500)/1000 - far/1000; {
			case seconds < -far/1000 || seconds > far/1000:
				return digits
			case seconds == 0:
				return "<now>"
			default:
				return fmt.Sprintf("<now%+ds>", seconds)
			}
		})
	}
	return strings.Join(words, " ")
}

// showWord quotes what SplitWords would not take as one word.
func showWord(a string) string {
	for i := range len(a) {
		if a[i] <= ' ' || a[i] > '~' || a[i] == '"' || a[i] == '\'' || a[i] == '\\' {
			return quoteWord(a)
		}
	}
	if a == "" {
		return `""`
	}
	return a
}

// quoteWord quotes as redis-cli does.
func quoteWord(a string) string {
	var b strings.Builder
	b.WriteByte('"')
	for i := range len(a) {
		switch c := a[i]; {
		case c == '"' || c == '\\':
			b.WriteByte('\\')
			b.WriteByte(c)
		case c < ' ' || c > '~':
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// splitStream splits commands as they are sent.
func splitStream(t testing.TB, b []byte) (out [][]string) {
	text := string(b)
	number := func(sign byte) int {
		line, rest, ok := strings.Cut(text, "\r\n")
		require.True(t, ok && line[0] == sign, text)
		n, err := strconv.Atoi(line[1:])
		require.NoError(t, err)
		text = rest
		return n
	}
	for len(text) > 0 {
		args := make([]string, number('*'))
		for i := range args {
			n := number('$')
			args[i], text = text[:n], text[n+2:]
		}
		out = append(out, args)
	}
	return out
}

// effectLog is Events of which only expired keys matter.
type effectLog struct{}

// Expired makes a key that has expired an effect, as the server does.
func (effectLog) Expired(c *Ctx, k *Key) { c.Propagate(k.DB, []byte("DEL"), k.Bytes) }
func (effectLog) Changed(*Ctx, *Key)     {}
func (effectLog) Flushed(*Ctx)           {}
func (effectLog) Notify(*Ctx, NotifyClass, string, int, []byte) {
}

// propagate runs a command and returns its effects as the files have them.
func (n *node) propagate(args ...string) (lines []string) {
	_, effects := n.effectsOf(args...)
	for _, args := range effects {
		lines = append(lines, effectLine(args, n.c.Now))
	}
	return lines
}

// effectsOf runs a command and returns its effects, the first of which is in db.
func (n *node) effectsOf(args ...string) (db int, effects [][]string) {
	n.c.Env.Events = effectLog{}
	e := &n.c.Effects
	e.Begin(true)
	before := n.c.Stats.Dirty
	kept := byteArgs(args...)
	n.raw(args...)
	e.End(n.c.C.DB, kept, n.c.Stats.Dirty != before)
	e.EndUnit()
	db, _, b := e.Take()
	return db, splitStream(n.t, b)
}

// configure is CONFIG SET of what has an influence on effects.
func (n *node) configure(t testing.TB, name, value string) {
	switch s := &n.c.Env.Settings; name {
	case "lazyfree-lazy-server-del":
		s.LazyServerDel.Store(value == "yes")
	case "lazyfree-lazy-expire":
		s.LazyExpire.Store(value == "yes")
	default:
		limit, ok := s.Limits()[name]
		require.True(t, ok, name)
		v, err := strconv.ParseInt(value, 10, 64)
		require.NoError(t, err)
		limit.Store(v)
	}
}

// Every command has the effects that real servers send, in their order.
func TestEffects(t *testing.T) {
	files, err := filepath.Glob("testdata/effects/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, path := range files {
		t.Run(filepath.Base(path), func(t *testing.T) {
			n := newNode(t, Families()...)
			for _, s := range readEvents(t, path) {
				switch {
				case s.head == "reset":
					n = newNode(t, Families()...)
				case s.args != nil && s.args[0] == "CONFIG":
					n.configure(t, s.args[2], s.args[3])
				case s.args != nil:
					if got := n.propagate(s.args...); !slices.Equal(s.events, got) {
						t.Errorf("%s:%d %s\nwant %q\ngot  %q", path, s.at, s.head, s.events, got)
					}
				}
			}
		})
	}
}

// Every command that writes is in the files. TRIMSLOTS needs a cluster, so package server tests it.
func TestEffectsCoverCommands(t *testing.T) {
	n := newNode(t, Families()...)
	seen := map[*Spec]bool{}
	files, err := filepath.Glob("testdata/effects/*.txt")
	require.NoError(t, err)
	for _, path := range files {
		for _, step := range readEvents(t, path) {
			if step.args != nil {
				s, _ := n.c.Env.Table.Resolve(byteArgs(step.args...))
				seen[s] = true
			}
		}
	}
	for _, s := range n.c.Env.Table.Specs() {
		if s.Handler != nil && s.Is(Write) && !s.Is(Admin) && s.Name != "trimslots" {
			require.True(t, seen[s], "%s is in no file of testdata/effects", s.FullName())
		}
	}
}

// What SPOP took is said, in pieces of 1024 members as Redis sends it, whatever the
// set looks like.
func TestSpopEffects(t *testing.T) {
	testrun.Tier2(t)
	for _, c := range []struct {
		size, pops int
		want       []int // members of each SREM; none: DEL
	}{
		{100, 90, []int{90}}, {5000, 200, []int{200}}, {3000, 1024, []int{1024}},
		{5000, 3000, []int{1024, 1024, 952}}, {5000, 4900, []int{1024, 1024, 1024, 1024, 804}},
		{5000, 5000, nil}, {5000, 6000, nil}, {1, 1, nil},
	} {
		n, twin := newNode(t, Families()...), replicaNode{newNode(t, Families()...)}
		twin.asReplica(true)
		add := []string{"SADD", "s"}
		for i := range c.size {
			add = append(add, fmt.Sprint("m", i))
		}
		n.do(add...)
		twin.do(add...)
		_, effects := n.effectsOf("SPOP", "s", strconv.Itoa(c.pops))
		var sizes []int
		for _, e := range effects {
			switch e[0] {
			case "SREM":
				sizes = append(sizes, len(e)-2)
			case "DEL":
				require.Equal(t, [][]string{{"DEL", "s"}}, effects)
			}
		}
		require.Equal(t, c.want, sizes)
		require.Equal(t, len(c.want) > 1, effects[0][0] == "MULTI")
		twin.apply(0, effects)
		require.Equal(t, n.contents(0), twin.contents(0))
	}
}
