package assess

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

// loader writes a data set in pipelines.
type loader struct {
	t       *testing.T
	conn    *client.Conn
	pending [][]string
	*rand.Rand
}

func load(t *testing.T, addr string, fill func(*loader)) {
	conn, err := client.DialOnce(t.Context(), addr, client.Credentials{})
	require.NoError(t, err)
	defer conn.Close()
	l := &loader{t: t, conn: conn, Rand: rand.New(rand.NewPCG(1, 2))}
	fill(l)
	l.flush()
}

// do queues a command, whose words are separated by spaces.
func (l *loader) do(format string, args ...any) {
	l.pending = append(l.pending, strings.Fields(fmt.Sprintf(format, args...)))
	if len(l.pending) == client.AtOnce {
		l.flush()
	}
}

func (l *loader) flush() {
	_, err := l.conn.All(l.pending...)
	require.NoError(l.t, err)
	l.pending = nil
}

func (l *loader) text(length int) string {
	b := make([]byte, length)
	for i := range b {
		b[i] = 'a' + byte(l.IntN(26))
	}
	return string(b)
}

// skewed returns a number below limit, with each order of magnitude equally likely.
func (l *loader) skewed(limit int) int { return int(math.Pow(float64(limit), l.Float64())) }

// collection writes a collection of one of five types.
func (l *loader) collection(kind int, key string, elements, length int) {
	for i := range elements {
		switch kind % 5 {
		case 0:
			l.do("HSET %s field%d %s", key, i, l.text(length))
		case 1:
			l.do("SADD %s %d%s", key, i, l.text(length-1))
		case 2:
			l.do("ZADD %s %d %d%s", key, l.IntN(1e6), i, l.text(length))
		case 3:
			l.do("RPUSH %s %s", key, l.text(length))
		case 4:
			l.do("XADD %s * sensor %d reading %s", key, i%50, l.text(length))
		}
	}
}

// dataSet writes about n small keys, or a comparable amount of other data.
type dataSet struct {
	name string
	ours bool // it needs types or commands that the reference servers lack
	fill func(l *loader, n int)
}

var dataSets = []dataSet{
	{"small strings", false, func(l *loader, n int) {
		for i := range n {
			l.do("SET k:%d %d%s", i, i, []string{"", " EX 100000"}[i%2])
		}
	}},
	{"huge keys among small ones", false, func(l *loader, n int) {
		for i := range n {
			l.do("SET user:%d %s", i, l.text(20))
		}
		for kind := range 5 {
			l.collection(kind, "huge:"+strconv.Itoa(kind), n/4, 30)
		}
		l.do("SETRANGE huge:string %d x", 30*n)
	}},
	{"mixed types and databases", false, func(l *loader, n int) {
		for i := range n / 25 {
			if i%100 == 0 {
				l.do("SELECT %d", l.skewed(8)-1)
			}
			key := l.text(l.skewed(400)) + strconv.Itoa(i)
			if i%3 == 0 {
				l.do("SET %s %s", key, l.text(l.skewed(20000)))
			} else {
				l.collection(l.IntN(5), key, l.skewed(l.skewed(3000)), l.skewed(200))
			}
			if i%4 == 0 {
				l.do("EXPIRE %s 100000", key)
			}
		}
	}},
	{"uneven elements and pending entries", false, func(l *loader, n int) {
		for i := range n / 10 {
			l.do("HSET session:%d user %d data %s", i, i, l.text(l.skewed(l.skewed(20000))))
			l.do("HSET blobs %d %s", i, l.text(l.skewed(l.skewed(5000))))
			l.do("RPUSH log %s", l.text(1+2000*i/n))
		}
		l.collection(4, "jobs", n/2, 10)
		l.do("XGROUP CREATE jobs workers 0")
		l.do("XREADGROUP GROUP workers one COUNT %d STREAMS jobs >", min(n/2, 100_000))
	}},
	{"newer types", true, func(l *loader, n int) {
		for i := range n / 20 {
			l.do(`JSON.SET doc:%d $ {"name":"%s","tags":["a","b"],"score":%d}`, i, l.text(l.skewed(500)), i)
			l.do("TS.ADD series:%d %d %d", i%20, 1000*i+1, l.IntN(1000))
			l.do("ARSET array %d %s", 3*i, l.text(40))
			l.do("HSETEX fields:%d EX 100000 FIELDS 1 %d %s", i%50, i, l.text(10))
			if i%5 == 0 {
				l.do("VADD vectors VALUES 4 %d %d %d 1 element%d EF 10", l.IntN(99), l.IntN(99), l.IntN(99), i)
			}
		}
		l.do("BF.RESERVE bloom 0.01 %d", 5*n)
		l.do("CF.RESERVE cuckoo %d", 5*n)
		l.do("CMS.INITBYDIM counts %d 4", n/2)
		l.do("TOPK.RESERVE top 10 %d 4 0.9", n/4)
		l.do("TDIGEST.CREATE digest")
	}},
}
