package set

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testrun"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
	"clusternode/slots"
)

func setNode(t testing.TB) *commandtest.Node {
	n := commandtest.NewNode(t)
	for name, value := range map[string]int64{"set-max-intset-entries": 512, "set-max-listpack-entries": 128, "set-max-listpack-value": 64} {
		n.Ctx.Env.Settings.Limits()[name].Store(value)
	}
	return n
}

// addMembers adds count members word0, word1, ...; integers if word is "".
func addMembers(n *commandtest.Node, key string, count int, word string) {
	args := []string{"SADD", key}
	for i := range count {
		args = append(args, word+strconv.Itoa(i))
	}
	require.Equal(n.T, strconv.Itoa(count), n.Do(args...).Str)
}

// setForms are sets of every encoding.
var setForms = []struct {
	word, enc string
	size      int
}{
	{"", "intset", 40}, {"w", "listpack", 40}, {"w", "hashtable", 500},
}

func TestRandomMembersAreUniform(t *testing.T) {
	testrun.Tier2(t)
	for _, f := range setForms {
		n := setNode(t)
		addMembers(n, "s", f.size, f.word)
		require.Equal(t, f.enc, n.Do("OBJECT", "ENCODING", "s").Str)
		for _, count := range []int{0, 3, f.size / 2, f.size - 1, -7} {
			args := []string{"SRANDMEMBER", "s"}
			if count != 0 {
				args = append(args, strconv.Itoa(count))
			}
			counts := map[string]int{}
			for drawn := 0; drawn < 40*f.size; {
				v := n.Do(args...)
				if count == 0 {
					v.Elems = []resp.Value{v}
				}
				seen := map[string]bool{}
				for _, e := range v.Elems {
					require.False(t, count > 0 && seen[e.Str], "%s comes twice", e.Str)
					seen[e.Str] = true
					counts[e.Str]++
				}
				require.Len(t, v.Elems, max(count, -count, 1))
				drawn += len(v.Elems)
			}
			// Draws without replacement spread less.
			scale := 1.0
			if count > 1 {
				scale = (1 - float64(count)/float64(f.size)) * float64(f.size) / float64(f.size-1)
			}
			commandtest.RequireUniform(t, counts, f.size, scale, fmt.Sprint(f.enc, count))
		}
	}
}

// Every subset is equally likely, not only every member.
func TestPoppedSubsetsAreUniform(t *testing.T) {
	testrun.Tier2(t)
	for _, f := range setForms {
		for _, count := range []int{2, 3, 5} { // of six
			n := setNode(t)
			counts := map[string]int{}
			const rounds = 800
			for range rounds {
				if f.enc == "hashtable" {
					n.Do("SADD", "s", "keep", strings.Repeat("x", 65))
					addMembers(n, "s", 6, f.word)
					n.Do("SREM", "s", "keep", strings.Repeat("x", 65))
				} else {
					addMembers(n, "s", 6, f.word)
				}
				require.Equal(t, f.enc, n.Do("OBJECT", "ENCODING", "s").Str)
				popped := n.Members("SPOP", "s", strconv.Itoa(count))
				rest := n.Members("SMEMBERS", "s")
				require.Len(t, popped, count)
				require.Len(t, rest, 6-count)
				all := slices.Concat(popped, rest)
				slices.Sort(all)
				require.Len(t, slices.Compact(all), 6)
				counts[strings.Join(popped, " ")]++
				n.Do("DEL", "s")
			}
			kinds := map[int]int{2: 15, 3: 20, 5: 6}[count]
			commandtest.RequireUniform(t, counts, kinds, 1, fmt.Sprint(f.enc, count))
		}
	}
}

func TestPickIndexes(t *testing.T) {
	testrun.Tier2(t)
	r := rand.New(rand.NewPCG(4, 4))
	counts := map[string]int{}
	for range 20000 {
		counts[fmt.Sprint(core.PickIndexes(r, 20, 2))]++
	}
	commandtest.RequireUniform(t, counts, 190, 1, "pairs of 20")
	for _, n := range []int{1, 2, 9, 1000, 1 << 20} {
		for _, count := range []int{0, 1, min(n, 5), n / 3} {
			picked := core.PickIndexes(r, n, count)
			require.Len(t, picked, count)
			require.True(t, slices.IsSorted(picked))
			t := testrun.NoHelper(t)
			for i, p := range picked {
				require.Less(t, int(p), n)
				require.True(t, i == 0 || picked[i-1] != p)
			}
		}
	}
}

// What SPOP leaves is packed again only if nearly all were taken, and keeps its
// time to live.
func TestPopEncodings(t *testing.T) {
	for _, c := range []struct {
		word        string
		size, count int
		want        string
	}{
		{"w", 200, 1, "hashtable"}, {"w", 200, 20, "hashtable"}, {"w", 200, 60, "hashtable"}, {"w", 200, 150, "hashtable"},
		{"w", 200, 166, "hashtable"}, {"w", 200, 167, "listpack"}, {"w", 200, 180, "listpack"}, {"w", 200, 199, "listpack"},
		{"", 200, 150, "intset"}, {"", 200, 180, "intset"}, {"", 600, 20, "hashtable"}, {"", 600, 599, "listpack"},
		{"w", 128, 100, "listpack"}, {"w", 128, 127, "listpack"}, {"w", 1000, 850, "hashtable"}, {"w", 1000, 900, "listpack"},
	} {
		n := setNode(t)
		name := fmt.Sprint(c)
		addMembers(n, "s", c.size, c.word)
		n.Do("PEXPIREAT", "s", "33177117420000")
		popped := n.Members("SPOP", "s", strconv.Itoa(c.count))
		require.Len(t, popped, c.count, name)
		require.Equal(t, c.want, n.Do("OBJECT", "ENCODING", "s").Str, name)
		require.Equal(t, "33177117420000", n.Do("PEXPIRETIME", "s").Str, name)
		all := slices.Concat(popped, n.Members("SMEMBERS", "s"))
		slices.Sort(all)
		require.Len(t, slices.Compact(all), c.size, name)
		require.EqualValues(t, c.size+1+c.count, n.Ctx.Stats.Dirty, name)
	}
}

func TestHugeRandomCounts(t *testing.T) {
	n := setNode(t)
	addMembers(n, "s", 3, "w")
	for _, count := range []string{"-9223372036854775807", "-100000000"} {
		require.Equal(t, "-"+core.ErrRandomReply, n.Do("SRANDMEMBER", "s", count).String())
	}
	n.Do("SADD", "long", strings.Repeat("x", 1000))
	e := n.Entry("long")
	long := object.SetOf(n.KS.Part(0, slots.Of([]byte("long"))).Space(), e.Encoding(), e.Value())
	n.W.Buf = append(n.W.Buf[:0], "before"...)
	pickRepeated(n.Ctx, &long, 5000, 1<<20)
	require.Equal(t, "before-"+core.ErrRandomReply+"\r\n", string(n.W.Buf))
	require.Equal(t, "*[]", n.Do("SRANDMEMBER", "none", "-9223372036854775807").String())
	require.Len(t, n.Members("SRANDMEMBER", "s", "9223372036854775807"), 3)
}

// A walk over big sets meets what is there from beginning to end once.
func TestSscanWholeSet(t *testing.T) {
	n := setNode(t)
	addMembers(n, "s", 3000, "member")
	seen := map[string]int{}
	cursor := "0"
	for {
		v := n.Do("SSCAN", "s", cursor, "COUNT", "100", "MATCH", "member*1")
		for _, e := range v.Elems[1].Elems {
			seen[e.Str]++
		}
		if cursor = v.Elems[0].Str; cursor == "0" {
			break
		}
	}
	require.Len(t, seen, 300)
	require.Equal(t, "*[$\"0\" *[]]", n.Do("SSCAN", "s", "4294967296").String())
	require.Equal(t, "*[$\"0\" *[]]", n.Do("SSCAN", "s", "18446744073709551615").String())
}

func TestSetCommandsDoNotAllocate(t *testing.T) {
	n := setNode(t)
	addMembers(n, "ints", 100, "")
	addMembers(n, "words", 100, "w")
	addMembers(n, "big", 5000, "w")
	for _, key := range []string{"ints", "words", "big"} {
		var run [][][]byte
		for _, m := range []string{"5", "w17", "40", "w40", "5000", "99"} {
			if key == "ints" {
				m = strings.TrimPrefix(m, "w")
			}
			for _, command := range []string{"SREM", "SADD", "SISMEMBER", "SMISMEMBER", "SREM", "SADD"} {
				run = append(run, commandtest.ByteArgs(command, key, m))
			}
			run = append(run, commandtest.ByteArgs("SCARD", key), commandtest.ByteArgs("SRANDMEMBER", key))
		}
		for i := range 20 {
			run = append(run, commandtest.ByteArgs("SADD", fmt.Sprint("new", i), "word"),
				commandtest.ByteArgs("SPOP", fmt.Sprint("new", i)))
			run = append(run, commandtest.ByteArgs("SADD", fmt.Sprint("new", i), "17"),
				commandtest.ByteArgs("SREM", fmt.Sprint("new", i), "17"))
			run = append(run, commandtest.ByteArgs("SADD", fmt.Sprint("new", i), "1", "2"),
				commandtest.ByteArgs("SREM", fmt.Sprint("new", i), "1", "2"))
			run = append(run, commandtest.ByteArgs("SADD", fmt.Sprint("new", i), "a", "b"),
				commandtest.ByteArgs("SREM", fmt.Sprint("new", i), "a", "b"))
		}
		all := func() {
			for _, args := range run {
				n.Hot(args)
			}
		}
		all()
		require.Zero(t, testing.AllocsPerRun(5, all), key)
	}
}

// When there is no memory, nothing has happened.
func TestSetsOutOfMemory(t *testing.T) {
	n := setNode(t)
	ks, err := keyspace.New(keyspace.Options{Databases: 16, Limit: 4 << 20})
	require.NoError(t, err)
	t.Cleanup(ks.Close)
	n.KS, n.Executor, n.Ctx.KS, n.Ctx.Env.KS = ks, ks.NewExecutor("test"), ks, ks
	big := strings.Repeat("x", 6<<20)
	n.Do("SADD", "a", "1", "2")
	n.Do("SADD", "{a}big", strings.Repeat("y", 1<<20), strings.Repeat("z", 1<<20))
	n.Do("SADD", "{a}w", "x")
	for _, args := range [][]string{
		{"SADD", "a", big}, {"SADD", "new", big}, {"SADD", "new", "x", big}, {"SUNIONSTORE", "{a}new", "{a}big", "a"},
		{"SUNIONSTORE", "a", "{a}big", "{a}w"}, {"SMOVE", "{a}big", "a", strings.Repeat("y", 1<<20)}, {"SMOVE", "{a}big", "{a}new", strings.Repeat("y", 1<<20)},
	} {
		if args[0] == "SMOVE" { // half of the room is needed a second time
			n.Do("SET", "{a}fill", strings.Repeat("f", 1<<20))
		}
		require.Equal(t, "-"+resp.ErrOOM, n.Do(args...).String(), "%.40q", args)
		require.Equal(t, []string{"1", "2"}, n.Members("SMEMBERS", "a"), "%.40q", args)
		require.Equal(t, "2", n.Do("SCARD", "{a}big").Str)
		require.False(t, n.Entry("new").Exists())
		require.False(t, n.Entry("{a}new").Exists())
	}
}

func BenchmarkSets(b *testing.B) {
	const members = 100_000
	lines := map[string]func(i int) [][]byte{
		"SADD big":      func(i int) [][]byte { return commandtest.ByteArgs("SADD", "big", fmt.Sprintf("member:%012d", i)) },
		"SISMEMBER big": func(i int) [][]byte { return commandtest.ByteArgs("SISMEMBER", "big", fmt.Sprintf("member:%012d", i)) },
		"SREM big":      func(i int) [][]byte { return commandtest.ByteArgs("SREM", "big", fmt.Sprintf("member:%012d", i)) },
		"SPOP big":      func(int) [][]byte { return commandtest.ByteArgs("SPOP", "big") },
		"SADD new": func(i int) [][]byte {
			return commandtest.ByteArgs("SADD", fmt.Sprintf("key:%012d", i), "element:__rand_int__")
		},
		"SET new": func(i int) [][]byte {
			return commandtest.ByteArgs("SET", fmt.Sprintf("key:%012d", i), "element:__rand_int__")
		},
		"SADD ints": func(i int) [][]byte {
			return commandtest.ByteArgs("SADD", fmt.Sprintf("key:%d", i%1000), strconv.Itoa(i*7%400))
		},
		"SADD words": func(i int) [][]byte {
			return commandtest.ByteArgs("SADD", fmt.Sprintf("key:%d", i%1000), fmt.Sprintf("word:%d", i*7%100))
		},
	}
	for _, name := range slices.Sorted(maps.Keys(lines)) {
		b.Run(name, func(b *testing.B) {
			n := setNode(b)
			run := make([][][]byte, members)
			for i := range run {
				run[i] = lines[name](i)
			}
			if strings.HasSuffix(name, "big") && name != "SADD big" {
				for i := range run {
					n.Hot(commandtest.ByteArgs("SADD", "big", fmt.Sprintf("member:%012d", i)))
				}
			}
			b.ResetTimer()
			for i := range b.N {
				n.Hot(run[i%members])
			}
		})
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
		n, twin := commandtest.NewNode(t), commandtest.ReplicaNode{Node: commandtest.NewNode(t)}
		twin.AsReplica(true)
		add := []string{"SADD", "s"}
		for i := range c.size {
			add = append(add, fmt.Sprint("m", i))
		}
		n.Do(add...)
		twin.Do(add...)
		_, effects := n.EffectsOf("SPOP", "s", strconv.Itoa(c.pops))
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
		twin.Apply(0, effects)
		require.Equal(t, n.Contents(0), twin.Contents(0))
	}
}

// Removing them one by one would take quadratic time.
func TestPopOfManyRebuildsAnIntset(t *testing.T) {
	n := setNode(t)
	n.Ctx.Env.Settings.Limits()["set-max-intset-entries"].Store(4000)
	addMembers(n, "s", 4000, "")
	e := n.Entry("s")
	s := object.SetOf(n.Key("s").Part.Space(), e.Encoding(), e.Value())
	require.False(t, rebuilds(&s, 10))
	require.True(t, rebuilds(&s, 2000))

	require.Len(t, n.Do("SPOP", "s", "2000").Elems, 2000)
	require.Equal(t, "2000", n.Do("SCARD", "s").Str)
	require.Equal(t, object.EncIntset, n.Entry("s").Encoding())
}
