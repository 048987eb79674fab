package main

import (
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
)

var (
	data         = flag.String("data", "", "a `file` with one document on each line")
	cranfield    = flag.String("cranfield", "", "a `directory` with cran.all.1400, cran.qry and cranqrel")
	python       = flag.String("python", "python3", "a Python `interpreter` with the package tantivy")
	rounds       = flag.Int("rounds", 5, "the number of measurements of each row")
	queries      = flag.Int("queries", 2000, "the number of queries of each kind")
	replacements = flag.Int("replacements", 10, "how often to replace every document at the end")
	only         = flag.String("only", "", "measure only the queries whose name has this `prefix`")
	profile      = flag.String("cpuprofile", "", "write a CPU profile to this `file`")
)

func main() {
	flag.Parse()
	if *data == "" && *cranfield == "" || *rounds < 1 || *queries < 1 {
		flag.Usage()
		os.Exit(2)
	}
	runtime.GOMAXPROCS(1)
	if *profile != "" {
		check(pprof.StartCPUProfile(must(os.Create(*profile))))
		defer pprof.StopCPUProfile()
	}
	tantivy := startPeer(*python)
	defer tantivy.close()
	if *data != "" {
		documents := strings.Split(strings.TrimSpace(string(must(os.ReadFile(*data)))), "\n")
		compareSpeed(tantivy, documents)
		if *replacements > 0 {
			measureGrowth(documents)
		}
	}
	if *cranfield != "" {
		compareRanking(tantivy, *cranfield)
	}
}

// row has one value of each side for each round.
type row struct{ ours, theirs, ratios []float64 }

func (r *row) add(ours, theirs, scale float64) {
	r.ours = append(r.ours, ours*scale)
	r.theirs = append(r.theirs, theirs*scale)
	r.ratios = append(r.ratios, ours/theirs)
}

func (r *row) print(name, unit string) {
	median := func(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
	fmt.Printf("| %s | %s | %.1f | %.1f | %.2f | %.2f to %.2f |\n",
		name, unit, median(r.ours), median(r.theirs), median(r.ratios), slices.Min(r.ratios), slices.Max(r.ratios))
}

func compareSpeed(tantivy *peer, documents []string) {
	all := slices.DeleteFunc(workloads(documents, *queries), func(w workload) bool { return !strings.HasPrefix(w.name, *only) })
	var indexing, size row
	counted, uncounted := make([]row, len(all)), make([]row, len(all))
	fmt.Println(len(documents), "documents")
	for round := range *rounds {
		engine := newEngine()
		ours, theirs := engine.build(documents), tantivy.build(documents)
		indexing.add(ours.Seconds, theirs.Seconds, 1e6/float64(len(documents)))
		size.add(ours.Bytes, theirs.Bytes, 1e-6)
		for i, w := range all {
			ours, theirs = engine.search(w), tantivy.search(w)
			counted[i].add(ours.Seconds, theirs.Seconds, 1e6/float64(len(w.Queries)))
			uncounted[i].add(ours.Seconds, theirs.Uncounted, 1e6/float64(len(w.Queries)))
			if round == 0 {
				fmt.Printf("%s: %d matches, and %d in tantivy\n", w.name, ours.Matches, theirs.Matches)
			}
		}
		engine.index.Close()
	}
	fmt.Println("\n| Work | Unit | clusternode | tantivy | Ratio | Range |\n| --- | --- | ---: | ---: | ---: | ---: |")
	indexing.print("Indexing", "µs per document")
	size.print("Size", "MB")
	for i, w := range all {
		counted[i].print(w.name, "µs per query")
	}
	for i, w := range all {
		uncounted[i].print(w.name+", tantivy not counting", "µs per query")
	}
	fmt.Println()
}

// measureGrowth replaces the documents in random order. The index is idle after every 70,000.
func measureGrowth(documents []string) {
	engine, random := newEngine(), rand.New(rand.NewPCG(3, 4))
	defer engine.index.Close()
	first := engine.build(documents).Bytes
	var last, most float64
	for range *replacements {
		rest := documents
		for ids := range slices.Chunk(random.Perm(len(documents)), 70_000) {
			last = engine.write(rest, ids).Bytes
			most, rest = max(most, last), rest[len(ids):]
		}
	}
	fmt.Printf("Size after replacing every document %d times: %.2f of the first; at most %.2f when idle in between\n",
		*replacements, last/first, most/first)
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
