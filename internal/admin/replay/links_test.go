//go:build integration

package replay

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/testing/testserver"
)

func TestDestinationsAreReplayedWithTheirSource(t *testing.T) {
	const before = "TS.CREATE a; TS.CREATE sums; TS.CREATERULE a sums AGGREGATION sum 10; TS.ADD a 1 1"
	bin, err := testserver.Ours()
	require.NoError(t, err)
	s := testserver.Start(t, bin, testserver.Options{})
	for command := range strings.SplitSeq(before+"; SAVE", ";") {
		reply, err := s.Do(strings.Fields(command)...)
		require.NoError(t, err)
		require.False(t, reply.IsError(), reply.Str)
	}
	base, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
	require.NoError(t, err)
	job := backup.ReplayJob{Standalone: true}
	payloads, err := replayed(t, Loader{}, job, nil, stream(before))
	require.NoError(t, err)
	var restores []byte
	for key, payload := range payloads {
		restores = testserver.AppendCommand(restores, "RESTORE", strings.TrimPrefix(key, "0 "), "0", payload)
	}

	// Files differ in what they compress.
	normalized := func(payloads map[string]string) map[string]string {
		for key, payload := range payloads {
			reply, err := s.Do("EVAL", "redis.call('RESTORE', 'k', 0, ARGV[1], 'REPLACE') return redis.call('DUMP', 'k')", "0", payload)
			require.NoError(t, err)
			require.False(t, reply.IsError(), reply.Str)
			payloads[key] = reply.Str
		}
		return payloads
	}
	for _, after := range []string{"TS.ADD a 11 2", "TS.CREATE other; TS.MADD a 2 2 other 1 1 a 11 3", "RENAME sums totals"} {
		want, err := replayed(t, Loader{}, job, nil, stream(before+";"+after))
		require.NoError(t, err)
		got, err := replayed(t, Loader{BatchMemory: 1}, backup.ReplayJob{Standalone: true, Base: bytes.NewReader(base)}, nil, stream(after))
		require.NoError(t, err)
		require.Equal(t, normalized(want), normalized(got), "%s after a base", after)
		got, err = replayed(t, Loader{BatchMemory: 1}, job, nil, append(restores, stream(after)...))
		require.NoError(t, err)
		require.Equal(t, normalized(want), normalized(got), "%s after RESTORE", after)
	}
}
