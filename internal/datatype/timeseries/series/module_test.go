//go:build oracle

package series_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

var encodings = []string{"compressed", "uncompressed"}

type node struct {
	t      testing.TB
	dir    string
	server *testserver.Server
	conn   *testserver.Conn
}

func start(t testing.TB, bin testserver.Binary, args ...string) *node {
	n := &node{t: t, dir: t.TempDir()}
	n.server = testserver.Start(t, bin, testserver.Options{Dir: n.dir, Args: append(args, "--enable-debug-command", "yes")})
	var err error
	n.conn, err = n.server.Dial()
	require.NoError(t, err)
	t.Cleanup(func() { _ = n.conn.Close() })
	return n
}

func startOurs(t testing.TB) *node {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return start(t, bin)
}

// startModule starts Redis 8.8 with redistimeseries.so from the directory ORACLE_MODULES.
func startModule(t testing.TB) *node {
	dir := os.Getenv("ORACLE_MODULES")
	if dir == "" {
		t.Skip("ORACLE_MODULES is not set")
	}
	bin, err := testserver.Oracle("redis88")
	require.NoError(t, err)
	return start(t, bin, "--loadmodule", filepath.Join(dir, "redistimeseries.so"))
}

func (n *node) do(args ...string) testserver.Value {
	v, err := n.conn.Do(args...)
	require.NoError(n.t, err)
	require.False(n.t, v.IsError(), "%.40q: %s", args, v.Str)
	return v
}

func (n *node) dof(format string, args ...any) testserver.Value {
	return n.do(strings.Fields(fmt.Sprintf(format, args...))...)
}

func (n *node) saveAs(path string) {
	n.do("SAVE")
	file, err := os.ReadFile(filepath.Join(n.dir, "dump.rdb"))
	require.NoError(n.t, err)
	require.NoError(n.t, os.WriteFile(path, file, 0o644))
}

// createRules creates the key "source" with a rule of each aggregator, and returns all keys.
func (n *node) createRules() []string {
	keys := []string{"source"}
	n.dof("TS.CREATE source CHUNK_SIZE 64 IGNORE 2 0.5 LABELS kind raw unit volt")
	for kind := aggregator.Min; kind.Valid(); kind++ {
		n.dof("TS.CREATE %s CHUNK_SIZE 48", kind)
		n.dof("TS.CREATERULE source %s AGGREGATION %[1]s 100 7", kind)
		keys = append(keys, kind.String())
	}
	return keys
}

func TestRecordFile(t *testing.T) {
	if _, err := os.Stat(recordedFile); err == nil {
		t.Skip("delete " + recordedFile + " to record it again")
	}
	n := startModule(t)
	n.dof("CONFIG SET rdbcompression no")
	n.createRules()
	n.dof("TS.CREATE plain CHUNK_SIZE 48 ENCODING UNCOMPRESSED DUPLICATE_POLICY SUM RETENTION 500")
	for i := range 42 {
		n.dof("TS.ADD source %d %v", 1000+i*9, float64(i*i%17)/10)
		n.dof("TS.ADD plain %d %[1]d", i)
		n.dof("TS.ADD gaps %d %d CHUNK_SIZE 512", 1<<i, i/2)
	}
	n.saveAs(recordedFile)
}

func TestModuleLoadsEncodingVersions(t *testing.T) {
	n := startModule(t)
	n.dof("DEBUG SET-SKIP-CHECKSUM-VALIDATION 1")
	for version, payload := range payloadByVersion {
		n.do("RESTORE", fmt.Sprint(version), "0", string(payload))
		require.Len(t, n.dof("TS.RANGE %d - +", version).Elems, 3)
	}
}

// A data set that moves back and forth between the servers must stay equal to one that never leaves Redis.
func TestDataMovesBothWays(t *testing.T) {
	reference, here, there := startModule(t), startOurs(t), startModule(t)
	both := func(format string, args ...any) {
		require.Equal(t, reference.dof(format, args...), here.dof(format, args...))
	}
	reference.createRules()
	keys := append(here.createRules(), encodings...)
	for _, key := range encodings {
		both("TS.CREATE %s ENCODING %[1]s CHUNK_SIZE 128 RETENTION 3000 DUPLICATE_POLICY LAST", key)
	}
	r, sp, now := rand.New(rand.NewPCG(1, 1)), newSpace(t), 1000
	for round := range testrun.Count(24, 400) {
		for range 50 {
			now += 1 + r.IntN(30)
			value, late, deletes := float64(r.IntN(50))/10, now-r.IntN(1<<r.IntN(10)), r.IntN(10) == 0
			both("TS.ADD source %d %v", now, value)
			for _, key := range encodings {
				both("TS.MADD %s %d %v %[1]s %[4]d 1%[3]v", key, now, value, late)
				if deletes {
					both("TS.DEL %s %d %d", key, late, late+now%100)
				}
			}
		}
		for _, key := range keys {
			want, err := load(sp, []byte(reference.do("DUMP", key).Str))
			require.NoError(t, err)
			got, err := load(sp, []byte(here.do("DUMP", key).Str))
			require.NoError(t, err)
			require.Equal(t, slices.Collect(want.edit().Chunks()), slices.Collect(got.edit().Chunks()), "round %d, key %s", round, key)
			require.Equal(t, want.digest(), got.digest(), "round %d, key %s", round, key)
			want.free()
			got.free()
		}
		both("TS.QUERYINDEX kind=raw")

		if round%4 == 0 { // only the payloads of this server have rules
			there.do("FLUSHALL")
			for _, i := range r.Perm(len(keys)) {
				there.do("RESTORE", keys[i], "0", here.do("DUMP", keys[i]).Str)
			}
		} else {
			here.saveAs(filepath.Join(there.dir, "dump.rdb"))
			there.do("DEBUG", "RELOAD", "NOSAVE")
		}
		here, there = there, here
	}
}

// After each change, the chunks must have the module's boundaries and bits.
func TestChunksMatchModule(t *testing.T) {
	n, sp := startModule(t), newSpace(t)
	dump := func() *host {
		h, err := load(sp, []byte(n.do("DUMP", "k").Str))
		require.NoError(t, err)
		return h
	}
	for seed := range testrun.Count(6, 240) {
		r := rand.New(rand.NewPCG(uint64(seed), 2))
		n.do("DEL", "k")
		n.dof("TS.CREATE k DUPLICATE_POLICY LAST CHUNK_SIZE %d ENCODING %s RETENTION %d", 48+8*r.IntN(20), encodings[seed%2], seed%3*2000)
		h := dump()
		for range 400 {
			e := h.edit()
			last, _ := e.Last()
			at := max(last.Time+r.Int64N(200)-r.Int64N(1<<r.IntN(12)), e.Horizon())
			change := fmt.Sprint("seed ", seed, ", from ", slices.Collect(e.Chunks()), " at ", at)
			if r.IntN(20) == 0 {
				to := at + r.Int64N(1<<r.IntN(12))
				change += fmt.Sprint(" to ", to)
				n.dof("TS.DEL k %d %d", at, to)
				_, err := e.Delete(at, to)
				require.NoError(t, err)
			} else {
				value := float64(r.IntN(1<<r.IntN(20))) / float64(1+r.IntN(3))
				n.dof("TS.ADD k %d %v", at, value)
				require.NoError(t, e.Put(at, value))
			}
			want := dump()
			require.Equal(t, slices.Collect(want.edit().Chunks()), slices.Collect(e.Chunks()), change)
			require.Equal(t, want.payload(), h.payload(), change)
			want.free()
		}
		h.free()
	}
}
