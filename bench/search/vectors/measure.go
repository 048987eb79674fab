package main

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"

	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/vectors"
)

const (
	rounds = 9
	// sample is the number of queries where each needs a scan of our own as its reference.
	sample = 200
)

func (r result) recall(exact result) float64 {
	hits, total := 0, 0
	for i, found := range r.Found {
		total += len(exact.Found[i])
		for _, ref := range found {
			if slices.Contains(exact.Found[i], ref) {
				hits++
			}
		}
	}
	return float64(hits) / float64(total)
}

func (r result) micros() float64 { return 1e6 * r.Seconds / float64(len(r.Found)) }

// compareQueries prints each contender's median time, and the ratio of the first to the fastest other.
func compareQueries(contenders []contender, efs []int, queries int) {
	times := make([][]float64, len(contenders))
	var ratios, medians []float64
	for range rounds {
		var round []float64
		for i, c := range contenders {
			round = append(round, c.search(0, queries, efs[i]).micros())
			times[i] = append(times[i], round[i])
		}
		ratios = append(ratios, round[0]/slices.Min(round[1:]))
	}
	for _, t := range times {
		slices.Sort(t)
		medians = append(medians, t[rounds/2])
	}
	slices.Sort(ratios)
	fmt.Printf("  query %.0f µs, ratio %.2f (%.2f to %.2f)\n", medians, ratios[rounds/2], ratios[0], ratios[rounds-1])
}

func compareFlat(d *dataset, peers *python) (exact result) {
	const queries = 25
	fmt.Println("FLAT [clusternode faiss]")
	flat := newOurs(d, schema.Flat)
	defer flat.pool.Close()
	contenders := []contender{flat, peer{peers, "flat"}}
	for _, c := range contenders {
		c.add(0, len(d.blobs))
	}
	exact = peer{peers, "exact"}.search(0, queryCount, 0)
	compareQueries(contenders, []int{0, 0}, queries)
	fmt.Printf("  recall %.3f, %d bytes per vector\n", flat.search(0, queries, 0).recall(exact), flat.memory.Used()/int64(len(d.blobs)))
	return exact
}

func compareGraphs(d *dataset, peers *python, exact result) (graph *ours, buildSeconds float64) {
	const turn = 10_000
	fmt.Println("HNSW [clusternode hnswlib faiss]")
	graph = newOurs(d, schema.HNSW)
	contenders := []contender{graph, peer{peers, "hnswlib"}, peer{peers, "faiss"}}
	seconds := make([]float64, len(contenders))
	for from := 0; from < len(d.blobs); from += turn {
		for i, c := range contenders {
			seconds[i] += c.add(from, min(from+turn, len(d.blobs)))
		}
	}
	fmt.Printf("  build %.1f s, ratio %.2f, %d bytes per vector\n", seconds, seconds[0]/slices.Min(seconds[1:]), graph.memory.Used()/int64(len(d.blobs)))
	efs, recalls := make([]int, len(contenders)), make([]float64, len(contenders))
	for i, c := range contenders {
		efs[i] = smallestEF(c, exact)
		recalls[i] = c.search(0, queryCount, efs[i]).recall(exact)
	}
	fmt.Printf("  EF %d, recall %.3f\n", efs, recalls)
	compareQueries(contenders, efs, queryCount)
	return graph, seconds[0]
}

// smallestEF returns the EF with which a contender reaches the target recall.
func smallestEF(c contender, exact result) int {
	const limit = 4096
	enough := func(ef int) bool { return c.search(0, queryCount, ef).recall(exact) >= targetRecall }
	low, high := k-1, 4*k
	for high < limit && !enough(high) {
		low, high = high, 2*high
	}
	for high-low > 1 {
		if middle := (low + high) / 2; enough(middle) {
			high = middle
		} else {
			low = middle
		}
	}
	return high
}

// quality describes queries with the default settings.
func (o *ours) quality(allow *vectors.Set) string {
	exact := o.nearest(0, sample, vectors.Options{Allow: allow, Policy: query.Scan})
	r := o.nearest(0, sample, vectors.Options{Allow: allow})
	return fmt.Sprintf("recall %.3f in %.0f µs (scan: %.0f µs)", r.recall(exact), r.micros(), exact.micros())
}

func measureFilters(o *ours) {
	fmt.Println("Default settings\n  no filter:", o.quality(nil))
	shuffled := rand.New(rand.NewPCG(1, 2)).Perm(len(o.blobs))
	for _, oneIn := range []int{2, 5, 10, 100, 10_000} {
		allow := vectors.NewSet(len(o.blobs))
		for _, i := range shuffled[:max(1, len(shuffled)/oneIn)] {
			allow.Add(vectors.Ref(i))
		}
		fmt.Printf("  filter passes %g%%: %s\n", 100/float64(oneIn), o.quality(allow))
	}
}

// measureRestart includes adding the vectors, which a restart does in another order.
func measureRestart(old *ours, buildSeconds float64) {
	var file bytes.Buffer
	view := old.Publish()
	defer view.Release()
	saving := cpuSeconds(func() { check(view.SaveGraph(&file)) })
	fmt.Printf("Saved graph: %d bytes per vector, written in %.2f s\n", file.Len()/view.Len(), saving)
	shuffled := rand.New(rand.NewPCG(3, 4)).Perm(len(old.blobs))
	for _, percent := range []int{0, 5} {
		o := newOurs(old.dataset, schema.HNSW)
		seconds := cpuSeconds(func() {
			for _, i := range shuffled[len(shuffled)*percent/100:] {
				must(o.Add(o.blobs[i]))
			}
			check(o.LoadGraph(bytes.NewReader(file.Bytes())))
			o.settle()
		})
		fmt.Printf("  restart with %d%% deleted: %.2f s, ratio %.3f, %s\n", percent, seconds, seconds/buildSeconds, o.quality(nil))
		o.pool.Close()
	}
}

// measureReplacements ends with the vectors that it began with, so that the recalls are comparable.
func measureReplacements(d *dataset, count int) {
	const times = 10
	o := newOurs(d, schema.HNSW)
	building := o.add(0, count)
	size := o.memory.Used()
	fmt.Printf("Replacing %d vectors %d times\n  before: %s\n", count, times, o.quality(nil))
	refs := make([]vectors.Ref, count)
	for i := range refs {
		refs[i] = vectors.Ref(i)
	}
	random := rand.New(rand.NewPCG(5, 6))
	seconds := cpuSeconds(func() {
		for round := times - 1; round >= 0; round-- {
			for _, i := range random.Perm(count) {
				o.Remove(refs[i])
				refs[i] = must(o.Add(d.blobs[(round*count+i)%len(d.blobs)]))
				o.settle()
			}
		}
	})
	fmt.Printf("  after: %s\n  size ratio %.2f, each time %.1f of a build\n", o.quality(nil), float64(o.memory.Used())/float64(size), seconds/times/building)
}
