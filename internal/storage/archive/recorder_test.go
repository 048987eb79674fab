package archive

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/spool"
	"clusternode/internal/storage/archive/store"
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
		r := &recorder{mu: new(sync.Mutex), stream: replication.NewStream(), queue: q, committed: committed.Load, uploaded: func(n format.Name) { uploaded.Store(n.To) }}
		r.cursor, _ = r.stream.CursorAt(0)
		r.seal = (&Service{cfg: config.New()}).encrypt
		r.start(nil, machine.Start{})
		add := func(e machine.Event) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.add(event{Event: e})
		}
		layout := testLayout()
		for range 3 {
			add(machine.Event{Mark: format.Mark{Offset: r.stream.Offset()}, Layout: layout})
			r.stream.Append(-1, -1, make([]byte, 100))
		}
		after := func(offset int64) int64 {
			committed.Store(offset)
			time.Sleep(time.Second)
			return uploaded.Load()
		}
		require.EqualValues(t, 0, after(99))
		require.EqualValues(t, 100, after(150))
		add(machine.Event{Mark: format.Mark{Offset: 150}, Last: true}) // a demotion
		require.EqualValues(t, 150, after(300))
		require.NoError(t, r.failure())
	})
}
