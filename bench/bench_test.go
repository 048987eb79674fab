//go:build linux

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestMedian(t *testing.T) {
	require.Zero(t, median(nil))
	require.Equal(t, 2.0, median([]float64{3, 1, 2}))
	require.Equal(t, 2.5, median([]float64{4, 3, 1, 2}))
}

func TestReportKeepsRatiosAndDraws(t *testing.T) {
	var out bytes.Buffer
	r := &Report{Order: []string{"clusternode", "redis"}, Processor: "b<c", out: &out}
	s := samples{}
	for _, v := range []float64{1, 3, 2, 1, 3, 2} {
		s.add("server CPU", "clusternode", v)
		s.add("server CPU", "redis", 2*v)
		s.add("requests/s", "clusternode", 10*v)
		s.add("requests/s", "redis", 10*v)
		r.addOps("GET 64 B, pipeline 16", s)
	}
	r.add(Row{Section: limitSection, Case: "4 KiB values", Unit: "MiB", Values: map[string]float64{"clusternode": 100, "redis": 80}, Less: true})
	r.finishSection()
	require.Contains(t, out.String(), "0.500 (0.500-0.500) win")
	require.Equal(t, 0.5, r.Rows[1].Ratio)
	require.Equal(t, 1.25, r.Rows[len(r.Rows)-1].Ratio)
	require.Contains(t, out.String(), "GET 64 B, pipeline 16")
	chart := r.chart()
	require.Contains(t, chart, "Peak with maxmemory 100mb, 4 KiB values")
	require.Contains(t, chart, "b&lt;c")
	require.Equal(t, 2, strings.Count(chart, "<text x=\"420\""), chart)
	require.Contains(t, r.table(), "| GET 64 B, pipeline 16 | µs | 2.00 | 4.00 | *0.50* (0.50–0.50) |  |\n")
	require.Contains(t, r.table(), "| MiB | 100 | 80.0 | 1.25 |  |\n")

	path := t.TempDir() + "/r.json"
	require.NoError(t, r.writeJSON(path))
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(data), `"smaller_is_better": true`)
}

func TestAxisIsSymmetric(t *testing.T) {
	require.InDelta(t, axis(1)-axis(0.5), axis(2)-axis(1), 1e-9)
	require.Equal(t, axis(100), axis(axisSpan))
}

// TestProcessFigures reads this process' own.
func TestProcessFigures(t *testing.T) {
	testrun.Tier2(t)
	before, err := processCPU(os.Getpid())
	require.NoError(t, err)
	for end := time.Now().Add(5 * time.Millisecond); time.Now().Before(end); {
	}
	after, err := processCPU(os.Getpid())
	require.NoError(t, err)
	require.Greater(t, after, before)
	rss, err := resident(os.Getpid())
	require.NoError(t, err)
	require.Greater(t, rss, int64(1<<20))
	require.GreaterOrEqual(t, watchPeak(os.Getpid()).end(), rss/2)
}

func TestRatioIsToTheBestVariantOfTheBestServer(t *testing.T) {
	row := Row{Rounds: map[string][]float64{"ours": {6}, "a": {4}, "a@2": {12}, "b": {8}, "b@2": {3}}}
	row.estimate("ours")
	require.Equal(t, 0.5, row.Ratio)
	row.Less = true
	row.estimate("ours")
	require.Equal(t, 2.0, row.Ratio)
	require.Equal(t, map[string]float64{"ours": 6, "a": 4, "b": 3}, row.Values)
}

func TestBalancedOrder(t *testing.T) {
	var orders []string
	for n := range 6 {
		orders = append(orders, string(balanced([]byte("abc"), n)))
	}
	require.ElementsMatch(t, []string{"abc", "acb", "bac", "bca", "cab", "cba"}, orders)
}

func TestSelfComparisonNeedsNineOfTenCPURows(t *testing.T) {
	var out bytes.Buffer
	r := &Report{out: &out, Rows: []Row{{Section: "ops: p99", Less: true, Ratio: 3}}}
	for _, ratio := range []float64{0.95, 1.05, 1, 1, 1, 1, 1, 1, 1, 1.06} {
		r.Rows = append(r.Rows, Row{Section: "ops: server CPU", Less: true, Ratio: ratio})
	}
	require.NoError(t, r.checkNoise())
	require.Contains(t, out.String(), "9 of 10 CPU rows")
	r.Rows[1].Ratio = 0.94
	require.Error(t, r.checkNoise())
}

func TestUpdateKeepsOtherRows(t *testing.T) {
	day := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	r := &Report{When: day, Rows: []Row{{Case: "a", Ratio: 1}, {Case: "b", Ratio: 1}}}
	require.Error(t, r.update(&Report{Order: []string{"other"}}))
	require.NoError(t, r.update(&Report{When: day.AddDate(0, 0, 1), Rows: []Row{{Case: "c", Ratio: 3}, {Case: "a", Ratio: 2}}}))
	require.Equal(t, []Row{{Case: "a", Ratio: 2}, {Case: "b", Ratio: 1}, {Case: "c", Ratio: 3}}, r.Rows)
	require.Contains(t, r.provenance(), "from 2026-01-01 to 2026-01-02")
	require.Contains(t, r.provenance(), "less precise method")
}

func TestThreeDigits(t *testing.T) {
	for v, want := range map[float64]string{0.01234: "0.0123", 9.996: "10.0", 999.6: "1,000", 2345678: "2,350,000"} {
		require.Equal(t, want, threeDigits(v))
	}
}

func TestWorkloadsHaveDifferentTitles(t *testing.T) {
	seen := map[string]bool{}
	for _, d := range deployments(1000) {
		for _, w := range d.workloads {
			require.False(t, seen[d.title(w)], d.title(w))
			seen[d.title(w)] = true
		}
	}
}

// TestDocsShowTheRecordedRun fails after a generated table was edited. "go run ./bench -draw bench/results.json -record" restores it.
func TestDocsShowTheRecordedRun(t *testing.T) {
	r, err := readReport(filepath.Join("..", resultsJSON))
	require.NoError(t, err)
	files, err := r.recordedFiles("..")
	require.NoError(t, err)
	for path, want := range files {
		got, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, want, string(got), path)
	}
	require.Equal(t, 2+len(headlines), strings.Count(r.headline(), "\n"))
}
