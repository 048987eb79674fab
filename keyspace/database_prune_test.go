package keyspace

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// churn leaves a database with a few keys, after keys with a TTL have passed through most slots.
func churn(t *testing.T, ks *Keyspace, db, stay int, expireAt int64) {
	const keys = 12000
	fillDB(t, ks, db, keys, expireAt)
	for i := stay; i < keys; i++ {
		key := fmt.Appendf(nil, "key%d", i)
		ks.Part(db, slots.Of(key)).Remove(ks.Hash(key), key)
	}
}

func TestHousekeepingFreesEmptyPartitions(t *testing.T) {
	testrun.Tier2(t)
	ks := newTest(t, Options{Prune: true})
	dbs := []int{1, 2, 3, shardedTenant.DB(0)}
	for _, db := range dbs {
		churn(t, ks, db, 50, 1<<50)
	}
	require.Greater(t, ks.Memory().PartitionBytes, int64(len(dbs))<<20)
	ks.Start(HousekeepingOptions{})
	poll.Until(t, func() bool { return ks.Memory().PartitionBytes < int64(len(dbs))*128<<10 })
	keys := 0
	for s := range slots.Slot(slots.Count) {
		keys += ks.SlotSize(s)
	}
	require.Equal(t, 50*len(dbs), keys)
}

func TestLittleWasteDoesNotTakeTheGate(t *testing.T) {
	ks := newTest(t, Options{Prune: true})
	churn(t, ks, 1, 50, 0)
	new(pruning).prune(ks, time.Now())
	require.Zero(t, ks.gate.attempts.Load())
}

func TestPruningKeepsWatchersAndDeadlines(t *testing.T) {
	ks := newTest(t, Options{Prune: true})
	churn(t, ks, 1, 50, 1)
	var w Watcher
	ks.writer(1, "missing", func(p *Part, hash uint64, k []byte) { ks.Watch(1, p.slot, hash, k, &w) })
	ks.Evacuate()
	require.Less(t, ks.Memory().PartitionBytes, int64(128<<10))

	ks.writer(1, "missing", func(p *Part, hash uint64, k []byte) { p.Changed(hash, k) })
	require.True(t, w.dirty.Load())
	fillDB(t, ks, 1, 100, 1) // the first 50 keep their bounds, and the others need new ones
	ks.Start(HousekeepingOptions{Hz: 500})
	poll.Until(t, func() bool { return ks.DBSize(1) == 0 })
}

func TestPruningWaitsForHoldersOfPartitions(t *testing.T) {
	testrun.Tier2(t)
	holders := map[string]func(*Keyspace) (release func()){
		"snapshot": func(ks *Keyspace) func() {
			s := ks.mustSnapshot(t, SnapshotOptions{})
			return func() {
				s.Close()
				<-s.Done()
			}
		},
		"guest": func(ks *Keyspace) func() { return ks.Invite(1, 0).Go },
		"long command of a primary": func(ks *Keyspace) func() {
			x := ks.NewExecutor("applier")
			x.Enter()
			return x.Leave
		},
		"long command": func(ks *Keyspace) func() {
			x := ks.NewExecutor("long")
			x.Enter()
			x.Pin()
			x.Leave()
			return x.Unpin
		},
	}
	for name, hold := range holders {
		ks := newTest(t, Options{Prune: true})
		churn(t, ks, 1, 1, 0)
		release := hold(ks)
		before := ks.Memory().PartitionBytes
		ks.Evacuate()
		require.Equal(t, before, ks.Memory().PartitionBytes, name)
		release()
		ks.Evacuate()
		require.Less(t, ks.Memory().PartitionBytes, before/8, name)
	}
}

func TestPruningBesideWriters(t *testing.T) {
	testrun.Tier2(t)
	ks := newTest(t, Options{Prune: true})
	var rounds atomic.Int32
	var writers sync.WaitGroup
	for id := range uint64(3) {
		writers.Go(func() {
			r, present := rand.New(rand.NewPCG(id, 1)), map[string]bool{}
			for rounds.Load() < 100 {
				key := fmt.Sprint(id, ":", r.IntN(20))
				ks.writer(1, key, func(p *Part, hash uint64, k []byte) {
					if p.Remove(hash, k) != present[key] {
						t.Errorf("%s should be present: %v", key, present[key])
					}
					if !present[key] {
						if _, err := p.Put(hash, k, TypeString, EncRaw, nil, 1<<50, true, 0); err != nil {
							t.Error(err)
						}
					}
					present[key] = !present[key]
				})
			}
		})
	}
	for rounds.Load() < 100 {
		if ks.pruneDatabases([]int{1}) > 0 {
			rounds.Add(1)
		}
		time.Sleep(time.Microsecond) // lets the writers pass the gate
	}
	writers.Wait()
	ks.requireEmpty(t)
}

func TestPartitionsStayUnlessPruningIsEnabled(t *testing.T) {
	ks := newTest(t, Options{})
	churn(t, ks, 1, 0, 0)
	kept := ks.Part(1, 0)
	ks.Evacuate()
	require.Same(t, kept, ks.Part(1, 0))
}
