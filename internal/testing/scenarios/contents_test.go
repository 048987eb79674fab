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
			for _, key := range v.Elems[1].Elems {
				out[fmt.Sprintf("%d/%q", db, key.Str)] = r.value(key.Str)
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

func (r reader) value(key string) string {
	kind := r.do("TYPE", key).Str
	text := kind + " expires " + r.do("PEXPIRETIME", key).Str + " "
	switch kind {
	case "string":
		return text + r.do("GET", key).String()
	case "list":
		return text + r.do("LRANGE", key, "0", "-1").String()
	case "set":
		return text + unordered(r.do("SMEMBERS", key), 1)
	case "hash":
		return text + unordered(r.do("HGETALL", key), 2)
	case "zset":
		return text + scored(r.do("ZRANGE", key, "0", "-1", "WITHSCORES"))
	case "stream":
		return text + r.do("XRANGE", key, "-", "+").String() + r.groups(key)
	}
	return text // gone meanwhile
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
