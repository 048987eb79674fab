//go:build integration && !race

package mixed

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// digest describes a node's data, by key. Unlike DEBUG DIGEST, it covers expiration times,
// consumer groups and functions, and it omits what has expired but is not removed yet.
type digest map[string]string

// session is a connection on which every error fails the test.
type session struct {
	t require.TestingT
	*testserver.Conn
}

func open(t require.TestingT, s *testserver.Server) session {
	conn, err := testserver.DialWithin(s.Addr, patience)
	require.NoError(t, err)
	return session{t, conn}
}

func (s session) do(args ...string) testserver.Value {
	v, err := s.Do(args...)
	require.NoError(s.t, err, "%.40q", args)
	require.False(s.t, v.IsError(), "%.40q: %s", args, v.Str)
	return v
}

func digestOf(t require.TestingT, node *testserver.Server) digest {
	s := open(t, node)
	defer s.Close()
	if infoField(s.do("INFO", "cluster").Str, "cluster_enabled") == "1" {
		s.do("READONLY")
	}
	d := digest{}
	for _, lib := range s.do("FUNCTION", "LIST", "WITHCODE").Elems {
		d["library "+lib.Elems[1].Str] = lib.Elems[len(lib.Elems)-1].Str
	}
	for line := range strings.Lines(s.do("INFO", "keyspace").Str) {
		db, _, ok := strings.Cut(strings.TrimPrefix(line, "db"), ":")
		if !ok {
			continue
		}
		s.do("SELECT", db)
		for _, key := range s.do("KEYS", "*").Elems {
			if value := s.value(key.Str); value != "" {
				d[fmt.Sprintf("db %s key %q", db, key.Str)] = value + "\nexpires " + s.do("PEXPIRETIME", key.Str).Str
			}
		}
	}
	return d
}

// value describes a value in lines. It returns "" for a hash whose fields have all expired.
func (s session) value(key string) string {
	var lines []string
	switch kind := s.do("TYPE", key).Str; kind {
	case "none":
	case "hash":
		pairs := s.do("HGETALL", key).Elems
		if len(pairs) == 0 {
			return ""
		}
		args := []string{"HPEXPIRETIME", key, "FIELDS", strconv.Itoa(len(pairs) / 2)}
		for i := 0; i < len(pairs); i += 2 {
			args = append(args, pairs[i].Str)
		}
		for i, at := range s.do(args...).Elems {
			lines = append(lines, fmt.Sprintf("field %q %q expires %s", pairs[2*i].Str, pairs[2*i+1].Str, at.Str))
		}
		slices.Sort(lines)
	case "list":
		for i, e := range s.do("LRANGE", key, "0", "-1").Elems {
			lines = append(lines, strconv.Itoa(i)+" "+e.Str)
		}
	case "zset":
		pairs := s.do("ZRANGE", key, "0", "-1", "WITHSCORES").Elems
		for i := 0; i < len(pairs); i += 2 {
			score := pairs[i+1].Str
			if score == "-0" { // as in Redis, a listpack does not keep the sign, and loading may choose that encoding
				score = "0"
			}
			lines = append(lines, fmt.Sprintf("member %q %s", pairs[i].Str, score))
		}
	case "stream":
		lines = streamLines(nil, "", s.do("XINFO", "STREAM", key, "FULL", "COUNT", "0"))
	default:
		lines = []string{kind + " " + s.do("DEBUG", "DIGEST-VALUE", key).Elems[0].Str}
	}
	return strings.Join(lines, "\n")
}

// localFields are the fields of XINFO STREAM that describe one node and not the data.
var localFields = []string{
	"radix-tree-keys", "radix-tree-nodes",
	"seen-time", "active-time", // no command sets them
	"idmp-duration", "idmp-maxsize", "iids-added", "iids-duplicates", // see docs/develop/data-types.md
}

// streamLines appends the fields of a stream, a group or a consumer.
func streamLines(lines []string, prefix string, v testserver.Value) []string {
	for i := 0; i < len(v.Elems); i += 2 {
		switch name, field := v.Elems[i].Str, v.Elems[i+1]; {
		case slices.Contains(localFields, name), strings.HasSuffix(name, "-tracked") && field.Str == "0":
		case name == "groups" || name == "consumers":
			for _, e := range field.Elems {
				lines = streamLines(lines, fmt.Sprintf("%s%s %q ", prefix, name, e.Elems[1].Str), e)
			}
		case field.Type == '*':
			for _, e := range field.Elems {
				lines = append(lines, prefix+name+" "+e.String())
			}
		default:
			lines = append(lines, prefix+name+" "+field.String())
		}
	}
	return lines
}

// differences lists the first lines of each key that only one of the digests has.
func (d digest) differences(other digest) string {
	var out strings.Builder
	all := maps.Clone(d)
	maps.Copy(all, other)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if d[key] == other[key] {
			continue
		}
		fmt.Fprintf(&out, "%.80s\n", key)
		ours, theirs := strings.Split(d[key], "\n"), strings.Split(other[key], "\n")
		for sign, pair := range [][2][]string{{ours, theirs}, {theirs, ours}} {
			sorted := slices.Sorted(slices.Values(pair[1]))
			only := slices.DeleteFunc(slices.Clone(pair[0]), func(line string) bool {
				_, both := slices.BinarySearch(sorted, line)
				return both
			})
			for _, line := range only[:min(len(only), 5)] {
				fmt.Fprintf(&out, "  %c %.200q\n", "-+"[sign], line)
			}
		}
	}
	return out.String()
}

func infoField(info, name string) string {
	_, rest, _ := strings.Cut(info, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}
