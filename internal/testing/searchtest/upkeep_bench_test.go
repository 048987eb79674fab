package searchtest_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

var benchDocuments = flag.Int("documents", 300_000, "the number of documents in BenchmarkUpkeep")

// randomText returns texts of some length from a vocabulary of 50,000 words.
func randomText(words int) func() string {
	r, pool := rand.New(rand.NewPCG(1, 1)), make([]string, 200_000+words)
	for i := range pool {
		word := rand.New(rand.NewPCG(r.Uint64N(50_000), 2))
		for range 7 {
			pool[i] += string("abcdefghilmnoprstu"[word.IntN(18)])
		}
	}
	return func() string { return strings.Join(pool[r.IntN(200_000):][:words], " ") }
}

// timed returns the elapsed time of f, and the CPU time of the process meanwhile.
func timed(b *testing.B, f func()) (elapsed, cpu time.Duration) {
	used := func() time.Duration {
		var usage syscall.Rusage
		require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	began, before := time.Now(), used()
	f()
	return time.Since(began), used() - before
}

// BenchmarkUpkeep compares a restart with an index file, and FT.ALTER, with a restart without the file.
func BenchmarkUpkeep(b *testing.B) {
	n, text := startNode(b, "search-timeout 0"), randomText(150)
	pipelineWrites(n, *benchDocuments, func(i int) []string {
		return []string{"HSET", fmt.Sprint("k", i), "body", text(), "shelf", fmt.Sprint(i % 100), "color", fmt.Sprint(i % 10)}
	})
	n.line("FT.CREATE i SCHEMA body TEXT shelf TAG")
	n.count("*")
	n.line("SAVE")
	poll.Until(b, func() bool { return infoNumber(n, "search", "search_indexes_saved") == 1 }, "the file")
	restart := func() (elapsed, cpu time.Duration) {
		n.stop()
		return timed(b, func() {
			n.start()
			require.Equal(b, fmt.Sprint(*benchDocuments), n.count("*"))
		})
	}
	withFile, withFileCPU := restart()
	alter, alterCPU := timed(b, func() {
		n.line("FT.ALTER i SCHEMA ADD color TAG")
		n.count("@color:{1}")
	})
	files, _ := filepath.Glob(filepath.Join(n.Dir, "search-*.index"))
	require.NoError(b, os.Remove(files[0]))
	rebuild, rebuildCPU := restart()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(rebuild.Seconds(), "rebuild-s")
	b.ReportMetric(withFile.Seconds(), "restart-s")
	b.ReportMetric(alter.Seconds(), "alter-s")
	b.ReportMetric(withFile.Seconds()/rebuild.Seconds(), "restart/rebuild")
	b.ReportMetric(withFileCPU.Seconds()/rebuildCPU.Seconds(), "restart/rebuild-cpu")
	b.ReportMetric(alterCPU.Seconds()/rebuildCPU.Seconds(), "alter/rebuild-cpu")
}

// BenchmarkAmend measures the CPU time of an HINCRBY and its indexing, including the client and merges.
func BenchmarkAmend(b *testing.B) {
	for _, words := range []int{100, 3000, 30_000} {
		b.Run(fmt.Sprint(words, "-words"), func(b *testing.B) {
			const documents, rounds = 500, 200
			n, text := startNode(b), randomText(words)
			n.line("FT.CREATE i SCHEMA body TEXT likes NUMERIC")
			pipelineWrites(n, documents, func(i int) []string { return []string{"HSET", fmt.Sprint("k", i), "body", text()} })
			round := func() {
				pipelineWrites(n, documents, func(i int) []string { return []string{"HINCRBY", fmt.Sprint("k", i), "likes", "1"} })
				n.count("@likes:[1 1]")
			}
			round()
			time.Sleep(2 * time.Second) // the merges of the first writes end
			_, cpu := timed(b, func() {
				for range rounds {
					round()
				}
			})
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(cpu.Microseconds())/(documents*rounds), "cpu-µs/update")
		})
	}
}
