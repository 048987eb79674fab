package keyspace

import (
	"encoding/binary"
	"errors"
	"hash/maphash"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/object"
	"clusternode/slots"
)

// The twin of a snapshot: a Go map of all there was, filled under the gate.
type snapTwin map[snapKey]uint64

type snapKey struct {
	db  int
	key string
}

// valueDigest is a hash of all that a value is, but for its access bits.
func valueDigest(r *Record) uint64 {
	var h maphash.Hash
	h.SetSeed(hashSeed)
	num := func(n ...int64) {
		for _, n := range n {
			var b [8]byte
			binary.LittleEndian.PutUint64(b[:], uint64(n))
			_, _ = h.Write(b[:])
		}
	}
	text := func(b ...[]byte) {
		for _, b := range b {
			num(int64(len(b)))
			_, _ = h.Write(b)
		}
	}
	num(int64(r.Type), int64(r.Enc), r.ExpireAt)
	if !object.HasTrees(r.Type, r.Enc) {
		text(r.Value)
		return h.Sum64()
	}
	switch r.Type {
	case TypeHash:
		v := object.HashOf(r.Space, r.Enc, r.Value)
		v.Each(func(f, v []byte, at int64) bool { text(f, v); num(at); return true })
	case TypeSet:
		v := object.SetOf(r.Space, r.Enc, r.Value)
		v.Each(func(m []byte) bool { text(m); return true })
	case TypeZSet:
		v := object.ZSetOf(r.Space, r.Enc, r.Value)
		v.Each(func(m []byte, score float64) bool { text(m); num(int64(math.Float64bits(score))); return true })
	case TypeList:
		v := object.ListOf(r.Space, r.Enc, r.Value)
		v.Each(func(m []byte) bool { text(m); return true })
		v.Nodes(func(n int, plain bool) bool { num(int64(n)); return true })
	case TypeStream:
		streamDigest(r, num, text)
	}
	return h.Sum64()
}

func streamDigest(r *Record, num func(...int64), text func(...[]byte)) {
	v := object.StreamOf(r.Space, r.Value)
	num(int64(v.Len()), int64(v.Added()), int64(v.LastID().Seq))
	v.EachNode(func(id object.StreamID, lp []byte) bool { num(int64(id.MS), int64(id.Seq)); text(lp); return true })
	v.EachGroup(func(g *object.StreamGroup) bool {
		text(g.Name())
		num(int64(g.LastID().Seq), g.Read())
		g.EachPending(object.StreamID{}, func(p object.StreamPending) bool {
			num(int64(p.ID.Seq), p.Time, int64(p.Count))
			return true
		})
		g.EachConsumer(func(c *object.StreamConsumer) bool { text(c.Name()); num(c.Seen(), int64(c.Pending())); return true })
		return true
	})
}

// stateNow is the twin of a snapshot that is taken now; under the gate.
func (ks *Keyspace) stateNow(set *slots.Set) snapTwin {
	m := snapTwin{}
	for db := range ks.AllDBs() {
		ks.EachSlot(db, NoLock, func(s slots.Slot, p *Part) bool {
			if set != nil && !set.Has(s) {
				return true
			}
			p.Each(func(e Entry) bool {
				r := Record{Type: e.Type(), Enc: e.Encoding(), Value: e.Value(), Space: p.space}
				if e.HasExpire() {
					r.ExpireAt = e.ExpireAt()
				}
				m[snapKey{db, string(e.Key())}] = valueDigest(&r)
				return true
			})
			return true
		})
	}
	return m
}

// requireParity checks that nothing of a snapshot is left in the tables.
func (ks *Keyspace) requireParity(t *testing.T) {
	t.Helper()
	ks.Gate(func() {
		for db := range ks.AllDBs() {
			ks.EachSlot(db, NoLock, func(_ slots.Slot, p *Part) bool {
				require.Zero(t, p.snap&snapOpen)
				p.Each(func(e Entry) bool {
					require.Equal(t, p.parity(), e.header()&parityBit)
					return true
				})
				return true
			})
		}
	})
}

// snapTest is a keyspace with clients that change it in all ways there are.
type snapTest struct {
	t    *testing.T
	ks   *Keyspace
	stop atomic.Bool
	wg   sync.WaitGroup
}

func newSnapTest(t *testing.T) *snapTest {
	smallBigs(t)
	s := &snapTest{t: t, ks: newTest(t, Options{Databases: 4})}
	s.ks.Start(HousekeepingOptions{Hz: 500})
	t.Cleanup(func() { s.stop.Store(true); s.wg.Wait() })
	return s
}

// client changes things until stop.
func (s *snapTest) client(seed uint64) {
	s.wg.Go(func() {
		c := &snapClient{ks: s.ks, t: s.t, r: rand.New(rand.NewPCG(seed, 1)), x: s.ks.NewExecutor("client")}
		c.evict = s.ks.NewEvictor(c.r, func(int, slots.Slot, *Part, uint64, []byte) {})
		defer c.x.Close()
		c.x.Enter()
		defer c.x.Leave()
		for !s.stop.Load() {
			c.step()
			c.x.Yield()
		}
	})
}

// snapshot takes one together with its twin.
func (s *snapTest) snapshot(o SnapshotOptions) (*Snapshot, snapTwin) {
	var snap *Snapshot
	var m snapTwin
	s.ks.Gate(func() {
		m = s.ks.stateNow(o.Slots)
		var err error
		snap, err = s.ks.Snapshot(o)
		require.NoError(s.t, err)
	})
	return snap, m
}

// check compares all records of a snapshot with its twin.
func (s *snapTest) check(snap *Snapshot, m snapTwin, slow func()) {
	s.t.Helper()
	wrong := 0
	err := snap.Each(func(r *Record) error {
		if slow != nil {
			slow()
		}
		k := snapKey{r.DB, string(r.Key)}
		want, ok := m[k]
		if !ok || want != valueDigest(r) {
			wrong++
			s.t.Errorf("db %d key %q type %v enc %v, %d bytes: known %v", r.DB, r.Key, r.Type, r.Enc, len(r.Value), ok)
		}
		delete(m, k)
		if wrong > 5 {
			return errors.New("too many are wrong")
		}
		return nil
	})
	require.NoError(s.t, err)
	require.Empty(s.t, m)
	require.Equal(s.t, snap.Progress().Total, snap.Progress().Keys)
}

// end checks that everything comes back.
func (s *snapTest) end() {
	s.t.Helper()
	s.stop.Store(true)
	s.wg.Wait()
	s.ks.requireParity(s.t)
	poll.Until(s.t, func() bool {
		s.ks.Collect()
		difference := s.ks.TenantMemory(pinnedTenant) + s.ks.TenantMemory(shardedTenant)
		for db := range s.ks.dbs.from(slots.FirstTenantDB) {
			difference -= s.ks.MemoryOf(db).Used()
		}
		return difference == 0
	})
	s.ks.Gate(func() {
		for db := range s.ks.AllDBs() {
			s.ks.FlushDB(db, false)
		}
	})
	poll.Until(s.t, func() bool {
		s.ks.Collect()
		m := s.ks.Memory()
		return m.Keys+m.EntryBytes+m.TableBytes+m.HeldBytes+s.ks.PendingFree() == 0
	})
}

// TestSnapshotTwin: whatever others do meanwhile, a snapshot is what there was.
func TestSnapshotTwin(t *testing.T) {
	testrun.Tier2(t)
	s := newSnapTest(t)
	s.client(1)
	s.client(2)
	rounds := 12
	if testing.Short() {
		rounds = 6
	}
	if n, err := strconv.Atoi(os.Getenv("KEYSPACE_SNAPSHOTS")); err == nil {
		rounds = n // for a long run
	}
	r := rand.New(rand.NewPCG(3, 3))
	for round := range rounds {
		time.Sleep(time.Duration(30+r.IntN(60)) * time.Millisecond)
		var o SnapshotOptions
		if round%3 == 1 {
			o = SnapshotOptions{QueueBytes: 1 << 10, Dir: t.TempDir()}
		}
		if round%4 == 3 {
			o.Slots = new(slots.Set)
			o.Slots.AddRange(slots.Range{First: 0, Last: 9000})
		}
		snap, m := s.snapshot(o)
		if round%5 == 4 { // it is given up in the middle
			left := r.IntN(len(m) + 1)
			_ = snap.Each(func(*Record) error {
				if left--; left <= 0 {
					return ErrOOM
				}
				return nil
			})
		} else {
			n := 0
			s.check(snap, m, func() {
				if n++; n%50 == 0 {
					time.Sleep(time.Millisecond)
				}
			})
		}
		snap.Close()
		<-snap.Done()
	}
	s.end()
}
