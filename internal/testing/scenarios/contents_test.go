//go:build oracle

package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// contents is all that clients can read: per "database/key" a text of type, expiry and elements.
func contents(t *testing.T, n *node) map[string]string {
	t.Helper()
	r := reader{t, n.conn()}
	out := map[string]string{}
	for db := range 16 {
		r.do("SELECT", strconv.Itoa(db))
		for cursor, first := "0", true; first || cursor != "0"; first = false {
			v := r.do("SCAN", cursor, "COUNT", "1000")
			cursor = v.Elems[0].Str
			for keys := range slices.Chunk(v.Elems[1].Elems, pipelinedKeys) {
				for i, text := range r.values(keys) {
					out[fmt.Sprintf("%d/%q", db, keys[i].Str)] = text
				}
			}
		}
	}
	return out
}

// reader reads values, each type in one way for all servers.
type reader struct {
	t *testing.T
	c *testserver.Conn
}

func (r reader) do(args ...string) testserver.Value {
	v, err := r.c.Do(args...)
	require.NoError(r.t, err, "%q", args)
	return v
}

// pipelinedKeys is small enough that a pipeline's commands fit into the socket's buffer.
const pipelinedKeys = 200

func (r reader) pipeline(commands [][]string) []testserver.Value {
	var out []byte
	for _, args := range commands {
		out = testserver.AppendCommand(out, args...)
	}
	require.NoError(r.t, r.c.SendRaw(out))
	replies := make([]testserver.Value, len(commands))
	for i, args := range commands {
		var err error
		replies[i], err = r.c.Receive()
		require.NoError(r.t, err, "%q", args)
	}
	return replies
}

// readCommands are the commands that read each type; the key follows the name. Type none is a key that was deleted meanwhile.
var readCommands = map[string][]string{
	"string": {"GET"}, "list": {"LRANGE", "0", "-1"}, "set": {"SMEMBERS"}, "hash": {"HGETALL"},
	"zset": {"ZRANGE", "0", "-1", "WITHSCORES"}, "stream": {"XRANGE", "-", "+"}, "none": {"TYPE"},
}

func (r reader) value(key string) string { return r.values([]testserver.Value{{Str: key}})[0] }

// values returns a text for each key.
func (r reader) values(keys []testserver.Value) []string {
	var questions, reads [][]string
	for _, key := range keys {
		questions = append(questions, []string{"TYPE", key.Str}, []string{"PEXPIRETIME", key.Str})
	}
	answers := r.pipeline(questions)
	for i, key := range keys {
		read := readCommands[answers[2*i].Str]
		require.NotNil(r.t, read, "TYPE %q: %s", key.Str, answers[2*i].Str)
		reads = append(reads, slices.Concat(read[:1], []string{key.Str}, read[1:]))
	}
	texts := make([]string, len(keys))
	for i, v := range r.pipeline(reads) {
		kind := answers[2*i].Str
		texts[i] = kind + " expires " + answers[2*i+1].Str + " "
		switch kind {
		case "string", "list":
			texts[i] += v.String()
		case "set":
			texts[i] += unordered(v, 1)
		case "hash":
			texts[i] += unordered(v, 2)
		case "zset":
			texts[i] += scored(v)
		case "stream":
			texts[i] += v.String() + r.groups(keys[i].Str)
		}
	}
	return texts
}

// groups is the consumer groups of a stream with what is pending, without times.
func (r reader) groups(key string) string {
	var b strings.Builder
	for _, g := range r.do("XINFO", "GROUPS", key).Elems {
		name := ""
		for i := 0; i+1 < len(g.Elems); i += 2 {
			switch field := g.Elems[i].Str; field {
			case "name":
				name = g.Elems[i+1].Str
				fallthrough
			case "pending", "last-delivered-id":
				fmt.Fprintf(&b, " %s=%s", field, g.Elems[i+1].Str)
			}
		}
		for _, p := range r.do("XPENDING", key, name, "-", "+", "1000").Elems {
			fmt.Fprintf(&b, " %s:%s", p.Elems[0].Str, p.Elems[1].Str)
		}
	}
	return b.String()
}

// unordered prints elements, so many at a time, in order of their texts.
func unordered(v testserver.Value, each int) string {
	var parts []string
	for i := 0; i+each <= len(v.Elems); i += each {
		part := ""
		for _, e := range v.Elems[i : i+each] {
			part += e.String() + " "
		}
		parts = append(parts, part)
	}
	slices.Sort(parts)
	return strings.Join(parts, "")
}

// scored prints members with their scores as every version rounds them. Zero has no sign: real servers lose it on the way.
func scored(v testserver.Value) string {
	var b strings.Builder
	for i := 0; i+1 < len(v.Elems); i += 2 {
		score, err := strconv.ParseFloat(v.Elems[i+1].Str, 64)
		if err != nil {
			return err.Error()
		}
		fmt.Fprintf(&b, "%q=%g ", v.Elems[i].Str, score+0)
	}
	return b.String()
}

// difference names keys that are not the same on both sides, a few of them.
func difference(a, b map[string]string) string {
	var out []string
	for key, text := range a {
		if b[key] != text {
			out = append(out, fmt.Sprintf("%s\n  primary: %s\n  replica: %s", key, text, b[key]))
		}
	}
	for key, text := range b {
		if _, ok := a[key]; !ok {
			out = append(out, fmt.Sprintf("%s\n  primary: none\n  replica: %s", key, text))
		}
	}
	slices.Sort(out)
	return strings.Join(out[:min(len(out), 5)], "\n")
}
