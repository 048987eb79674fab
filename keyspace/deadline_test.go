package keyspace

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/object"
	"clusternode/slots"
)

// deadlineWorld applies random operations to a keyspace whose clock it controls.
type deadlineWorld struct {
	*testing.T
	ks  *Keyspace
	r   *rand.Rand
	now int64
}

var (
	worldDBs   = []int{0, 0, 0, 0, 1, 2, slots.FirstTenantDB}
	worldSlots = []slots.Slot{7, 7, 7, 7, 7, 7, 7, 7, 8, 8, 71, 511, 512, slots.Count - 1}
)

func (w *deadlineWorld) slot() slots.Slot { return worldSlots[w.r.IntN(len(worldSlots))] }
func (w *deadlineWorld) db() int          { return worldDBs[w.r.IntN(len(worldDBs))] }
func (w *deadlineWorld) deadline() int64  { return w.now - 5 + w.r.Int64N(16<<w.r.IntN(20)) }

func (w *deadlineWorld) must(_ any, err error) {
	if err != nil {
		w.Fatal(err)
	}
}

func (w *deadlineWorld) write(p *Part) {
	key := fmt.Append(nil, w.r.IntN(8000))
	hash := hashKey(key)
	switch w.r.IntN(12) {
	case 0:
		w.must(p.SetExpire(hash, key, w.deadline()))
	case 1:
		p.Persist(hash, key)
	case 2:
		p.Remove(hash, key)
	case 3:
		if to := fmt.Append(nil, "moved", w.r.IntN(500)); p.Find(hash, key).Exists() {
			w.must(nil, p.Move(hash, key, p, hashKey(to), to))
		}
	case 4:
		w.writeField(p, hash, key)
	case 5:
		w.writeRecord(p, hash, key)
	default:
		w.must(p.Put(hash, key, TypeString, EncRaw, make([]byte, w.r.IntN(40)), w.deadline(), w.r.IntN(8) > 0, 0))
	}
}

func (w *deadlineWorld) writeField(p *Part, hash uint64, key []byte) {
	if e := p.Find(hash, key); !e.Exists() || e.Type() != TypeHash {
		enc, value := object.EmptyHash(nil, w.r.IntN(4) == 0)
		w.must(p.Put(hash, key, TypeHash, enc, value, 0, false, 0))
	}
	c, _ := p.Open(hash, key)
	h := object.OpenHash(&c)
	for range 3 {
		w.must(h.Set(fmt.Append(nil, w.r.IntN(5)), key, w.deadline(), object.HashLimits{Entries: 4, Value: 64}))
	}
	c.MarkFields()
}

func (w *deadlineWorld) writeRecord(p *Part, hash uint64, key []byte) {
	if e := p.Find(hash, key); !e.Exists() || e.Type() != TypeStream {
		w.must(p.Put(hash, key, TypeStream, object.EncStream, make([]byte, object.ExtendedStreamSize), 0, false, 0))
	}
	s := object.StreamOf(p.space, p.Find(hash, key).Value())
	s.SetIdmpLimits(object.IdmpLimits{Duration: 1, MaxSize: 10})
	id := object.StreamID{MS: uint64(w.deadline())}
	w.must(nil, s.PutRecord(fmt.Append(nil, w.r.IntN(4)), fmt.Append(nil, w.r.IntN(4)), id))
	p.MarkStream(hash, key)
}

// trueDeadlines reads all of an entry. The deadline of records includes the delay that they may have.
func trueDeadlines(p *Part, e Entry) [deadlineKinds]int64 {
	ttl, record := e.deadline(), int64(never)
	switch e.Type() {
	case TypeHash:
		h := object.HashOf(p.space, e.Encoding(), e.Value())
		h.Each(func(_, _ []byte, at int64) bool {
			ttl = min(ttl, at)
			return true
		})
	case TypeStream:
		if s := object.StreamOf(p.space, e.Value()); s.Records() > 0 {
			record = recordDeadline(&s) + recordPollMillis
		}
	}
	return [...]int64{ttl, record}
}

func (w *deadlineWorld) eachEntry(f func(p *Part, e Entry)) {
	for _, d := range w.ks.dbs.all() {
		for i := d.nonEmpty.next(0); i < slots.Count; i = d.nonEmpty.next(i + 1) {
			p := d.part(slots.Slot(i))
			p.Each(func(e Entry) bool {
				f(p, e)
				return true
			})
		}
	}
}

// checkBounds checks that every level leads to every deadline.
func (w *deadlineWorld) checkBounds() {
	w.eachEntry(func(p *Part, e Entry) {
		for kind, at := range trueDeadlines(p, e) {
			if at == never {
				continue
			}
			index := p.db.deadlines(deadlineKind(kind))
			tree := index.find(p.slot).tree(p.arena)
			found := [...]bool{
				tree.nodes[tree.rangeOf(hashKey(e.Key()))] <= at,
				tree.nodes[tree.earliest()] <= at,
				index.nextDue(int(p.slot), at+1) == int(p.slot),
				slices.Contains(w.ks.house.expiry.queues[kind].appendDue(nil, at+1, 100), index),
			}
			if level := slices.Index(found[:], false); level >= 0 {
				w.Fatalf("level %d misses the deadline %d of kind %d of key %q", level, at, kind, e.Key())
			}
		}
	})
}

// expire checks that a complete run removes exactly the expired keys, and leaves exact marks.
func (w *deadlineWorld) expire() {
	want := 0
	w.eachEntry(func(_ *Part, e Entry) {
		if e.deadline() < w.now {
			want++
		}
	})
	require.Equal(w, want, w.ks.ExpireNow(w.now))
	var marked [markKinds]bool
	w.eachEntry(func(p *Part, e Entry) {
		if at := trueDeadlines(p, e); slices.Min(at[:]) < w.now {
			w.Fatalf("key %q has the deadlines %d at %d", e.Key(), at, w.now)
		}
		for kind := range markKinds {
			marked[kind] = marked[kind] || kind.matches(e)
			if kind.matches(e) && !p.db.marks[kind].slots.has(p.slot) {
				w.Fatalf("key %q has lost its mark", e.Key())
			}
		}
	})
	require.Equal(w, marked, [...]bool{w.ks.HasFieldTTLs(), w.ks.HasExtendedStreams()})
}

func (w *deadlineWorld) step() {
	ks := w.ks
	switch w.r.IntN(16) {
	case 0:
		ks.SwapDB(w.r.IntN(3), w.r.IntN(3))
	case 1:
		ks.FlushDB(w.db(), false)
	case 2:
		ks.Part(w.db(), w.slot()).Clear()
	case 3:
		staged := ks.Stage()
		for range 3000 {
			w.write(staged.Part(w.db(), w.slot()))
		}
		w.expire()
		ks.Install(staged)
	case 4:
		ks.Evacuate()
	case 5:
		w.now -= w.r.Int64N(100_000)
	case 6, 7: // an incomplete run
		w.now = w.deadline()
		v := ks.NewEvictor(w.r, nil)
		for range 30 {
			v.Expire(slots.TenantOf(w.db()), w.now, false)
		}
	case 8, 9, 10:
		w.now = w.deadline()
		w.expire()
	default:
		for range 3 << w.r.IntN(14) {
			w.write(ks.Part(w.db(), w.slot()))
		}
	}
}

func TestBoundsMissNoDeadline(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			// The time is ahead of the real clock, by which writes to streams ask for a visit.
			w := deadlineWorld{t, newTest(t, Options{}), rand.New(rand.NewPCG(seed, 0)), 1 << 44}
			empty := w.ks.UsedMemory()
			for range 60 {
				w.step()
				w.checkBounds()
			}
			for db := range w.ks.AllDBs() {
				for _, s := range worldSlots {
					w.ks.Part(db, s).Clear()
				}
			}
			w.expire()
			require.Equal(t, empty, w.ks.UsedMemory())
		})
	}
}

func TestFewExpiredKeysAmongManyTakeOneVisit(t *testing.T) {
	ks := newTest(t, Options{})
	for i := range 50_000 {
		ks.setKey(t, 0, fmt.Sprint("{t}", i), 1<<40)
	}
	for i := range 3 {
		ks.setKey(t, 0, fmt.Sprint("{t}short", i), 1000)
	}
	v := visit{p: ks.Part(0, slots.Of([]byte("t"))), now: 1001, budget: visitWork}
	v.run()
	require.Equal(t, 3, v.keys)
	require.False(t, ks.house.expiry.dueBefore(1<<40))
}

func TestExpireOnDemand(t *testing.T) {
	ks := newTest(t, Options{})
	const n, tenant = 5000, slots.Tenant(slots.FirstTenantDB)
	for i := range n {
		ks.setKey(t, 0, fmt.Sprint("{t}", i), 1000)
	}
	v, s := ks.NewEvictor(nil, nil), slots.Of([]byte("t"))
	require.Equal(t, EvictedNone, v.Expire(0, 1000, false))
	require.Equal(t, EvictedNone, v.Expire(tenant, 1001, false))

	ks.HoldExpiry(true)
	require.Equal(t, EvictedNone, v.Expire(0, 1001, false))
	ks.HoldExpiry(false)
	var hidden slots.Set
	hidden.Add(s)
	ks.Hide(&hidden)
	require.Equal(t, EvictedNone, v.Expire(0, 1001, false))
	ks.Hide(nil)

	require.True(t, ks.TryLock(s))
	require.Equal(t, EvictedLater, v.Expire(0, 1001, false))
	contended, _ := v.Contended()
	require.Equal(t, s, contended)
	ks.Unlock(s)
	require.Equal(t, n, ks.DBSize(0))

	require.Equal(t, EvictedOne, v.Expire(0, 1001, false))
	require.LessOrEqual(t, n-ks.DBSize(0), demandWork/removalWork)
	require.EqualValues(t, n-ks.DBSize(0), ks.HouseStats().Expired)
}

// Removing the keys takes five seconds, which would be twenty at the initial share of the time.
func TestExpirationCatchesUp(t *testing.T) {
	testrun.Tier2(t)
	synctest.Test(t, func(t *testing.T) {
		ks := newTest(t, Options{})
		for i := range 50_000 {
			ks.setKey(t, 0, fmt.Sprint(i), 1)
		}
		ks.Start(HousekeepingOptions{Expired: func(int, slots.Slot, []byte) { time.Sleep(100 * time.Microsecond) }})
		time.Sleep(3 * time.Second)
		require.Greater(t, ks.HouseStats().StalePercent, 50.0)
		require.Greater(t, ks.HouseStats().ExpireBehind, 2*time.Second)
		time.Sleep(3 * time.Second)
		require.Zero(t, ks.DBSize(0))
		require.Positive(t, ks.HouseStats().TimeCapped)
		require.Zero(t, ks.HouseStats().ExpireBehind)
		time.Sleep(time.Minute)
		require.Zero(t, ks.HouseStats().StalePercent)
	})
}

func TestRecordsOfManyProducersExpireWhileHeld(t *testing.T) {
	ks := newTest(t, Options{})
	ks.HoldExpiry(true)
	key, now := []byte("s"), unixMillis()+3_600_000
	p := ks.Part(0, slots.Of(key))
	e, err := p.Put(hashKey(key), key, TypeStream, object.EncStream, make([]byte, object.ExtendedStreamSize), 1, true, 0)
	require.NoError(t, err)
	s := object.StreamOf(p.space, e.Value())
	s.SetIdmpLimits(object.DefaultIdmpLimits)
	for i := range 4 * producersPerVisit {
		require.NoError(t, s.PutRecord(fmt.Append(nil, i), key, object.StreamID{MS: uint64(now)}))
	}
	p.MarkStream(hashKey(key), key)
	require.Zero(t, ks.ExpireNow(now))
	require.Equal(t, 4*producersPerVisit, s.Records())
	require.Zero(t, ks.ExpireNow(now+100_000))
	require.Zero(t, s.Records())
	require.False(t, ks.HasExtendedStreams())
}

func TestExpirationsAreBatchedOnlyIfFrequentAndSmall(t *testing.T) {
	for name, c := range map[string]struct {
		gap          int64 // between deadlines, in milliseconds
		size, effort int
		listeners    bool
		batched      bool
	}{
		"frequent":    {gap: 5, size: 1, batched: true},
		"listeners":   {gap: 5, size: 1, listeners: true},
		"rare":        {gap: 70, size: 1},
		"large":       {gap: 5, size: 10_000},
		"high effort": {gap: 5, size: 1, effort: 10},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ks := newTest(t, Options{})
				p, start := ks.Part(0, 7), unixMillis()
				put := func(key []byte, size int, at int64) {
					_, err := p.Put(hashKey(key), key, TypeString, EncRaw, make([]byte, size), at, at != 0, 0)
					require.NoError(t, err)
				}
				put([]byte("live"), 1<<19, 0)
				for i := range int64(400) {
					put(fmt.Append(nil, i), c.size, start+i*c.gap)
				}
				var latest atomic.Int64
				listeners := func(int) bool { return c.listeners }
				ks.Start(HousekeepingOptions{Effort: c.effort, HasListeners: listeners, Expired: func(_ int, _ slots.Slot, key []byte) {
					latest.Store(max(latest.Load(), unixMillis()-p.Find(hashKey(key), key).ExpireAt()))
				}})
				time.Sleep(time.Minute)
				require.Equal(t, 1, p.Len())
				require.Equal(t, c.batched, latest.Load() > 100)
				require.LessOrEqual(t, latest.Load(), restPeriod.Milliseconds())
			})
		})
	}
}

func TestRunWaitsOnceForTheSlotOfALongScript(t *testing.T) {
	ks := newTest(t, Options{})
	const n = 20_000
	for i := range n {
		ks.setKey(t, 0, fmt.Sprint("{t}", i), 1)
	}
	ks.setKey(t, slots.FirstTenantDB, "busy", 1)
	script, s := ks.NewExecutor("script"), slots.Of([]byte("busy"))
	defer script.Close()
	script.Enter()
	defer script.Leave()
	script.LockSlot(s)
	defer ks.Unlock(s)
	script.Pin()
	defer script.Unpin()

	x := ks.NewExecutor("expire")
	defer x.Close()
	x.Enter()
	defer x.Leave()
	busy, waits := ks.dbs.get(slots.FirstTenantDB).deadlines(ttlDeadlines), 0
	r := expireRun{h: &ks.house, x: x, now: 2, budget: visitWork, inTime: func() bool {
		if busy.cursor.Swap(0) != 0 { // each attempt moves the cursor
			waits++
		}
		return true
	}}
	r.run()
	require.Equal(t, n, r.keys)
	require.Equal(t, 1, waits)
}

// The slots of an import are hidden, so their bounds stay due until it ends.
func TestExpireOnDemandLooksPastHiddenSlots(t *testing.T) {
	for name, dbOf := range map[string]func(slots.Slot) int{
		"one database":   func(slots.Slot) int { return 0 },
		"pinned tenants": func(s slots.Slot) int { return slots.PinnedTenant(s, 0).DB(0) },
	} {
		t.Run(name, func(t *testing.T) {
			ks := newTest(t, Options{})
			const visible = 200
			for s := range slots.Slot(2 * visible) {
				_, err := ks.Part(dbOf(s), s).Put(hashString("k"), []byte("k"), TypeString, EncRaw, nil, int64(s), true, 0)
				require.NoError(t, err)
			}
			var hidden slots.Set
			hidden.AddRange(slots.Range{Last: slots.Count - 1})
			hidden.Remove(visible)
			ks.Hide(&hidden)

			v := ks.NewEvictor(nil, nil)
			require.Equal(t, EvictedOne, v.Expire(0, 1000, false))
			require.Zero(t, ks.Part(dbOf(visible), visible).Len())
			require.Equal(t, EvictedNone, v.Expire(0, 1000, false))
			ks.Hide(nil)
			require.Equal(t, 2*visible-1, ks.ExpireNow(1000))
		})
	}
}
