//go:build oracle

package families

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/crc64"
	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/rdb"
)

// many is a command with n further arguments.
func many(n int, arg func(i int) []string, command ...string) []string {
	for i := range n {
		command = append(command, arg(i)...)
	}
	return command
}

func numbered(prefix string) func(i int) []string {
	return func(i int) []string { return []string{prefix + strconv.Itoa(i)} }
}

func numberedPairs(prefix, value string) func(i int) []string {
	return func(i int) []string { return []string{prefix + strconv.Itoa(i), value + strconv.Itoa(i)} }
}

// noise is text that cannot be compressed.
func noise(n int) string {
	b := make([]byte, n)
	x := uint32(7)
	for i := range b {
		x = x*1664525 + 1013904223
		b[i] = byte(x >> 24)
	}
	return string(b)
}

// fileCommands make values of all types and encodings in three databases.
func fileCommands(server string) (out [][]string) {
	add := func(args ...string) { out = append(out, args) }
	for i, s := range []string{"", "0", "-128", "32767", "-2147483648", "9223372036854775807", "012", "short", strings.Repeat("ab", 30), strings.Repeat("long ", 900), noise(70), "bin\x00\r\n\xff"} {
		add("SET", "string"+strconv.Itoa(i), s)
	}
	add("SETRANGE", "bytes", "300", "x")
	add("PFADD", "hll", "a", "b", "c")
	add(many(10, numbered("element"), "RPUSH", "list-small", "1", "-70000")...)
	add(many(1500, numbered("some longer element of a list "), "RPUSH", "list-nodes")...)
	add("RPUSH", "list-plain", "a", strings.Repeat("plain", 3000), "b", noise(9000))
	add("SADD", "set-int16", "1", "2", "-300")
	add("SADD", "set-int32", "1", "2", "70000")
	add("SADD", "set-int64", "1", "2", "-7000000000")
	add("SADD", "set-small", "a", "b", "12", "c")
	add(many(700, numbered(""), "SADD", "set-numbers")...)
	add(many(300, numbered("member"), "SADD", "set-big")...)
	add("SADD", "set-long", "a", strings.Repeat("x", 100))
	add("HSET", "hash-small", "a", "1", "b", "two", "300", "-5000000000")
	add(many(600, numberedPairs("field", "value"), "HSET", "hash-big")...)
	add("HSET", "hash-long", "a", strings.Repeat("x", 100))
	add("ZADD", "zset-small", "1", "a", "-2.5", "b", "inf", "c", "-inf", "12", "1000000", "d")
	add(many(200, func(i int) []string { return []string{strconv.Itoa(i / 2), "member" + strconv.Itoa(i)} }, "ZADD", "zset-big")...)
	add("ZADD", "zset-long", "0.5", strings.Repeat("x", 100))
	for i := range 250 {
		add("XADD", "stream", fmt.Sprintf("%d-%d", 1000+i/3, i%3+1), "temperature", strconv.Itoa(i), "place", "roof")
	}
	add("XADD", "stream", "2000-7", "other", "fields")
	add("XDEL", "stream", "1000-1", "1010-2")
	add("XGROUP", "CREATE", "stream", "g1", "0")
	add("XGROUP", "CREATE", "stream", "g2", "1001-1")
	add("XGROUP", "CREATECONSUMER", "stream", "g2", "idle")
	add("XREADGROUP", "GROUP", "g1", "alice", "COUNT", "20", "STREAMS", "stream", ">")
	add("XREADGROUP", "GROUP", "g1", "bob", "COUNT", "5", "STREAMS", "stream", ">")
	add("XACK", "stream", "g1", "1000-3", "1001-1")
	add("XADD", "stream-empty", "5-5", "a", "b")
	add("XDEL", "stream-empty", "5-5")
	if server == "redis8" {
		add("HSET", "hash-ttl", "a", "1", "b", "2", "c", "3")
		add("HPEXPIREAT", "hash-ttl", "4102444800000", "FIELDS", "1", "b")
		add("HPEXPIREAT", "hash-ttl", "4102444700000", "FIELDS", "1", "c")
		add(many(600, numberedPairs("field", "value"), "HSET", "hash-ttl-big")...)
		add(many(50, numbered("field"), "HPEXPIREAT", "hash-ttl-big", "4102444800123", "FIELDS", "50")...)
		add("HPEXPIREAT", "hash-ttl-big", "4102444600000", "FIELDS", "1", "field599")
		add("HSET", "hash-ttl-gone", "a", "1", "b", "2")
		add("HPEXPIREAT", "hash-ttl-gone", "4102444800000", "FIELDS", "1", "b")
		add("HPERSIST", "hash-ttl-gone", "FIELDS", "1", "b")
	}
	add("PEXPIREAT", "string7", "4102444800000")
	add("PEXPIREAT", "list-nodes", "4102444800001")
	add("SELECT", "3")
	add("SET", "other", "database")
	add("PEXPIREAT", "other", "32503680000000")
	add("SELECT", "15")
	add("RPUSH", "last", "database")
	add("SELECT", "0")
	add("FUNCTION", "LOAD", "#!lua name=mylib\nredis.register_function('f', function(keys, args) return 1 end)")
	return out
}

// recorded are the files, by the name of the oracle and the options that it has.
var recorded = []struct {
	name, oracle string
	args         []string
}{
	{"redis7", "redis", nil},
	{"redis7-lru", "redis", []string{"--maxmemory-policy", "allkeys-lru", "--maxmemory", "1gb"}},
	{"redis8", "redis8", nil},
	{"redis8-lfu-plain", "redis8", []string{"--maxmemory-policy", "allkeys-lfu", "--maxmemory", "1gb", "--rdbcompression", "no", "--rdbchecksum", "no"}},
	{"valkey", "valkey", nil},
	{"redis8-cluster", "redis8", []string{"--cluster-enabled", "yes"}},
	{"valkey-cluster", "valkey", []string{"--cluster-enabled", "yes"}},
	{"valkey-lfu", "valkey", []string{"--maxmemory-policy", "volatile-lfu", "--maxmemory", "1gb"}},
}

// debugArgs let a server tell the digest of its data.
var debugArgs = []string{"--enable-debug-command", "yes"}

// serveAllSlots makes a node a whole cluster.
func serveAllSlots(s *testserver.Server) error {
	return testserver.Form(testserver.Shards(1), s)
}

// The texts beside the files say what real servers still do; with -update files
// and texts are recorded.
func TestGoldenFilesAgainstOracles(t *testing.T) {
	for _, f := range recorded {
		t.Run(f.name, func(t *testing.T) {
			bin, err := testserver.Oracle(f.oracle)
			require.NoError(t, err)
			s := testserver.Start(t, bin, testserver.Options{Args: append(slices.Clone(debugArgs), f.args...)})
			conn, err := testserver.Dial(s.Addr)
			require.NoError(t, err)
			defer conn.Close()
			do := func(args ...string) testserver.Value {
				v, err := conn.Do(args...)
				require.NoError(t, err)
				require.False(t, v.IsError(), "%q: %s", args, v.Str)
				return v
			}
			databases := []string{"0", "3", "15"}
			if slices.Contains(f.args, "--cluster-enabled") {
				databases = databases[:1]
				require.NoError(t, serveAllSlots(s))
			}
			for _, c := range fileCommands(f.oracle) {
				if c[0] == "SELECT" && len(databases) == 1 {
					break
				}
				do(c...)
			}
			text := do("DEBUG", "DIGEST").Str + "\n"
			for _, db := range databases {
				do("SELECT", db)
				names := []string{}
				for _, k := range do("KEYS", "*").Elems {
					names = append(names, k.Str)
				}
				slices.Sort(names)
				for _, name := range names {
					text += fmt.Sprintf("%s %s %s %s %s %s\n", db, name, do("TYPE", name).Str, do("OBJECT", "ENCODING", name).Str, do("DEBUG", "DIGEST-VALUE", name).Elems[0].Str, do("PEXPIRETIME", name).Str)
				}
			}
			do("SAVE")
			file, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
			require.NoError(t, err)
			if *commandtest.Update {
				require.NoError(t, os.MkdirAll(goldenFiles, 0o755))
				require.NoError(t, os.WriteFile(goldenFiles+f.name+".rdb", file, 0o644))
				require.NoError(t, os.WriteFile(goldenFiles+f.name+".txt", []byte(text), 0o644))
			}
			want, err := os.ReadFile(goldenFiles + f.name + ".txt")
			require.NoError(t, err)
			require.Equal(t, string(want), text)
		})
	}
}

// Real servers load our files as what we had.
func TestOurFilesInOracles(t *testing.T) {
	for _, test := range []struct {
		oracle, commands string
		o                rdb.FileOptions
	}{
		{"redis", "redis", rdb.FileOptions{Version: 10, Compress: true, Checksum: true}},
		{"redis", "redis", rdb.FileOptions{Version: 10}},
		{"valkey", "valkey", rdb.FileOptions{Version: 10, Compress: true, Checksum: true}},
		{"valkey", "valkey", rdb.FileOptions{Compress: true, Checksum: true}},
		{"redis8", "redis", rdb.FileOptions{Compress: true, Checksum: true}},
		{"redis8", "redis8", rdb.FileOptions{FieldTTLs: true, Compress: true, Checksum: true}},
		{"redis8", "redis8", rdb.FileOptions{FieldTTLs: true}},
	} {
		t.Run(fmt.Sprintf("%s/%+v", test.oracle, test.o), func(t *testing.T) {
			n := commandtest.NewNode(t)
			for _, c := range fileCommands(test.commands) {
				if c[0] == "SELECT" {
					n.Ctx.C.DB, _ = strconv.Atoi(c[1])
				} else if c[0] != "FUNCTION" {
					v := n.Do(c...)
					require.False(t, v.IsError(), "%q: %s", c, v.Str)
				}
			}
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), writeFile(n, test.o), 0o644))
			bin, err := testserver.Oracle(test.oracle)
			require.NoError(t, err)
			s := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: append(slices.Clone(debugArgs), "--sanitize-dump-payload", "yes")})
			digest, err := s.Do("DEBUG", "DIGEST")
			require.NoError(t, err)
			require.Equal(t, n.Do("DEBUG", "DIGEST").Str, digest.Str)
		})
	}
}

// A file with the forms of old is the same data here and there.
func TestOldFormsInOracles(t *testing.T) {
	file := []byte("REDIS0009\xfe\x00")
	for i, p := range readPayloads(t) {
		if strings.HasPrefix(p.name, "hand/") && p.payload[0] < 22 { // Valkey does not know the others
			file = append(file, p.payload[0], 2, byte('a'+i/26), byte('a'+i%26))
			file = append(file, p.payload[1:len(p.payload)-10]...)
		}
	}
	file = append(file, 0xff)
	file = binary.LittleEndian.AppendUint64(file, crc64.Update(0, file))
	n := commandtest.NewNode(t)
	n.LoadFile(bytes.NewReader(file))
	for _, name := range []string{"redis8", "valkey"} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), file, 0o644))
		bin, err := testserver.Oracle(name)
		require.NoError(t, err)
		s := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: debugArgs})
		digest, err := s.Do("DEBUG", "DIGEST")
		require.NoError(t, err)
		require.Equal(t, n.Do("DEBUG", "DIGEST").Str, digest.Str)
	}
}

// Random data are the same after their file came to us and ours to them.
func TestRandomFilesAgainstOracles(t *testing.T) {
	for _, oracle := range []string{"redis", "redis8", "valkey"} {
		t.Run(oracle, func(t *testing.T) {
			bin, err := testserver.Oracle(oracle)
			require.NoError(t, err)
			s := testserver.Start(t, bin, testserver.Options{Args: debugArgs})
			conn, err := testserver.Dial(s.Addr)
			require.NoError(t, err)
			defer conn.Close()
			r := rand.New(rand.NewPCG(7, 8))
			for _, kind := range slices.Sorted(maps.Keys(makers)) {
				if kind == "hash with times" && oracle != "redis8" || kind == "zset" && oracle == "redis" { // 7.0 has another digest of scores
					continue
				}
				for i := range testrun.Count(20, 60) {
					for _, c := range makers[kind](r) {
						for j := range c {
							if c[j] == "k" {
								c[j] = kind + strconv.Itoa(i)
							}
						}
						v, err := conn.Do(c...)
						require.NoError(t, err)
						require.False(t, v.IsError(), "%q: %s", c, v.Str)
					}
				}
			}
			_, err = s.Do("SAVE")
			require.NoError(t, err)
			digest, err := s.Do("DEBUG", "DIGEST")
			require.NoError(t, err)
			file, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
			require.NoError(t, err)
			n := commandtest.NewNode(t)
			n.LoadFile(bytes.NewReader(file))
			require.Equal(t, digest.Str, n.Do("DEBUG", "DIGEST").Str)

			o := rdb.FileOptions{FieldTTLs: oracle == "redis8", Compress: true, Checksum: true}
			if oracle == "redis" {
				o.Version = 10
			}
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), writeFile(n, o), 0o644))
			back := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: append(slices.Clone(debugArgs), "--sanitize-dump-payload", "yes")})
			again, err := back.Do("DEBUG", "DIGEST")
			require.NoError(t, err)
			require.Equal(t, digest.Str, again.Str)
		})
	}
}
