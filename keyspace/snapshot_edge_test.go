package keyspace

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/object"
	"clusternode/slots"
)

// writer runs f with the slot of a key locked, as a client would.
func (ks *Keyspace) writer(db int, key string, f func(p *Part, hash uint64, k []byte)) {
	x := ks.NewExecutor("writer")
	x.Enter()
	s := slots.Of([]byte(key))
	x.LockSlot(s)
	f(ks.Part(db, s), hashString(key), []byte(key))
	ks.Unlock(s)
	x.Leave()
	x.Close()
}

func (ks *Keyspace) putBytes(t *testing.T, db int, key string, value []byte) {
	ks.writer(db, key, func(p *Part, hash uint64, k []byte) {
		_, err := p.Put(hash, k, TypeString, EncRaw, value, 0, false, 0)
		require.NoError(t, err)
	})
}

// mustSnapshot takes a snapshot under the gate.
func (ks *Keyspace) mustSnapshot(t *testing.T, o SnapshotOptions) (s *Snapshot) {
	ks.Gate(func() {
		var err error
		s, err = ks.Snapshot(o)
		require.NoError(t, err)
	})
	return s
}

// requireEmpty checks that nothing is left once all keys are gone.
func (ks *Keyspace) requireEmpty(t *testing.T) {
	t.Helper()
	ks.requireParity(t)
	ks.Gate(func() { ks.FlushAll(false) })
	ks.Collect()
	m := ks.Memory()
	require.Zero(t, m.Keys+m.EntryBytes+m.TableBytes+m.HeldBytes)
	require.Zero(t, ks.PendingFree())
}

// largeChanges are what can happen to a long string.
var largeChanges = map[string]func(t *testing.T, ks *Keyspace, key string){
	"nothing": func(*testing.T, *Keyspace, string) {},
	"touched": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) { p.Find(hash, k).TouchLRU(77) })
	},
	"overwritten": func(t *testing.T, ks *Keyspace, key string) {
		ks.putBytes(t, 0, key, bytes.Repeat([]byte{'x'}, 100_000))
	},
	"overwritten by a short one": func(t *testing.T, ks *Keyspace, key string) { ks.putBytes(t, 0, key, []byte("x")) },
	"removed": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) { p.Remove(hash, k) })
	},
	"changed in place, twice": func(t *testing.T, ks *Keyspace, key string) {
		for range 2 {
			ks.writer(0, key, func(p *Part, hash uint64, k []byte) { p.Own(hash, k, p.Find(hash, k)).Value()[99]++ })
		}
	},
	"changed in place, then removed": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			p.Own(hash, k, p.Find(hash, k)).Value()[99]++
			p.Remove(hash, k)
		})
	},
	"changed in part": func(t *testing.T, ks *Keyspace, key string) {
		for i := range 5 {
			ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
				at := i * 12_345
				e := p.OwnRange(hash, k, p.Find(hash, k), at, 10)
				copy(e.Value()[at:], "xxxxxxxxxx")
			})
		}
	},
	"changed in part, then removed": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			p.OwnRange(hash, k, p.Find(hash, k), 50_000, 1).Value()[50_000]++
			p.Remove(hash, k)
		})
	},
	"changed in part and as a whole": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			p.OwnRange(hash, k, p.Find(hash, k), 50_000, 1).Value()[50_000]++
			clear(p.Own(hash, k, p.Find(hash, k)).Value())
		})
	},
	"changed in part, then cleared": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			p.OwnRange(hash, k, p.Find(hash, k), 50_000, 1).Value()[50_000]++
			p.Clear()
		})
	},
	"changed in part, then flushed": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			p.OwnRange(hash, k, p.Find(hash, k), 50_000, 1).Value()[50_000]++
		})
		ks.Gate(func() { ks.FlushAll(true) })
	},
	"appended to": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			e, err := p.Grow(hash, k, TypeString, EncRaw, 0, 100_001)
			require.NoError(t, err)
			e.Value()[100_000] = 'x'
			p.OwnRange(hash, k, e, 0, 1).Value()[0] = 'x'
		})
	},
	"given a time to live": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			_, err := p.SetExpire(hash, k, 1<<50)
			require.NoError(t, err)
			_, err = p.SetExpire(hash, k, 1<<51)
			require.NoError(t, err)
			p.Persist(hash, k)
		})
	},
	"moved": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			require.NoError(t, p.Move(hash, k, p, hashString("to"), []byte("to")))
		})
	},
	"cleared": func(t *testing.T, ks *Keyspace, key string) {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) { p.Clear() })
	},
	"flushed": func(t *testing.T, ks *Keyspace, key string) { ks.Gate(func() { ks.FlushAll(true) }) },
	"replaced": func(t *testing.T, ks *Keyspace, key string) {
		ks.Gate(func() { ks.SwapDB(0, 1); ks.Install(ks.Stage()) })
	},
}

// TestSnapshotLarge: long strings are not copied, and are what they were whether
// they change before the walk comes, while emit reads them, or when they wait in
// the queue or the file.
func TestSnapshotLarge(t *testing.T) {
	testrun.Tier2(t)
	for name, change := range largeChanges {
		for _, when := range []string{"before", "while", "spilled"} {
			t.Run(name+" "+when, func(t *testing.T) { snapshotLarge(t, name, when, change) })
			t.Run(name+" "+when+", big", func(t *testing.T) {
				smallBigs(t)
				snapshotLarge(t, name, when, change)
			})
		}
	}
}

// smallBigs makes strings big that are not so in earnest.
func smallBigs(t *testing.T) {
	block, piece, copied := bigBlock, bigPiece, bigCopied
	bigBlock, bigPiece, bigCopied = 50_000, 1000, 4000
	t.Cleanup(func() { bigBlock, bigPiece, bigCopied = block, piece, copied })
}

func snapshotLarge(t *testing.T, name, when string, change func(t *testing.T, ks *Keyspace, key string)) {
	ks := newTest(t, Options{Databases: 2})
	value := bytes.Repeat([]byte("value"), 20_000)
	ks.putBytes(t, 0, "large", value)
	used := ks.Memory().EntryBytes
	o := SnapshotOptions{Dir: t.TempDir()}
	if when == "spilled" {
		o.QueueBytes = 1
	}
	s := ks.mustSnapshot(t, o)
	if when != "while" {
		change(t, ks, "large")
	}
	if n := s.Progress(); when == "spilled" && n.Saved > 0 {
		poll.Until(t, func() bool { return s.Progress().Spilled > 100_000 && s.Progress().Queued == 0 })
	}
	seen := 0
	require.NoError(t, s.Each(func(r *Record) error {
		seen++
		if when == "while" {
			change(t, ks, "large")
		}
		require.Equal(t, "large", string(r.Key))
		require.True(t, bytes.Equal(value, r.Value))
		require.False(t, r.HasExpire)
		return nil
	}))
	require.Equal(t, 1, seen)
	s.Close()
	<-s.Done()
	require.Zero(t, ks.PendingFree())
	if name == "nothing" || name == "moved" {
		require.Equal(t, used, ks.Memory().EntryBytes)
	}
	ks.requireEmpty(t)
}

// TestSnapshotExpire: a time to live that changes in place is the old one.
func TestSnapshotExpire(t *testing.T) {
	ks := newTest(t, Options{Databases: 1})
	ks.setKey(t, 0, "key", 5000)
	s := ks.mustSnapshot(t, SnapshotOptions{})
	ks.writer(0, "key", func(p *Part, hash uint64, k []byte) {
		_, err := p.SetExpire(hash, k, 9000)
		require.NoError(t, err)
	})
	require.NoError(t, s.Each(func(r *Record) error {
		require.Equal(t, int64(5000), r.ExpireAt)
		return nil
	}))
	s.Close()
	<-s.Done()
	ks.requireEmpty(t)
}

// pushMany appends n elements to a list.
func (ks *Keyspace) pushMany(t *testing.T, key string, n int, lim object.ListLimits) {
	for i := 0; i < n; i += 100 {
		ks.writer(0, key, func(p *Part, hash uint64, k []byte) {
			cell, ok := p.Open(hash, k)
			var err error
			if !ok {
				elems := [][]byte{[]byte("first")}
				enc, size := object.NewList(elems, lim)
				cell, err = p.Create(hash, k, TypeList, enc, size, 0)
				require.NoError(t, err)
				_, err = object.InitList(&cell, false, elems, lim)
				require.NoError(t, err)
			}
			l := object.OpenList(&cell)
			for j := range 100 {
				elem := fmt.Appendf(nil, "element %d", i+j)
				require.NoError(t, l.Grow(elem, lim))
				require.NoError(t, l.Push(false, [][]byte{elem}, lim))
			}
		})
	}
}

// TestSnapshotGiant: collections of many blocks are read by their roots while they
// change and go, and what only the snapshot needed counts as pending.
func TestSnapshotGiant(t *testing.T) {
	testrun.Tier2(t)
	ks := newTest(t, Options{Databases: 2})
	ks.Start(HousekeepingOptions{Hz: 500})
	const n = 30_000
	lim := object.ListLimits{Fill: -2}
	push := func(key string, n int) { ks.pushMany(t, key, n, lim) }
	for i := range 4 {
		push(fmt.Sprint("{t}list", i), n)
	}
	var want snapTwin
	var s *Snapshot
	ks.Gate(func() {
		want = ks.stateNow(nil)
		var err error
		s, err = ks.Snapshot(SnapshotOptions{Dir: t.TempDir()})
		require.NoError(t, err)
	})
	used := ks.Memory().EntryBytes
	push("{t}list0", 3000)
	ks.writer(0, "{t}list1", func(p *Part, hash uint64, k []byte) { p.Remove(hash, k) })
	ks.writer(0, "{t}list2", func(p *Part, hash uint64, k []byte) {
		cell, _ := p.Open(hash, k)
		l := object.OpenList(&cell)
		for i := range 1000 {
			elem := []byte("other")
			require.NoError(t, l.Grow(elem, lim))
			require.NoError(t, l.Set(i*29, elem, lim))
		}
	})
	poll.Until(t, func() bool { return ks.PendingFree() > used/3 })
	require.NoError(t, s.Each(func(r *Record) error {
		require.Equal(t, want[snapKey{0, string(r.Key)}], valueDigest(r))
		delete(want, snapKey{0, string(r.Key)})
		return nil
	}))
	require.Empty(t, want)
	s.Close()
	<-s.Done()
	poll.Until(t, func() bool { return ks.PendingFree() == 0 })
	require.InDelta(t, used*3/4, ks.Memory().EntryBytes, float64(used/4))
	ks.Gate(func() { ks.FlushAll(true) })
	poll.Until(t, func() bool { return ks.pool.Stats().Used == 0 })
}

// TestSnapshotStalled: while the reader stands still writers go on, and memory does
// not grow with what they save.
func TestSnapshotStalled(t *testing.T) {
	testrun.Tier2(t)
	ks := newTest(t, Options{Databases: 2})
	const n = 20_000
	for i := range n {
		ks.putBytes(t, i%2, fmt.Sprint("key", i), fmt.Appendf(nil, "%0500d", i))
	}
	s := ks.mustSnapshot(t, SnapshotOptions{Dir: t.TempDir(), QueueBytes: 1 << 20})
	stalled, goOn := make(chan struct{}), make(chan struct{})
	seen := map[string]bool{}
	result := make(chan error)
	go func() {
		result <- s.Each(func(r *Record) error {
			if len(seen) == 0 {
				close(stalled)
				<-goOn
			}
			i, err := strconv.Atoi(string(r.Value))
			if err != nil || string(r.Key) != fmt.Sprint("key", i) || r.DB != i%2 || len(r.Value) != 500 {
				return fmt.Errorf("db %d key %q value %q: %w", r.DB, r.Key, r.Value, err)
			}
			seen[string(r.Key)] = true
			return nil
		})
	}()
	<-stalled
	for i := range n {
		ks.putBytes(t, i%2, fmt.Sprint("key", i), []byte("new"))
	}
	poll.Until(t, func() bool { return s.Progress().Queued <= 1<<20 })
	p := s.Progress()
	require.Greater(t, p.Saved, int64(n*8/10))
	require.Greater(t, p.Spilled, int64(n*500*7/10))
	close(goOn)
	require.NoError(t, <-result)
	require.Len(t, seen, n)
	require.Zero(t, s.Progress().Spilled+s.Progress().Queued)
	s.Close()
	<-s.Done()
	ks.requireEmpty(t)
}

// TestSnapshotVoid: what cannot be kept ends the snapshot and nothing else.
func TestSnapshotVoid(t *testing.T) {
	testrun.Tier2(t)
	for name, c := range map[string]struct {
		o    SnapshotOptions
		hard int64
		err  string
	}{
		"no place for the file": {SnapshotOptions{Dir: "/nowhere", QueueBytes: 1}, 1 << 20, "cannot keep up with the write load"},
		"faster than the disk":  {SnapshotOptions{}, 1, "cannot keep up with the write load"},
	} {
		t.Run(name, func(t *testing.T) {
			ks := newTest(t, Options{Databases: 1})
			put := func(v string) {
				for i := range 3000 {
					ks.putBytes(t, 0, fmt.Sprint("key", i), bytes.Repeat([]byte(v), 4000))
				}
				ks.putBytes(t, 0, "large", bytes.Repeat([]byte(v), 50_000))
			}
			put("a")
			s := ks.mustSnapshot(t, c.o)
			s.queue.hard = c.hard
			seen := 0
			err := s.Each(func(*Record) error {
				if seen++; seen == 1 {
					put("b")
					put("c")
					poll.Until(t, s.halted.Load)
				}
				return nil
			})
			require.ErrorContains(t, err, c.err)
			require.Equal(t, 1, seen)
			s.Close()
			<-s.Done()
			ks.requireEmpty(t)
		})
	}
}

// TestSnapshotOne: there is one at a time, and it ends in many ways.
func TestSnapshotOne(t *testing.T) {
	ks := newTest(t, Options{Databases: 4})
	for i := range 5000 {
		ks.setKey(t, i%3, fmt.Sprint("key", i), int64(i%2)*1<<50)
	}
	s := ks.mustSnapshot(t, SnapshotOptions{})
	ks.Gate(func() {
		_, err := ks.Snapshot(SnapshotOptions{})
		require.ErrorIs(t, err, ErrSnapshotRunning)
		ks.SwapDB(0, 3)
	})
	for db := range 3 {
		keys, expires := s.Keys(db)
		require.InDelta(t, 1667, keys, 1)
		require.InDelta(t, 833, expires, 1)
	}
	keys, expires := s.Keys(3)
	require.Zero(t, keys+expires)
	ks.Gate(s.Close) // it does not wait
	<-s.Done()
	require.ErrorIs(t, s.Each(func(*Record) error { return nil }), ErrSnapshotClosed)
	s.Close()
	ks.requireParity(t)

	s = ks.mustSnapshot(t, SnapshotOptions{})
	n := 0
	require.ErrorIs(t, s.Each(func(*Record) error {
		if n++; n == 100 {
			s.Close()
		}
		return nil
	}), ErrSnapshotClosed)
	require.Equal(t, 100, n)
	<-s.Done()
	ks.requireParity(t)

}

// TestSnapshotEnds: the end of Each, an error of emit, and no keys.
func TestSnapshotEnds(t *testing.T) {
	ks := newTest(t, Options{Databases: 4})
	for i := range 5000 {
		ks.setKey(t, i%3, fmt.Sprint("key", i), int64(i%2)*1<<50)
	}
	mine := errors.New("mine")
	s := ks.mustSnapshot(t, SnapshotOptions{})
	require.Equal(t, mine, s.Each(func(*Record) error { return mine }))
	select {
	case <-s.Done():
		require.Fail(t, "it is over before Close")
	case <-time.After(time.Millisecond):
	}
	s.Close()
	<-s.Done()

	only := new(slots.Set)
	only.Add(slots.Of([]byte("key1")))
	s = ks.mustSnapshot(t, SnapshotOptions{Slots: only})
	ks.putBytes(t, 1, "key1", []byte("another"))
	n := 0
	require.NoError(t, s.Each(func(r *Record) error {
		require.Equal(t, slots.Of([]byte("key1")), r.Slot)
		require.NotEqual(t, "another", string(r.Value))
		n++
		return nil
	}))
	require.EqualValues(t, n, s.Progress().Total)
	s.Close()
	<-s.Done()
	ks.requireEmpty(t)

	empty := ks.mustSnapshot(t, SnapshotOptions{})
	ks.setKey(t, 0, "late", 0)
	require.NoError(t, empty.Each(func(*Record) error { return errors.New("there is nothing") }))
	ks.Close() // which closes it, and may be called twice
}
