//go:build oracle

package families

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
)

// word is a short element, a number or a long one.
func word(r *rand.Rand) string {
	switch r.IntN(12) {
	case 0:
		return strings.Repeat("ab"+strconv.Itoa(r.IntN(5)), r.IntN(40))
	case 1:
		return strconv.FormatInt(r.Int64()>>r.IntN(64), 10)
	case 2:
		return strings.Repeat(string(rune('a'+r.IntN(26))), 60+r.IntN(10))
	case 3:
		return strings.Repeat("0123456789abcdef", r.IntN(700))
	}
	return "w" + strconv.Itoa(r.IntN(5000))
}

// sizes are around where encodings change.
func size(r *rand.Rand) int {
	return []int{1, 2, 3, 10, 50, 127, 128, 129, 200, 513, 1200}[r.IntN(11)]
}

// makers are commands that make a value at k, by type.
var makers = map[string]func(r *rand.Rand) [][]string{
	"string": func(r *rand.Rand) [][]string { return [][]string{{"SET", "k", word(r)}} },
	"list": func(r *rand.Rand) [][]string {
		c := []string{"RPUSH", "k"}
		for range size(r) {
			c = append(c, word(r))
		}
		return [][]string{c, {"LPUSH", "k", word(r), word(r)}}
	},
	"set": func(r *rand.Rand) [][]string {
		c := []string{"SADD", "k"}
		numbers := r.IntN(2) == 0
		for range size(r) {
			if numbers {
				c = append(c, strconv.FormatInt(r.Int64()>>(r.IntN(4)*16), 10))
			} else {
				c = append(c, word(r))
			}
		}
		return [][]string{c}
	},
	"zset": func(r *rand.Rand) [][]string {
		c := []string{"ZADD", "k"}
		for range size(r) {
			score := strconv.FormatFloat((r.Float64()-0.5)*float64(1+r.IntN(1000)), 'g', 2+r.IntN(16), 64)
			if r.IntN(3) == 0 {
				score = []string{"inf", "-inf", "0", "1e300", "-3", "4503599627370497", "123456789012345678", "1e-320"}[r.IntN(8)]
			}
			c = append(c, score, word(r))
		}
		return [][]string{c}
	},
	"hash": func(r *rand.Rand) [][]string {
		c := []string{"HSET", "k"}
		for range size(r) {
			c = append(c, word(r), word(r))
		}
		return [][]string{c}
	},
	"hash with times": func(r *rand.Rand) [][]string {
		c := []string{"HSET", "k"}
		n := size(r)
		for i := range n {
			c = append(c, "f"+strconv.Itoa(i), word(r))
		}
		out := [][]string{c}
		for range 1 + r.IntN(20) {
			out = append(out, []string{"HPEXPIREAT", "k", strconv.Itoa(4102444800000 + r.IntN(1000)*1000), "FIELDS", "1", "f" + strconv.Itoa(r.IntN(n))})
		}
		if r.IntN(5) == 0 {
			for i := range n {
				out = append(out, []string{"HPERSIST", "k", "FIELDS", "1", "f" + strconv.Itoa(i)})
			}
		}
		return out
	},
	"stream": func(r *rand.Rand) (out [][]string) {
		n := size(r)
		for i := range n {
			c := []string{"XADD", "k", fmt.Sprintf("%d-%d", 1000+i/3, i%3+1), "f", word(r)}
			if r.IntN(10) == 0 {
				c = append(c, word(r), "x")
			}
			out = append(out, c)
		}
		out = append(out, []string{"XGROUP", "CREATE", "k", "g", "0"}, []string{"XGROUP", "CREATE", "k", "h", "1001-1", "ENTRIESREAD", "1"})
		for _, consumer := range []string{"alice", "bob"} {
			out = append(out, []string{"XREADGROUP", "GROUP", "g", consumer, "COUNT", strconv.Itoa(r.IntN(10) + 1), "STREAMS", "k", ">"})
		}
		out = append(out, []string{"XACK", "k", "g", "1000-2"}, []string{"XDEL", "k", "1000-1", fmt.Sprintf("%d-%d", 1000+n/6, 1)}, []string{"XADD", "k", "9000-1", "last", "one"})
		return out
	},
}

// Values that we make are read by real servers as the same values, and the
// other way round.
func TestDumpAgainstOracles(t *testing.T) {
	for _, name := range []string{"redis8", "valkey"} {
		bin, err := testserver.Oracle(name)
		require.NoError(t, err)
		conn, err := testserver.Dial(testserver.Start(t, bin, testserver.Options{Args: []string{"--enable-debug-command", "yes", "--sanitize-dump-payload", "yes"}}).Addr)
		require.NoError(t, err)
		defer conn.Close()
		for kind, make := range makers {
			if kind == "hash with times" && name == "valkey" {
				continue // Valkey has them from 9.0 on
			}
			t.Run(name+"/"+kind, func(t *testing.T) {
				r := rand.New(rand.NewPCG(5, 6))
				n := commandtest.NewNode(t)
				ask := func(args ...string) (ours, theirs string) {
					a, b := AskNode(n, t, conn, args...)
					return a.Str, b.Str
				}
				digests := func(key string) (ours, theirs string) {
					a, b := AskNode(n, t, conn, "DEBUG", "DIGEST-VALUE", key)
					return a.Elems[0].Str, b.Elems[0].Str
				}
				for range 40 {
					ask("FLUSHALL")
					for _, c := range make(r) {
						ask(c...)
					}
					ours, theirs := digests("k")
					require.Equal(t, theirs, ours, "digests of what the same commands made")
					ourEnc, theirEnc := ask("OBJECT", "ENCODING", "k")
					if kind != "string" || name != "valkey" {
						require.Equal(t, theirEnc, ourEnc)
					}
					ourDump, theirDump := ask("DUMP", "k")
					if ourEnc != "hashtable" && ourEnc != "quicklist" && ourEnc != "listpackex" && kind != "stream" { // the same bytes but for the tail
						require.Equal(t, theirDump[:len(theirDump)-10], ourDump[:len(ourDump)-10])
					}
					v, err := conn.Do("RESTORE", "back", "0", ourDump)
					require.NoError(t, err)
					require.Equal(t, "OK", v.Str)
					require.Equal(t, "+OK", n.Do("RESTORE", "back", "0", theirDump).String())
					a, b := digests("back")
					require.Equal(t, ours, a)
					require.Equal(t, theirs, b)
					if kind == "hash with times" {
						a, b := AskNode(n, t, conn, "HPEXPIRETIME", "back", "FIELDS", "3", "f0", "f1", "f7")
						require.Equal(t, b.String(), a.String())
					}
					if kind == "stream" && name == "redis8" { // Valkey computes the lag differently
						a, b := AskNode(n, t, conn, "XINFO", "STREAM", "back", "FULL", "COUNT", "0")
						require.Equal(t, timeless(b.String()), timeless(a.String()))
					}
				}
			})
		}
	}
}

// timeless takes what depends on the clock and on the memory out of XINFO.
func timeless(s string) string {
	words := strings.Fields(s)
	for i, w := range words {
		if strings.HasPrefix(w, ":17") || strings.HasPrefix(w, ":1") && len(w) > 12 || strings.Contains(w, "radix-tree") {
			words[i] = "-"
			if strings.Contains(w, "radix-tree") && i+1 < len(words) {
				words[i+1] = "-"
			}
		}
	}
	return strings.Join(words, " ")
}
