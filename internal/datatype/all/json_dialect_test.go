package all_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"

	"github.com/stretchr/testify/require"
)

// jsonSource is a server that replicates JSON writes verbatim, with its results for dialectWrites.
type jsonSource struct{ name, version, want string }

var jsonSources = []jsonSource{
	{"redis", "7.2.4", `{} [true,0,[2]] 0.21659939713061338`}, // release 0.3.0
	{"redis", "8.8.0", `missing [true,0,[2]] 0.21659939713061335`},
	{"valkey", "9.1.0", `{} [false,0.0,[1,2]] 0.21659939713061338`},
}

const dialectWrites = `MULTI;JSON.SET a $ {"m":1};json.del a $.m;EXEC;JSON.SET b $ [true,1.5,[1,2]];JSON.CLEAR b $[0];` +
	`JSON.CLEAR b $[1];JSON.ARRTRIM b $[2] -1 5;JSON.SET c $ 0.21659939713061338;SET end 1`

func encodeWrites(writes string) (b []byte) {
	for command := range strings.SplitSeq(writes, ";") {
		b = testserver.AppendCommand(b, strings.Fields(command)...)
	}
	return b
}

func (s jsonSource) check(n *node) {
	n.t.Helper()
	n.awaitKey("end")
	require.Equal(n.t, s.want, n.sortedJSON("a")+" "+n.sortedJSON("b")+" "+n.sortedJSON("c"))
}

func (s jsonSource) emptyRDB() string {
	return fmt.Sprintf("REDIS0011\xfa%c%s-ver\x05%s\xff%s", len(s.name)+4, s.name, s.version, make([]byte, 8))
}

// feed makes n a replica of a mock of the source, and returns the connection for its stream.
func (s jsonSource) feed(n *node, partial bool) net.Conn {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(n.t, err)
	n.t.Cleanup(func() { listener.Close() })
	links := make(chan net.Conn, 1)
	go func() {
		for {
			nc, err := listener.Accept()
			if err != nil {
				return
			}
			go s.serve(nc, partial, links)
		}
	}()
	host, port, _ := net.SplitHostPort(listener.Addr().String())
	n.do("REPLICAOF", host, port)
	n.awaitInfo("master_link_status", "up")
	return <-links
}

func (s jsonSource) serve(nc net.Conn, partial bool, links chan<- net.Conn) {
	defer nc.Close()
	for in := bufio.NewReader(nc); ; {
		v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
		if err != nil {
			return
		}
		has := func(word string) bool {
			return slices.ContainsFunc(v.Elems, func(e resp.Value) bool { return e.Str == word })
		}
		switch {
		case has("HELLO"):
			_, _ = nc.Write(testserver.AppendCommand(nil, "server", s.name, "version", s.version))
		case has("version") && s.version == "8.8.0":
			fmt.Fprint(nc, "-ERR Unrecognized REPLCONF option: version\r\n")
		case has("PSYNC"):
			if partial {
				fmt.Fprint(nc, "+CONTINUE\r\n")
			} else {
				fmt.Fprintf(nc, "+FULLRESYNC %s 0\r\n$%d\r\n%s", strings.Repeat("a", 40), len(s.emptyRDB()), s.emptyRDB())
			}
			links <- nc
			_, _ = in.WriteTo(io.Discard)
		default:
			fmt.Fprint(nc, "+OK\r\n")
		}
	}
}

func TestJSONDialectReachesChainedReplicasAndTheAOF(t *testing.T) {
	testrun.Tier2(t)
	for i, s := range jsonSources {
		for _, partial := range []bool{false, true} {
			t.Run(fmt.Sprint(s.version, " partial ", partial), func(t *testing.T) {
				t.Parallel()
				n := start(t, "--appendonly", "yes")
				if partial {
					jsonSources[(i+1)%len(jsonSources)].feed(n, false)
				}
				link := s.feed(n, partial)
				chained := start(t).replicate(n)
				_, err := link.Write(encodeWrites(dialectWrites))
				require.NoError(t, err)
				s.check(n)
				s.check(chained)
				n.awaitInfo("aof_rewrite_scheduled", "0")
				n.awaitInfo("aof_rewrite_in_progress", "0")
				n.stop()
				s.check(startIn(t, n.dir, "--appendonly", "yes"))
			})
		}
	}
}

func TestJSONForeignAOFGivesTheSameDataAtEveryStart(t *testing.T) {
	testrun.Tier2(t)
	for _, s := range jsonSources {
		dir := t.TempDir()
		require.NoError(t, os.Mkdir(filepath.Join(dir, "appendonlydir"), 0o700))
		for name, content := range map[string]string{
			"manifest":   "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n",
			"1.base.rdb": s.emptyRDB(),
			"1.incr.aof": string(encodeWrites(dialectWrites)),
		} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, "appendonlydir", "appendonly.aof."+name), []byte(content), 0o600))
		}
		for _, starts := range (words{"1", "2"}) {
			n := startIn(t, dir, "--appendonly", "yes")
			s.check(n)
			require.Equal(t, starts, n.do("INCR", "starts").Str)
			n.stop()
		}
	}
}

func TestJSONFilterFromValkeyIsReportedAsDivergence(t *testing.T) {
	n := start(t)
	_, err := jsonSources[2].feed(n, false).Write(encodeWrites("JSON.SET k $ [1];JSON.DEL k $[?(@>0)]"))
	require.NoError(t, err)
	n.awaitInfo("replica_diverged_command", "json.del")
	require.Equal(t, "[1]", n.sortedJSON("k"))
}
