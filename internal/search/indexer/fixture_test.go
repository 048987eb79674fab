package indexer

import (
	"context"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/search/index"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/settings"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/slots"
)

// fixture has an index "i" of the hashes "k*", which have one number each.
type fixture struct {
	*Indexer
	t  *testing.T
	ks *keyspace.Keyspace
	db int
}

func newFixture(t *testing.T, db int) *fixture {
	ks, err := keyspace.New(keyspace.Options{Poison: true, Tenants: true})
	require.NoError(t, err)
	f := &fixture{New(Options{KS: ks, Settings: settings.New(config.New())}), t, ks, db}
	t.Cleanup(func() {
		open := f.all()
		f.Close()
		for _, l := range open {
			require.Zero(t, l.arena.Used())
		}
		require.Zero(t, ks.Memory().IndexBytes)
		ks.Close()
	})
	f.define("i", "PREFIX 1 k SCHEMA n NUMERIC")
	f.read(Scope{})
	return f
}

func (f *fixture) define(name, words string) {
	def, err := schema.Parse(name, strings.Fields(words))
	require.NoError(f.t, err)
	require.NoError(f.t, f.Set(f.db, def))
}

func slotOf(key string) slots.Slot { return slots.Of([]byte(key)) }

// locked calls body with the slots of some keys locked.
func (f *fixture) locked(body func(), keys ...string) {
	var set []slots.Slot
	for _, key := range keys {
		set = append(set, slotOf(key))
	}
	f.lockedSlots(body, slots.Sorted(set))
}

func (f *fixture) lockedSlots(body func(), set []slots.Slot) {
	x := f.executors.get()
	defer f.executors.put(x)
	x.Enter()
	defer x.Leave()
	x.LockSlots(set)
	defer f.ks.UnlockMany(set)
	body()
}

// put stores a hash. The caller holds its slot or the gate.
func (f *fixture) put(key, n string, unit keyspace.Unit) keyspace.Backlog {
	name := []byte(key)
	encoding, _ := object.EmptyHash(nil, false)
	value, _ := object.PackHash(nil, [][]byte{[]byte("n"), []byte(n)})
	part, hash := f.ks.Part(f.db, slotOf(key)), f.ks.Hash(name)
	if _, err := part.Put(hash, name, keyspace.TypeHash, encoding, value, 0, false, 0); err != nil {
		f.t.Error(err)
	}
	return part.Report(hash, name, unit)
}

func (f *fixture) write(key, n string) { f.locked(func() { f.put(key, n, keyspace.Unit{}) }, key) }

type numbers = map[string]float64

func (f *fixture) read(scope Scope) numbers {
	scope.DB = f.db
	r, err := f.Open(f.t.Context(), scope, "i")
	require.NoError(f.t, err)
	defer r.Close()
	return f.contents(r.View())
}

func (f *fixture) contents(v *index.View) numbers {
	found := numbers{}
	require.NoError(f.t, v.Each(f.t.Context(), &index.Request{Query: &query.Query{Root: &query.All{}}}, func(h *index.Hit) bool {
		found[h.Key] = h.Column(0).Number
		return true
	}))
	return found
}

// published reads the index without waiting for its queue.
func (f *fixture) published() numbers {
	l := f.find(f.db, "i")
	l.mu.Lock()
	v := l.index.Acquire()
	l.mu.Unlock()
	defer v.Release()
	return f.contents(v)
}

func sum(n numbers) (total float64) {
	for v := range maps.Values(n) {
		total += v
	}
	return total
}

func expired() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 0)
	cancel()
	return ctx
}
