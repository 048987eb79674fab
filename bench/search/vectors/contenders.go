package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"os"
	"os/exec"
	"strconv"

	"clusternode/arena"
	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/vectors"
	"clusternode/internal/sys/osproc"
)

// contender is an index. Its methods take a range of the vectors or of the queries.
type contender interface {
	add(from, to int) (seconds float64)
	search(from, to, ef int) result
}

type result struct {
	Seconds float64
	Found   [][]vectors.Ref
}

func cpuSeconds(f func()) float64 {
	sysBefore, userBefore, _, _ := osproc.CPUTimes()
	f()
	sys, user, _, _ := osproc.CPUTimes()
	return sys + user - sysBefore - userBefore
}

// ours is a store in the memory that a node would give it.
type ours struct {
	*vectors.Store
	*dataset
	pool   *arena.Pool
	memory *memory.Arena
}

func newOurs(d *dataset, algorithm schema.Algorithm) *ours {
	pool := arena.NewPool(arena.PoolOptions{})
	o := &ours{dataset: d, pool: pool, memory: memory.NewArena(pool)}
	options := schema.VectorOptions{Algorithm: algorithm, Metric: schema.Cosine, Dim: d.dim, M: m, EFConstruction: *efConstruction, EFRuntime: 10}
	o.Store = vectors.New(options, o.memory)
	return o
}

func (o *ours) settle() {
	for o.Maintain() {
	}
}

func (o *ours) add(from, to int) float64 {
	return cpuSeconds(func() {
		for _, blob := range o.blobs[from:to] {
			must(o.Add(blob))
		}
		o.settle()
	})
}

func (o *ours) search(from, to, ef int) result { return o.nearest(from, to, vectors.Options{EF: ef}) }

func (o *ours) nearest(from, to int, options vectors.Options) (r result) {
	view := o.Publish()
	defer view.Release()
	r.Seconds = cpuSeconds(func() {
		for _, blob := range o.queries[from:to] {
			matches := must(must(view.Prepare(blob)).Nearest(context.Background(), k, options))
			refs := make([]vectors.Ref, min(k, len(matches)))
			for i := range refs {
				refs[i] = matches[i].Ref
			}
			r.Found = append(r.Found, refs)
		}
	})
	return r
}

//go:embed peers.py
var peersScript string

// python is the process of the peers. It ends when its input is closed.
type python struct {
	requests *json.Encoder
	replies  *json.Decoder
}

func startPython(program string, d *dataset) *python {
	cmd := exec.Command(program, "-c", peersScript, d.path)
	for _, n := range []int{d.dim, len(d.blobs), queryCount, k, m, *efConstruction} {
		cmd.Args = append(cmd.Args, strconv.Itoa(n))
	}
	cmd.Env = append(os.Environ(), "OMP_NUM_THREADS=1", "OPENBLAS_NUM_THREADS=1")
	cmd.Stderr = os.Stderr
	p := &python{json.NewEncoder(must(cmd.StdinPipe())), json.NewDecoder(must(cmd.StdoutPipe()))}
	check(cmd.Start())
	return p
}

type peer struct {
	*python
	name string
}

func (p peer) call(method string, from, to, ef int) (r result) {
	check(p.requests.Encode(map[string]any{"Call": p.name + " " + method, "From": from, "To": to, "EF": ef}))
	check(p.replies.Decode(&r))
	return r
}

func (p peer) add(from, to int) float64       { return p.call("add", from, to, 0).Seconds }
func (p peer) search(from, to, ef int) result { return p.call("search", from, to, ef) }
