package archive

import (
	"bytes"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/archive/format"
	"clusternode/internal/archive/spool"
	"clusternode/internal/archive/store"
	"clusternode/replication"
)

func testLayout() *format.Layout {
	return &format.Layout{Branch: format.Branch{Folder: format.Folder{Lineage: randomID(), Shard: randomID(), Branch: randomID()}}}
}

func TestOnlyCommittedWritesAreUploaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := store.Open(store.Location{URL: "file://" + t.TempDir()})
		require.NoError(t, err)
		q := spool.Open(spool.Options{Store: s, Dir: t.TempDir(), Limit: func() int64 { return 1 << 20 }, Counters: new(spool.Counters)})
		defer q.Close(false)
		var committed, uploaded atomic.Int64
		r := &recorder{stream: replication.NewStream(), queue: q, committed: committed.Load, uploaded: func(n format.Name) { uploaded.Store(n.To) }}
		r.cursor, _ = r.stream.CursorAt(0)
		r.seal = (&Service{cfg: config.New()}).seal
		r.start(nil)
		layout := testLayout()
		for range 3 {
			r.add(func() event { return event{Mark: format.Mark{Offset: r.stream.Offset()}, layout: layout} })
			r.stream.Append(-1, -1, make([]byte, 100))
		}
		after := func(offset int64) int64 {
			committed.Store(offset)
			time.Sleep(time.Second)
			return uploaded.Load()
		}
		require.EqualValues(t, 0, after(99))
		require.EqualValues(t, 100, after(150))
		r.finish(func() event { return event{Mark: format.Mark{Offset: 150}} }) // a demotion
		require.EqualValues(t, 150, after(300))
		require.NoError(t, r.failure())
	})
}

func FuzzMessage(f *testing.F) {
	argument := func(m message) []byte { return bytes.Split(m.command(), []byte("\r\n"))[4] }
	f.Add(argument(message{Time: 1, Cut: &cut{Layout: *testLayout()}}))
	f.Add(argument(message{Time: 1, End: true}))
	f.Fuzz(func(t *testing.T, text []byte) {
		if m, ok := parseMessage(text); ok {
			again, _ := parseMessage(argument(m))
			require.Equal(t, m, again)
		}
	})
}
