package main

import (
	"flag"
	"log"
	"os"
	"runtime"
	"runtime/pprof"
	"slices"
)

const (
	queryCount   = 1000
	k            = 10
	m            = 16
	targetRecall = 0.95
)

var efConstruction = flag.Int("ef-construction", 200, "EF_CONSTRUCTION of all graphs")

type dataset struct {
	path           string
	dim            int
	blobs, queries [][]byte
}

func main() {
	var d dataset
	flag.StringVar(&d.path, "data", "", "the file of vectors")
	flag.IntVar(&d.dim, "dim", 384, "their dimensions")
	count := flag.Int("count", 100_000, "how many vectors to index")
	replaced := flag.Int("replaced", 5000, "the size of the index whose vectors are replaced ten times")
	program := flag.String("python", "python3", "a Python with hnswlib and faiss-cpu")
	profile := flag.String("cpuprofile", "", "write a CPU profile to this file")
	flag.Parse()
	log.SetFlags(0)
	if d.path == "" || d.dim < 1 || *replaced < 1 || *count <= *replaced {
		log.Fatal("-data is required, -dim and -replaced must be positive, and -count must be above -replaced")
	}
	blobs := slices.Collect(slices.Chunk(must(os.ReadFile(d.path)), 4*d.dim))
	if len(blobs) < *count+queryCount {
		log.Fatalf("%s has %d vectors, but %d are needed", d.path, len(blobs), *count+queryCount)
	}
	d.blobs, d.queries = blobs[:*count], blobs[len(blobs)-queryCount:]
	runtime.GOMAXPROCS(1)
	if *profile != "" {
		check(pprof.StartCPUProfile(must(os.Create(*profile))))
		defer pprof.StopCPUProfile()
	}

	peers := startPython(*program, &d)
	exact := compareFlat(&d, peers)
	graph, buildSeconds := compareGraphs(&d, peers, exact)
	measureFilters(graph)
	measureRestart(graph, buildSeconds)
	measureReplacements(&d, *replaced)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
