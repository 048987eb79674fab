package keyspace

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func requireSnapshotOf(t *testing.T, ks *Keyspace, s *Snapshot, keys int, value []byte) {
	seen := 0
	require.NoError(t, s.Each(func(r *Record) error {
		seen++
		require.True(t, bytes.Equal(value, r.Value), "%s", r.Key)
		return nil
	}))
	require.Equal(t, keys, seen)
	s.Close()
	<-s.Done()
	ks.requireEmpty(t)
}

// What cannot be spilled stays in memory, for short values, large blocks and big strings.
func TestSnapshotWithoutDisk(t *testing.T) {
	smallBigs(t)
	for name, change := range largeChanges {
		for _, size := range []int{500, 100_000} {
			if size == 500 && name != "removed" {
				continue
			}
			t.Run(fmt.Sprint(name, " ", size), func(t *testing.T) {
				ks, value, keys := newTest(t, Options{Databases: 2}), bytes.Repeat([]byte("value"), size/5), 1
				if size == 500 {
					keys = 3000
				}
				for i := range keys {
					ks.putBytes(t, 0, fmt.Sprint("key", i), value)
				}
				s := ks.mustSnapshot(t, SnapshotOptions{Dir: filepath.Join(t.TempDir(), "missing"), QueueBytes: 1})
				for i := range keys {
					change(t, ks, fmt.Sprint("key", i))
				}
				if s.Progress().Queued > 0 {
					poll.Until(t, func() bool { return s.queue.extra.Load() > 0 })
				}
				requireSnapshotOf(t, ks, s, keys, value)
			})
		}
	}
}

// The disk fills up in the middle of a big string.
func TestBigWriterFallsBackToMemory(t *testing.T) {
	q := &preimages{hard: minHard, limit: minQueue}
	q.file.dir = t.TempDir()
	path := filepath.Join(q.file.dir, "spill")
	var err error
	q.file.f, err = os.Create(path)
	require.NoError(t, err)
	q.file.reserve(3)
	w := bigWriter{q: q, seg: q.file.reserve(11)}
	w.write([]byte("first "))
	require.NoError(t, q.file.f.Close())
	q.file.f, err = os.Open(path) // refuses writes
	require.NoError(t, err)
	defer q.file.close()
	w.write([]byte("the"))
	w.write([]byte("n."))
	require.NoError(t, w.err)
	w.finish()
	require.Equal(t, []chunk{chunk("first then.")}, q.full)
	require.Empty(t, q.file.segments)
}

// Damage in the file must not get a valid checksum in an RDB.
func TestDamagedSpillFileIsDetected(t *testing.T) {
	q := new(preimages)
	q.file.dir = t.TempDir()
	defer q.file.close()
	require.NoError(t, q.append(6, []byte("rec"), []byte("ord")))
	_, err := q.file.f.WriteAt([]byte("R"), 0)
	require.NoError(t, err)
	_, err = q.next(new([]byte))
	require.ErrorContains(t, err, "checksum mismatch")
}
