//go:build oracle

package scenarios

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// mixed is data of every type and encoding.
type mixed struct {
	keys      int
	seed      uint64
	databases int  // that the keys are spread over; 0 means one
	fieldTTL  bool // some hash fields expire, which Redis has since 7.4
}

// batchSize is how many commands go out before their replies are read.
const batchSize = 500

// fill stores the data. Keys are named by number, so that a second fill with another seed changes every key.
func fill(t *testing.T, n *node, m mixed) {
	t.Helper()
	f := &filler{rng: rand.New(rand.NewPCG(m.seed, 11)), fieldTTL: m.fieldTTL}
	c := n.conn()
	for db := range max(m.databases, 1) {
		f.add("SELECT", strconv.Itoa(db))
		for i := db; i < m.keys; i += max(m.databases, 1) {
			f.key(i)
			if f.commands >= batchSize {
				f.flush(t, c)
			}
		}
	}
	f.flush(t, c)
}

// filler makes commands for key after key.
type filler struct {
	rng      *rand.Rand
	fieldTTL bool
	out      []byte
	commands int
}

func (f *filler) add(args ...string) {
	f.out = testserver.AppendCommand(f.out, args...)
	f.commands++
}

func (f *filler) flush(t *testing.T, c *testserver.Conn) {
	require.NoError(t, c.SendRaw(f.out))
	for range f.commands {
		v, err := c.Receive()
		require.NoError(t, err)
		require.False(t, v.IsError(), v.Str)
	}
	f.out, f.commands = f.out[:0], 0
}

// makers make one key each. Most keys are strings; large collections are rare, as in life.
var makers = []func(f *filler, key string){
	(*filler).text, (*filler).number, (*filler).text, (*filler).smallHash, (*filler).number, (*filler).smallList, (*filler).text, (*filler).smallSet,
	(*filler).text, (*filler).smallZset, (*filler).intset, (*filler).stream, (*filler).bits,
}

func (f *filler) key(i int) {
	key := "key:" + strconv.Itoa(i)
	switch {
	case i%500 == 7:
		f.large(key, i/500)
	default:
		makers[i%len(makers)](f, key)
	}
	if i%5 == 0 { // far enough that nothing expires while a story is told
		f.add("PEXPIREAT", key, strconv.FormatInt(4_000_000_000_000+int64(i), 10))
	}
}

// large is a collection in its other encoding, of some hundred elements.
func (f *filler) large(key string, turn int) {
	count := 200 + f.rng.IntN(600)
	args := []string{[]string{"HSET", "RPUSH", "SADD", "ZADD", "SADD", "XADD"}[turn%6], key}
	f.add("DEL", key)
	for j := range count {
		member := fmt.Sprintf("member:%d:%s", j, f.word(40))
		switch args[0] {
		case "HSET":
			args = append(args, member, f.word(30))
		case "ZADD":
			args = append(args, f.score(), member)
		case "XADD":
			f.add("XADD", key, fmt.Sprintf("%d-%d", j+1, f.rng.IntN(5)), "field", member)
			continue
		default:
			if turn%6 == 4 { // integers alone, in a hash table
				member = strconv.Itoa(j * 1000)
			}
			args = append(args, member)
		}
	}
	if len(args) > 2 {
		f.add(args...)
	}
	if args[0] == "RPUSH" {
		f.add("RPUSH", key, strings.Repeat(f.word(10), 1500)) // a plain node
	}
	if args[0] == "HSET" && f.fieldTTL {
		f.add("HPEXPIREAT", key, "4000000000000", "FIELDS", "1", args[2])
	}
}

func (f *filler) text(key string) {
	text := f.word(64)
	if f.rng.IntN(8) == 0 {
		text = strings.Repeat(text, 1+f.rng.IntN(40)) // compressible
	}
	f.add("SET", key, text)
}

func (f *filler) number(key string) {
	f.add("SET", key, strconv.FormatInt(f.rng.Int64()>>f.rng.IntN(64), 10))
}

func (f *filler) bits(key string) {
	f.add("DEL", key)
	f.add("SETBIT", key, strconv.Itoa(f.rng.IntN(4000)), "1")
	f.add("PFADD", "{"+key+"}:hll", f.word(9), f.word(9))
}

func (f *filler) smallHash(key string) {
	f.add("DEL", key)
	f.add("HSET", key, "name", f.word(20), "n", strconv.Itoa(f.rng.IntN(1000)), f.word(8), f.word(8))
	if f.fieldTTL {
		f.add("HPEXPIREAT", key, "4000000001000", "FIELDS", "1", "name")
	}
}

func (f *filler) smallList(key string) {
	f.add("DEL", key)
	f.add("RPUSH", key, f.word(20), strconv.Itoa(f.rng.IntN(100000)), f.word(70))
}

func (f *filler) smallSet(key string) {
	f.add("DEL", key)
	f.add("SADD", key, f.word(12), f.word(12), strconv.Itoa(f.rng.IntN(100)))
}

func (f *filler) intset(key string) {
	f.add("DEL", key)
	f.add("SADD", key, strconv.Itoa(f.rng.IntN(100)), strconv.Itoa(f.rng.IntN(100000)), strconv.FormatInt(-f.rng.Int64(), 10))
}

func (f *filler) smallZset(key string) {
	f.add("DEL", key)
	f.add("ZADD", key, f.score(), f.word(12), f.score(), f.word(9), "inf", "last")
}

func (f *filler) stream(key string) {
	f.add("DEL", key)
	f.add("XADD", key, "1-1", "name", f.word(10))
	f.add("XADD", key, "2-1", "name", f.word(10), "other", f.word(3))
	f.add("XGROUP", "CREATE", key, "readers", "0")
	f.add("XREADGROUP", "GROUP", "readers", "one", "COUNT", "1", "STREAMS", key, ">")
}

// score is a number that every version prints alike, as 7.0's digest has 17 digits.
func (f *filler) score() string {
	return strconv.FormatFloat(float64(f.rng.IntN(1<<20)-1<<19)/4, 'f', -1, 64)
}

// word is up to max letters.
func (f *filler) word(max int) string {
	b := make([]byte, 1+f.rng.IntN(max))
	for i := range b {
		b[i] = byte('a' + f.rng.IntN(26))
	}
	return string(b)
}

// envNumber reads a number from the environment.
func envNumber(t *testing.T, name string, otherwise int) int {
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	require.NoError(t, err, name)
	return n
}
