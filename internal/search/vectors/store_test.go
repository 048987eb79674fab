package vectors

import (
	"errors"
	"io"
	"slices"
	"sync"
	"testing"

	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReplacementsKeepSizeAndRecall(t *testing.T) {
	testrun.Tier2(t)
	skipIfShort(t)
	count := testrun.Count(600, 5000)
	for _, maintainEvery := range []int{1, 30, count} {
		f := newFixture(t, smallGraph)
		f.fill(count)
		f.settle()
		narrow := Options{Policy: query.Graph, EF: 20}
		size, recall := f.memory.Used(), f.recall(narrow)
		for range 10 {
			for _, i := range f.random.Perm(count) {
				f.Remove(f.refs[i])
				f.refs[i] = must(f.Add(f.randomBlob()))
				if i%maintainEvery == 0 {
					f.Maintain()
				}
			}
			require.Less(t, f.memory.Used(), size*3/2)
		}
		f.settle()
		require.Greater(t, f.recall(narrow), recall-0.03)
	}
}

func TestMemoryFollowsTheContent(t *testing.T) {
	testrun.Tier2(t)
	skipIfShort(t)
	o := smallGraph
	for o.Algorithm = range schema.HNSW + 1 {
		f := newFixture(t, o)
		require.Zero(t, f.memory.Used())
		f.fill(1)
		require.Less(t, f.memory.Used(), int64(1024))
		f.fill(1999)
		for _, n := range []int{0, 1300, 600} {
			f.removeRandom(n)
			f.settle()
			require.Greater(t, f.recall(useGraph), 0.95)
		}
		v, blob := f.Publish(), f.randomBlob()
		before := f.nearest(blob, 5, useGraph)
		f.removeRandom(100)
		f.settle()
		require.True(t, f.Deferred())
		require.Empty(t, f.nearest(blob, 5, useGraph))
		require.Equal(t, before, must(must(v.Prepare(blob)).Nearest(t.Context(), 5, useGraph)))
		v.Release()
		f.settle()
		require.Zero(t, f.memory.Used())
	}
}

func TestViewOutlivesClose(t *testing.T) {
	m, blob := new(poisoned), make([]byte, smallGraph.BlobSize())
	s := New(smallGraph, m)
	ref := must(s.Add(blob))
	v, other := s.Publish(), s.Publish()
	s.Close()
	other.Release()
	require.Zero(t, must(v.Prepare(blob)).Distance(ref))
	v.Release()
	require.Zero(t, m.Used())
}

func TestOutOfMemory(t *testing.T) {
	f, errNoMemory := newFixture(t, smallGraph), errors.New("no memory")
	f.memory.fail = func() error { return []error{nil, errNoMemory}[f.random.IntN(2)] }
	for added := 0; added < 300; {
		if _, err := f.Add(f.randomBlob()); !errors.Is(err, errNoMemory) {
			added++
		}
	}
	f.settle()
	require.Len(t, f.nearest(f.randomBlob(), 1000, Options{}), 300)
}

func TestQueriesBesideTheWriter(t *testing.T) {
	o := smallGraph
	o.M, o.EFConstruction = 3, 8
	f := newFixture(t, o)
	read := func(v *View, refs []Ref, blob []byte) {
		defer v.Release()
		q := must(v.Prepare(blob))
		for _, k := range []int{1, 5, 20, len(refs) + 1} {
			found := must(q.Nearest(t.Context(), k, Options{EF: 1, Policy: query.Graph}))
			assert.GreaterOrEqual(t, len(found), min(k, len(refs)))
			for _, m := range found {
				if !slices.Contains(refs, m.Ref) || m.Distance != q.Distance(m.Ref) {
					t.Errorf("%v is not in the view", m)
				}
			}
		}
		assert.NoError(t, v.SaveGraph(io.Discard))
	}
	var readers sync.WaitGroup
	jobs := make(chan func())
	for range 2 {
		readers.Go(func() {
			for job := range jobs {
				job()
			}
		})
	}
	for round := range testrun.Count(150, 40000) {
		f.fill(1 + f.random.IntN(30))
		for range 5 {
			f.add(f.blobs[f.random.IntN(len(f.blobs))])
		}
		f.removeRandom(len(f.refs) / 12)
		if round%50 == 49 {
			f.removeRandom(max(0, len(f.refs)-round%4*10+10))
		}
		v, refs, blob := f.Publish(), slices.Clone(f.refs), f.randomBlob()
		jobs <- func() { read(v, refs, blob) }
		for range f.random.IntN(3) {
			f.Maintain()
		}
	}
	close(jobs)
	readers.Wait()
	f.settle()
}

// Large graphs are swept over many calls of Maintain, with other changes in between.
func TestChangesDuringSweeps(t *testing.T) {
	o := smallGraph
	o.M, o.EFConstruction = 3, 8
	f := newFixture(t, o)
	f.fill(100)
	for range testrun.Count(30, 3000) {
		f.settle()
		f.removeRandom(8)
		f.expire(100)
		f.graph.beginSweep()
		for step := 0; f.graph.sweep.running(); step++ {
			f.graph.continueSweep()
			if step%10 == 0 {
				f.removeRandom(1)
				for len(f.refs) < 100 {
					f.add(f.blobs[f.random.IntN(len(f.blobs))], f.randomBlob())
				}
				f.graph.linkSome()
				require.GreaterOrEqual(t, len(f.nearest(f.blobs[0], 3, Options{EF: 1, Policy: query.Graph})), 3)
			}
		}
	}
}

// Documents often arrive and expire by topic, so that whole regions of the graph appear and vanish.
func TestClustersThatComeAndGo(t *testing.T) {
	testrun.Tier2(t)
	skipIfShort(t)
	const perCluster, window = 80, 20
	o := smallGraph
	o.M, o.EFConstruction = 16, 200
	f := newFixture(t, o)
	for cluster := range testrun.Count(2*window, 20*window) {
		center, values := f.random.Perm(f.Dim), make([]float64, f.Dim)
		for range perCluster {
			for i := range values {
				values[i] = float64(center[i]) + f.random.NormFloat64()/10
			}
			f.add(f.blob(values...))
		}
		if cluster >= window {
			for _, ref := range f.refs[:perCluster] {
				f.Remove(ref)
			}
			f.refs, f.blobs = f.refs[perCluster:], f.blobs[perCluster:]
		}
		f.settle()
	}
	missed := 0
	for i, blob := range f.blobs {
		if f.nearest(blob, 1, useGraph)[0].Ref != f.refs[i] {
			missed++
		}
	}
	require.Less(t, missed, len(f.refs)/100)
}
