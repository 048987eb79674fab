package timeseries_test

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"flag"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"
	"clusternode/resp"

	"github.com/stretchr/testify/require"
)

var (
	record = flag.Bool("record", false, "with ORACLE_MODULES, save the replies of RedisTimeSeries")
	rounds = flag.Int("rounds", 10, "with ORACLE_MODULES, the number of random runs")
)

// startModule runs Redis 8.8 with redistimeseries.so from the directory ORACLE_MODULES.
func startModule(t testing.TB) *node {
	dir := os.Getenv("ORACLE_MODULES")
	if dir == "" {
		t.Skip("ORACLE_MODULES is not set")
	}
	bin, err := testserver.Oracle("redis88")
	require.NoError(t, err)
	args := append([]string{"--loadmodule", filepath.Join(dir, "redistimeseries.so")}, testDirectives...)
	_, port, err := net.SplitHostPort(testserver.Start(t, bin, testserver.Options{Args: args}).Addr)
	require.NoError(t, err)
	return node{t: t, port: port}.connect()
}

// pair is this server and the module.
type pair struct {
	*node
	// module runs a command on the module. Without ORACLE_MODULES, it returns the next recorded reply.
	module func(args ...string) resp.Value
	// normalize, if not nil, removes what may differ from a reply. It may be applied more than once.
	normalize func(args []string, reply *resp.Value)
	history   []string // the commands since FLUSHALL
}

// newPair starts both servers. The name is that of the recording.
func newPair(t *testing.T, name string) *pair {
	p := &pair{node: start(t)}
	file := filepath.Join("testdata", name+".gob.gz")
	var replies []resp.Value
	if os.Getenv("ORACLE_MODULES") == "" {
		data, err := os.ReadFile(file)
		require.NoError(t, err)
		z, err := gzip.NewReader(bytes.NewReader(data))
		require.NoError(t, err)
		require.NoError(t, gob.NewDecoder(z).Decode(&replies))
		p.module = func(...string) (v resp.Value) {
			require.NotEmpty(t, replies, "record the replies again")
			v, replies = replies[0], replies[1:]
			return v
		}
		return p
	}
	live := startModule(t)
	p.module = func(args ...string) resp.Value {
		v := live.try(args...)
		if args[0] == "HELLO" { // it has the module's path
			v = resp.Value{}
		}
		if *record {
			replies = append(replies, v)
		}
		return v
	}
	t.Cleanup(func() {
		if *record && !t.Failed() {
			var b bytes.Buffer
			z := gzip.NewWriter(&b)
			require.NoError(t, gob.NewEncoder(z).Encode(replies))
			require.NoError(t, z.Close())
			require.NoError(t, os.MkdirAll("testdata", 0o755))
			require.NoError(t, os.WriteFile(file, b.Bytes(), 0o644))
		}
	})
	return p
}

// both runs a command on both servers, and reports whether the replies are equal. If not, the test fails but continues.
func (p *pair) both(args ...string) bool {
	p.t.Helper()
	if args[0] == "FLUSHALL" {
		p.history = nil
	}
	line := strings.Join(args, " ")
	p.history = append(p.history, line)
	want, got := p.module(args...), p.try(args...)
	if p.normalize != nil {
		p.normalize(args, &want)
		p.normalize(args, &got)
	}
	same := args[0] == "HELLO" || swapsEnds.MatchString(line) && got.Type == want.Type ||
		bytes.Equal(testserver.AppendValue(nil, want), testserver.AppendValue(nil, got))
	if !same {
		p.t.Errorf("%s\n got %v\nwant %v", line, got, want)
		if testing.Verbose() {
			p.t.Log("after " + strings.Join(p.history, " ; "))
		}
	}
	return same
}

// swapsEnds matches the queries for which the module of Redis 8.8 swaps first and last. Redis 8.10 does not.
var swapsEnds = regexp.MustCompile(`(?i)^TS\.M?REVRANGE .* AGGREGATION \S*(first|last)`)
