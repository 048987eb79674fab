package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"

	"clusternode/internal/search/index"
	"clusternode/internal/search/memory"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/slots"
)

// measurement is the outcome of a build or a workload.
type measurement struct {
	Seconds   float64
	Uncounted float64 // tantivy's seconds without counting the matches
	Bytes     float64
	Matches   int
	Keys      [][]string // of each query's top 10
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

var definition = &schema.Definition{Language: "english", Fields: []schema.Field{{Name: "body", Type: schema.Text, Weight: 1}}}

// engine is the index of this project.
type engine struct {
	heap  memory.Heap
	index *index.Index
}

func newEngine() *engine {
	e := new(engine)
	e.index = index.New(definition, &e.heap)
	return e
}

// write puts all documents under the keys in ids, and then finishes all merges. It publishes in batches,
// as a node does.
func (e *engine) write(documents []string, ids []int) measurement {
	runtime.GC()
	start := cpuSeconds()
	body := [][]byte{nil}
	doc := index.Document{Score: 1, Values: []index.Value{{Present: true, Strings: body}}}
	for i, id := range ids {
		doc.Key = strconv.AppendInt(append(doc.Key[:0], "doc:"...), int64(id), 10)
		doc.Slot, doc.Digest = slots.Slot(id%slots.Count), rand.Uint64()
		body[0] = append(body[0][:0], documents[i]...)
		check(e.index.Put(&doc))
		if i%256 == 255 {
			e.index.Publish()
			e.index.Maintain()
		}
	}
	for e.index.Publish(); e.index.Maintain(); {
	}
	return measurement{Seconds: cpuSeconds() - start, Bytes: float64(e.heap.Used())}
}

func (e *engine) build(documents []string) measurement {
	ids := make([]int, len(documents))
	for i := range ids {
		ids[i] = i
	}
	return e.write(documents, ids)
}

func (e *engine) search(w workload) (m measurement) {
	requests, results := make([]index.Request, len(w.Queries)), make([]index.Result, len(w.Queries))
	for i, words := range w.Queries {
		requests[i] = index.Request{Query: &query.Query{Root: w.tree(words)}, Limit: 10, MaxExpansions: index.AnyExpansions}
	}
	runtime.GC()
	start := cpuSeconds()
	for i := range requests {
		view := e.index.Acquire()
		results[i] = must(view.Search(context.Background(), &requests[i]))
		view.Release()
	}
	m.Seconds = cpuSeconds() - start
	m.Keys = make([][]string, len(results))
	for i, result := range results {
		m.Matches += result.Total
		for _, hit := range result.Hits {
			m.Keys[i] = append(m.Keys[i], hit.Key)
		}
	}
	return m
}

//go:embed peers.py
var peerScript string

// peer is tantivy, in a Python process.
type peer struct {
	process  *exec.Cmd
	requests io.WriteCloser
	replies  *json.Decoder
}

func startPeer(python string) *peer {
	process := exec.Command(python, "-c", peerScript)
	process.Stderr = os.Stderr
	p := &peer{process, must(process.StdinPipe()), json.NewDecoder(must(process.StdoutPipe()))}
	check(process.Start())
	return p
}

func (p *peer) ask(request any) (m measurement) {
	check(json.NewEncoder(p.requests).Encode(request))
	check(p.replies.Decode(&m))
	return m
}

func (p *peer) build(documents []string) measurement {
	return p.ask(map[string]any{"Documents": documents})
}

func (p *peer) search(w workload) measurement { return p.ask(w) }

func (p *peer) close() {
	check(p.requests.Close())
	check(p.process.Wait())
}
