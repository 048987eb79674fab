package commandtest

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// The files in testdata/effects have the form of those in testdata/events; below a
// command stands what it sends to replicas. A moment near to that of the command is
// <now>, or <now+100s>.

// writeCommands writes all data as an append-only file without preamble has it.
func (n *Node) writeCommands() []byte {
	var out bytes.Buffer
	w := aof.NewCommandWriter(&out)
	n.WriteKeys(w, w.SelectDB)
	require.NoError(n.T, w.Close())
	return out.Bytes()
}

// TwinOf is a node that has run the commands that n's data were written as.
func TwinOf(n *Node) *Node { return TwinFrom(n, n.writeCommands()) }

func TwinFrom(n *Node, commands []byte) *Node {
	twin := NewNode(n.T)
	twin.Ctx.Now = n.Ctx.Now
	twin.AsReplica(true) // what has expired meanwhile is loaded, too
	for _, args := range SplitStream(n.T, commands) {
		if args[0] == "SELECT" {
			twin.Ctx.C.DB, _ = strconv.Atoi(args[1])
			continue
		}
		v := twin.Do(args...)
		require.False(n.T, v.IsError(), "%q: %s", args, v)
	}
	*twin.Ctx.Env.Node.(*FakeNode) = FakeNode{}
	twin.Ctx.C.Flags &^= core.ClientPrimary
	return twin
}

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

// SplitStream splits commands as they are sent.
func SplitStream(t testing.TB, b []byte) (out [][]string) {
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
func (effectLog) Expired(c *core.Ctx, k *core.Key) { c.Propagate(k.DB, []byte("DEL"), k.Bytes) }

func (effectLog) Changed(*core.Ctx, *core.Key) {}

func (effectLog) Flushed(*core.Ctx) {}
func (effectLog) Swapped(*core.Ctx) {}

func (effectLog) Notify(*core.Ctx, core.NotifyClass, string, int, []byte) {
}

// Propagate runs a command and returns its effects as the files have them.
func (n *Node) Propagate(args ...string) (lines []string) {
	_, effects := n.EffectsOf(args...)
	for _, args := range effects {
		lines = append(lines, effectLine(args, n.Ctx.Now))
	}
	return lines
}

// EffectsOf runs a command and returns its effects, the first of which is in db.
func (n *Node) EffectsOf(args ...string) (db int, effects [][]string) {
	n.Ctx.Env.Events = effectLog{}
	e := &n.Ctx.Effects
	e.Begin(true)
	before := n.Ctx.Stats.Dirty
	kept := ByteArgs(args...)
	n.Raw(args...)
	e.End(n.Ctx.C.DB, kept, n.Ctx.Stats.Dirty != before)
	e.EndUnit()
	db, _, b := e.Take()
	return db, SplitStream(n.T, b)
}

// Configure is CONFIG SET of what has an influence on effects.
func (n *Node) Configure(t testing.TB, name, value string) {
	switch s := &n.Ctx.Env.Settings; name {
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
func replayEffects(t *testing.T, files []string) {
	for _, path := range files {
		t.Run(filepath.Base(path), func(t *testing.T) {
			n := NewNode(t)
			for _, s := range ReadEvents(t, path) {
				switch {
				case s.Head == "reset":
					n = NewNode(t)
				case s.Args != nil && s.Args[0] == "CONFIG":
					n.Configure(t, s.Args[2], s.Args[3])
				case s.Args != nil:
					if got := n.Propagate(s.Args...); !slices.Equal(s.Events, got) {
						t.Errorf("%s:%d %s\nwant %q\ngot  %q", path, s.At, s.Head, s.Events, got)
					}
				}
			}
		})
	}
}

// Contents is everything in a database but the stamps of accesses.
func (n *Node) Contents(db int) string {
	was := n.Ctx.C.DB
	defer func() { n.Ctx.C.DB = was }()
	n.Ctx.C.DB = db
	var keys []string
	for _, k := range n.Do("KEYS", "*").Elems {
		keys = append(keys, k.Str)
	}
	slices.Sort(keys)
	var b strings.Builder
	for _, k := range keys {
		fmt.Fprintf(&b, "%q %s %s %s", k, n.Do("TYPE", k), n.Do("PEXPIRETIME", k), n.Do("DEBUG", "DIGEST-VALUE", k))
		switch n.Do("TYPE", k).Str {
		case "hash":
			all := n.Do("HKEYS", k).Elems
			slices.SortFunc(all, func(x, y resp.Value) int { return strings.Compare(x.Str, y.Str) })
			for _, f := range all {
				fmt.Fprintf(&b, " %q %s", f.Str, n.Do("HPEXPIRETIME", k, "FIELDS", "1", f.Str))
			}
		case "stream":
			for _, g := range n.Do("XINFO", "GROUPS", k).Elems {
				g.Elems[3].Str = "" // consumers who got nothing are not replicated
				fmt.Fprintf(&b, " %s", g)
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// ReplicaNode is a second node that gets the effects of the first one, by a clock that
// is wrong.
type ReplicaNode struct{ *Node }

func (r ReplicaNode) Apply(db int, stream [][]string) {
	r.Ctx.C.DB = db
	for _, args := range stream {
		switch args[0] {
		case "MULTI", "EXEC":
		default:
			v := r.Do(args...)
			require.False(r.T, v.IsError(), "%q: %s", args, v)
		}
	}
}
