//go:build oracle && linux

package series_test

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

var (
	seriesCount = flag.Int("series", 10_000, "the number of series in BenchmarkAgainstRedis")
	sampleCount = flag.Int("samples", 10_000, "the samples of each series in BenchmarkAgainstRedis")
)

const (
	templates = 100 // distinct series, of which the others are copies
	epoch     = 1_700_000_000_000
	interval  = 10_000
	hour      = 3_600_000
)

// BenchmarkAgainstRedis reports this server's CPU time and memory as a multiple of those of Redis 8.8 with
// redistimeseries.so from the directory ORACLE_MODULES:
//
//	go test -tags oracle -run '^$' -bench AgainstRedis -benchtime 1x -v ./internal/datatype/timeseries/series
func BenchmarkAgainstRedis(b *testing.B) {
	p := pair{b: b, module: startModule(b), ours: startOurs(b), r: rand.New(rand.NewPCG(1, 1))}
	memory := func(field string) func(*node) float64 {
		return func(n *node) float64 { return float64(client.InfoNumber(n.do("INFO", "memory").Str, field)) / 1e6 }
	}
	reportMemory, reportRSS := p.growth("MB", memory("used_memory")), p.growth("MB", memory("used_memory_rss"))
	p.fill()
	reportMemory("memory")
	reportRSS("RSS")

	p.measure("ADD", 10_000, 100, func() []string { return p.appendSample([]string{"TS.ADD"}) })
	p.measure("MADD-100", 3000, 10, func() []string {
		args := []string{"TS.MADD"}
		for range 100 {
			args = p.appendSample(args)
		}
		return args
	})
	reportMemory("memory-after")
	reportRSS("RSS-after")

	query := func(format string, choices int) func() []string {
		return func() []string { return strings.Fields(fmt.Sprintf(format, p.r.IntN(choices))) }
	}
	n, groups := *seriesCount, max(*seriesCount/templates, 1)
	lastHour := fmt.Sprint(epoch + p.metrics[0].step*interval - hour)
	for _, kind := range []string{"avg", "max", "twa"} {
		p.measure("RANGE-"+kind, 500, 10, query("TS.RANGE %d - + AGGREGATION "+kind+" 3600000", n))
	}
	p.measure("REVRANGE", 500, 10, query("TS.REVRANGE %d - + AGGREGATION avg 3600000", n))
	p.measure("RANGE-hour", 2000, 10, query("TS.RANGE %d "+lastHour+" + AGGREGATION avg 60000", n))
	p.measure("MRANGE", 60, 1, query("TS.MRANGE - + AGGREGATION avg 3600000 FILTER host=%d", groups))
	p.measure("MRANGE-hour", 200, 1, query("TS.MRANGE "+lastHour+" + AGGREGATION avg 60000 FILTER host=%d", groups))
	p.measure("GROUPBY", 60, 1, query("TS.MRANGE - + AGGREGATION avg 3600000 FILTER host=%d GROUPBY kind REDUCE max", groups))
	p.measure("ADD-late", 200, 100, func() []string {
		i := p.r.IntN(n)
		late := epoch + p.metrics[i].step*interval - p.r.IntN(hour)
		return []string{"TS.ADD", strconv.Itoa(i), strconv.Itoa(late), "50", "ON_DUPLICATE", "LAST"}
	})
	b.ReportMetric(0, "ns/op")
}

// The kinds of metrics.
const (
	gauge   = iota // a random walk with two decimals
	counter        // a growing integer
	status         // rarely changes
	latency        // random, with three decimals
	kinds
)

// metric generates the samples of a series. A tenth of its timestamps are a few milliseconds off.
type metric struct {
	kind, step int
	value      float64
}

func (m *metric) next(r *rand.Rand) (timestamp, value string) {
	switch m.kind {
	case gauge:
		m.value = math.Round(100*m.value+20*r.NormFloat64()) / 100
	case counter:
		m.value += float64(r.IntN(1000))
	case status:
		if r.IntN(50) == 0 {
			m.value = float64(r.IntN(8))
		}
	case latency:
		m.value = math.Round(1e5*r.ExpFloat64()) / 1000
	}
	m.step++
	t := epoch + m.step*interval
	if r.IntN(10) == 0 {
		t += r.IntN(20)
	}
	return strconv.Itoa(t), strconv.FormatFloat(m.value, 'f', -1, 64)
}

type pair struct {
	b            *testing.B
	ours, module *node
	r            *rand.Rand
	metrics      []metric
	turn         int
}

// fill has the module compress the templates, and restores copies of them on both servers.
func (p *pair) fill() {
	p.metrics = make([]metric, *seriesCount)
	for template := range templates {
		m := metric{kind: template % kinds, value: 50}
		add := []string{"TS.MADD"}
		for range *sampleCount {
			t, v := m.next(p.r)
			add = append(add, "template", t, v)
		}
		p.module.do("TS.CREATE", "template")
		p.module.do(add...)
		payload := p.module.do("DUMP", "template").Str
		p.module.do("DEL", "template")
		for i := template; i < len(p.metrics); i += templates {
			p.metrics[i] = m
			restore := testserver.AppendCommand(nil, "RESTORE", strconv.Itoa(i), "0", payload)
			label := fmt.Sprintf("TS.ALTER %d LABELS host %d metric %d kind %d", i, i/templates, template, m.kind)
			p.send(testserver.AppendCommand(restore, strings.Fields(label)...), 2)
		}
	}
}

// appendSample appends a key, a timestamp and a value. The series take turns.
func (p *pair) appendSample(args []string) []string {
	p.turn = (p.turn + 1) % len(p.metrics)
	t, v := p.metrics[p.turn].next(p.r)
	return append(args, strconv.Itoa(p.turn), t, v)
}

// send sends a pipeline to both servers in turn. Their replies must have equal lengths and no errors.
func (p *pair) send(batch []byte, commands int) {
	var elements [2]int
	for i, n := range []*node{p.ours, p.module} {
		require.NoError(p.b, n.conn.SendRaw(batch))
		for range commands {
			v, err := n.conn.Receive()
			require.NoError(p.b, err)
			elements[i] += p.count(v)
		}
	}
	require.Equal(p.b, elements[1], elements[0])
}

func (p *pair) count(v testserver.Value) int {
	if v.IsError() {
		p.b.Fatal(v.Str)
	}
	n := 1
	for _, element := range v.Elems {
		n += p.count(element)
	}
	return n
}

func (p *pair) measure(name string, rounds, pipeline int, command func() []string) {
	report := p.growth("µs", func(n *node) float64 { return n.cpuTime() / 1e3 / float64(rounds*pipeline) })
	var batch []byte
	for range rounds {
		batch = batch[:0]
		for range pipeline {
			batch = testserver.AppendCommand(batch, command()...)
		}
		p.send(batch, pipeline)
	}
	report(name)
}

// growth returns a function that reports how much a quantity has grown on both servers since this call.
func (p *pair) growth(unit string, read func(*node) float64) func(name string) {
	oursBefore, moduleBefore := read(p.ours), read(p.module)
	return func(name string) {
		ours, module := read(p.ours)-oursBefore, read(p.module)-moduleBefore
		p.b.Logf("%s: %.2f %s against %.2f, ratio %.2f", name, ours, unit, module, ours/module)
		p.b.ReportMetric(ours/module, name)
	}
}

// cpuTime sums the nanoseconds of the server's threads.
func (n *node) cpuTime() (sum float64) {
	files, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", n.server.PID()))
	require.NoError(n.t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(n.t, err)
		var spent float64
		_, err = fmt.Sscan(string(text), &spent)
		require.NoError(n.t, err)
		sum += spent
	}
	return sum
}
