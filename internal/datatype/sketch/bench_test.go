//go:build oracle && linux

package sketch

import (
	"fmt"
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

// BenchmarkAgainstRedis reports this server's CPU time and memory as a multiple of those of Redis 8.8 with
// redisbloom.so from the directory ORACLE_MODULES:
//
//	go test -tags oracle -run '^$' -bench AgainstRedis -benchtime 1x ./internal/datatype/sketch
func BenchmarkAgainstRedis(b *testing.B) {
	dir := os.Getenv("ORACLE_MODULES")
	if dir == "" {
		b.Skip("ORACLE_MODULES is not set")
	}
	const n = 100_000
	twenty := func(word string) string { return strings.Repeat(" "+word, 20) }
	cuckoo := []load{
		{"ADD", "CF.ADD key item", n}, {"INSERT-20", "CF.INSERT key ITEMS" + twenty("item"), n / 5}, {"EXISTS", "CF.EXISTS key item", n},
		{"MEXISTS-20", "CF.MEXISTS key" + twenty("item"), n / 5}, {"DEL", "CF.DEL key item", n},
	}
	cms := []load{
		{"INCRBY", "CMS.INCRBY key item 1", n}, {"QUERY", "CMS.QUERY key item", n}, {"QUERY-20", "CMS.QUERY key" + twenty("item"), n / 5},
		{"MERGE", "CMS.MERGE 0 2 1 2", 100},
	}
	topK := []load{
		{"ADD", "TOPK.ADD key skewed", n}, {"ADD-20", "TOPK.ADD key" + twenty("skewed"), n / 5}, {"INCRBY", "TOPK.INCRBY key skewed 10", n},
		{"QUERY", "TOPK.QUERY key skewed", n}, {"LIST", "TOPK.LIST key", n / 50},
	}
	digest := []load{
		{"ADD-20", "TDIGEST.ADD key" + twenty("real"), n / 5}, {"ADD", "TDIGEST.ADD key real", n}, {"QUANTILE", "TDIGEST.QUANTILE key 0.5 0.99", n},
		{"CDF", "TDIGEST.CDF key real", n}, {"MERGE", "TDIGEST.MERGE 0 2 1 2 OVERRIDE", n / 20},
	}
	for _, c := range []struct {
		name, create string
		keys         int
		loads        []load
	}{
		{"cuckoo/small", "CF.RESERVE %d 1024", 2000, cuckoo}, {"cuckoo/large", "CF.RESERVE %d 4000000", 8, cuckoo},
		{"cms/small", "CMS.INITBYDIM %d 2000 5", 500, cms}, {"cms/large", "CMS.INITBYDIM %d 100000 5", 8, cms},
		{"topk/small", "TOPK.RESERVE %d 10", 2000, topK}, {"topk/large", "TOPK.RESERVE %d 100 2000 7 0.925", 50, topK},
		{"tdigest/100", "TDIGEST.CREATE %d", 200, digest}, {"tdigest/1000", "TDIGEST.CREATE %d COMPRESSION 1000", 20, digest},
	} {
		b.Run(c.name, func(b *testing.B) {
			p := pair{b: b}
			p.servers, p.conns = testserver.StartPair(b, "redis88", testserver.Options{
				Args: []string{"--loadmodule", filepath.Join(dir, "redisbloom.so"), "--save", ""},
			})
			for i := range c.keys {
				p.send(testserver.AppendCommand(nil, strings.Fields(fmt.Sprintf(c.create, i))...), 1)
			}
			for _, l := range c.loads {
				p.measure(l, c.keys)
			}
			b.ReportMetric(p.freedByFlush(0)/p.freedByFlush(1), "memory")
			b.ReportMetric(0, "ns/op")
		})
	}
}

type load struct {
	metric, template string
	commands         int
}

type pair struct {
	b       *testing.B
	servers [2]*testserver.Server
	conns   [2]*testserver.Conn
}

func (p *pair) send(batch []byte, commands int) {
	for _, c := range p.conns {
		require.NoError(p.b, c.SendRaw(batch))
		for range commands {
			if v, err := c.Receive(); err != nil || v.IsError() {
				p.b.Fatal(err, v.Str)
			}
		}
	}
}

// measure sends the same pipelines to both servers in turn. Each load starts with the same keys and items.
func (p *pair) measure(l load, keys int) {
	const pipeline = 100
	r := rand.New(rand.NewPCG(1, 1))
	zipf := rand.NewZipf(r, 1.1, 1, 1e6)
	ours, theirs := p.cpuTime(0), p.cpuTime(1)
	for range l.commands / pipeline {
		var batch []byte
		for range pipeline {
			args := strings.Fields(l.template)
			for i, word := range args {
				switch word {
				case "key":
					args[i] = strconv.Itoa(r.IntN(keys))
				case "item":
					args[i] = "item:" + strconv.Itoa(r.IntN(1e9))
				case "skewed":
					args[i] = "item:" + strconv.FormatUint(zipf.Uint64(), 10)
				case "real":
					args[i] = strconv.FormatFloat(100*r.ExpFloat64(), 'f', 3, 64)
				}
			}
			batch = testserver.AppendCommand(batch, args...)
		}
		p.send(batch, pipeline)
	}
	p.b.ReportMetric((p.cpuTime(0)-ours)/(p.cpuTime(1)-theirs), l.metric)
}

// cpuTime sums the nanoseconds of a server's threads.
func (p *pair) cpuTime(server int) (sum float64) {
	files, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", p.servers[server].PID()))
	require.NoError(p.b, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(p.b, err)
		var n float64
		_, err = fmt.Sscan(string(text), &n)
		require.NoError(p.b, err)
		sum += n
	}
	return sum
}

// freedByFlush measures the keys without the buffers and statistics that the commands have left.
func (p *pair) freedByFlush(server int) float64 {
	do := func(args ...string) string {
		v, err := p.conns[server].Do(args...)
		require.NoError(p.b, err)
		return v.Str
	}
	used := func() int64 { return client.InfoNumber(do("INFO", "memory"), "used_memory") }
	used() // Redis allocates a histogram at the first call of a command
	do("SELECT", "1")
	do("FLUSHDB", "SYNC")
	do("SELECT", "0")
	before := used()
	do("FLUSHDB", "SYNC")
	return float64(before - used())
}
