//go:build integration

package replay

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/testing/testserver"
	"clusternode/internal/vfs"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/slots"
)

// stream encodes commands that semicolons separate.
func stream(commands string) (b []byte) {
	for command := range strings.SplitSeq(commands, ";") {
		b = testserver.AppendCommand(b, strings.Fields(command)...)
	}
	return b
}

// replayed applies a stream to the strings of base, and returns the DUMP payloads by "database key".
func replayed(t *testing.T, l Loader, job backup.ReplayJob, base map[string]string, commands []byte) (map[string]string, error) {
	var file bytes.Buffer
	w := rdb.NewFileWriter(&file, rdb.FileOptions{})
	require.NoError(t, w.Header(nil))
	for key, value := range base {
		require.NoError(t, w.Key(rdb.Entry{Key: []byte(key), Value: rdb.Value{Type: object.TypeString, Bytes: []byte(value)}, Idle: 100, Freq: -1}))
	}
	require.NoError(t, w.Close())
	var left atomic.Int64
	if job.Base == nil {
		job.Base = &file
	}
	job.Stream = iotest.HalfReader(bytes.NewReader(commands))
	dir, err := scratch.New()
	require.NoError(t, err)
	defer dir.Close()
	job.Slots, job.Dir = slots.Full(), dir
	job.Progress = func(done, found int64) { left.Add(found - done) }
	files, err := l.Replay(t.Context(), job)
	if err != nil {
		return nil, err
	}
	require.Zero(t, left.Load(), "the progress")
	keys := map[string]string{}
	for _, name := range files {
		content, err := vfs.ReadFile(dir, name, 1<<30)
		require.NoError(t, err)
		in := rdb.NewFileReader(bytes.NewReader(content))
		for it, err := in.Next(); err != io.EOF; it, err = in.Next() {
			require.NoError(t, err)
			if key := fmt.Sprintf("%d %s", it.DB, it.Name); it.Kind == rdb.ItemKey {
				payload, err := in.Payload(nil, 1<<30)
				require.NoError(t, err)
				require.NotContains(t, keys, key)
				keys[key] = string(payload)
			}
		}
	}
	return keys, nil
}

func TestOnlyDataCommandsAreReplayed(t *testing.T) {
	for want, streams := range map[string][]string{
		"not a data command": {
			"CONFIG SET hz 20", "DEBUG SLEEP 0", "REPLICAOF NO ONE", "MIGRATE 127.0.0.1 0 missing 0 1", "SAVE", "BGREWRITEAOF", "SHUTDOWN",
			"EVAL return 1 a", "FCALL f 1 a", "ACL SAVE", "CLUSTER RESET", "FUNCTION KILL", "MULTI; SAVE; EXEC", "EVAL_RO return 1 a",
		},
		"unknown":      {"NOSUCH a"},
		"out of range": {"SELECT -1", "SELECT 32768", "SWAPDB 0 x"},
		"malformed":    {"SELECT", "MSET a 1 b", "ZUNIONSTORE a 9 b"},
		"ends inside":  {"MULTI; SET a 1"},
	} {
		for _, commands := range streams {
			_, err := replayed(t, Loader{}, backup.ReplayJob{}, nil, stream(commands))
			require.ErrorContains(t, err, want, commands)
		}
	}
	for _, raw := range []string{"SET a 1\r\n", "*1\r\n$99999999999\r\nx", "*1\r\n:1\r\n"} {
		_, err := replayed(t, Loader{}, backup.ReplayJob{}, nil, []byte(raw))
		require.Error(t, err, raw)
	}
}

func TestCommandsAcrossSlots(t *testing.T) {
	base := map[string]string{"a": "x", "w1": "9", "w2": "3", "idle": "kept"}
	for commands, result := range map[string]string{
		"RENAME a b; SWAPDB 0 1; MSET c 1 d 2; DEL d a; SWAPDB 1 2": "SET c 1; SELECT 2; MSET b x w1 9 w2 3 idle kept",
		"COPY a b DB 1; MOVE w1 1; FLUSHDB; SWAPDB 0 1":             "MSET b x w1 9",
		"RPUSH l 1 2; SORT l BY w* GET w* STORE a; DEL l":           "RPUSH a 3 9; MSET w1 9 w2 3 idle kept",
		"INCR w1; FLUSHALL; SADD s 1; SADD t 2; SUNIONSTORE a s t":  "SADD s 1; SADD t 2; SADD a 1 2",
	} {
		job := backup.ReplayJob{Standalone: true}
		got, err := replayed(t, Loader{BatchMemory: 1}, job, base, stream(commands))
		require.NoError(t, err)
		want, err := replayed(t, Loader{}, job, nil, stream(result))
		require.NoError(t, err)
		require.Equal(t, want, got, commands)
	}
}

func TestDialectMarkIsKept(t *testing.T) {
	_, err := replayed(t, Loader{}, backup.ReplayJob{}, nil, stream(`JSON.SET a $ {"b":1}; jSOn.NUMINCRBY a $..b 1`))
	require.ErrorContains(t, err, "Valkey's result")
}

func TestMemoryBound(t *testing.T) {
	job := backup.ReplayJob{Standalone: true, Memory: 6 << 20}
	const large = "SETRANGE a 2500000 x; SETRANGE b 2500000 x; SETRANGE c 2500000 x"
	keys, err := replayed(t, Loader{}, job, nil, stream(large))
	require.NoError(t, err)
	require.Len(t, keys, 3)
	_, err = replayed(t, Loader{}, job, nil, stream(large+"; BITOP OR a b c"))
	require.ErrorIs(t, err, backup.ErrMemory)

	value := strings.Repeat("v", 2<<20)
	keys, err = replayed(t, Loader{}, job, map[string]string{"a": value}, nil)
	require.NoError(t, err)
	require.True(t, strings.Contains(keys["0 a"], value), "an unused key needs no memory")
	_, err = replayed(t, Loader{}, job, map[string]string{"a": value}, stream("APPEND a v"))
	require.ErrorIs(t, err, backup.ErrMemory)
	_, err = replayed(t, Loader{}, job, nil, stream("SET a "+value))
	require.ErrorIs(t, err, backup.ErrMemory)
}

func TestTenantsInAStream(t *testing.T) {
	pinned := slots.PinnedTenant(77, 3)
	numbers := strings.NewReplacer("P0", fmt.Sprint(pinned), "P1", fmt.Sprint(pinned+1), "S0", fmt.Sprint(slots.ShardedTenant(5)))
	commands := stream(numbers.Replace("SET b 1; SELECT P0; MSET a 1 b 2 c 3; RENAME a d; MOVE d P1; COPY b e DB P1; SELECT S0; SET a 4; FLUSHALL; SELECT P0; FLUSHDB; SELECT 0; SET c 5"))
	for result, only := range map[string]*slots.Tenant{
		"SET c 5; SELECT S0; SET a 4; SELECT P1; MSET d 1 e 2": nil,
		"SELECT P1; MSET d 1 e 2":                              &pinned,
		"SET c 5":                                              new(slots.Tenant),
	} {
		got, err := replayed(t, Loader{}, backup.ReplayJob{Tenant: only}, map[string]string{"a": "x"}, commands)
		require.NoError(t, err)
		want, err := replayed(t, Loader{}, backup.ReplayJob{}, nil, stream(numbers.Replace(result)))
		require.NoError(t, err)
		require.NotEmpty(t, want)
		require.Equal(t, want, got, result)
	}
}
