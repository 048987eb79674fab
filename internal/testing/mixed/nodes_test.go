//go:build integration && !race

package mixed

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// maxResident is the most memory that a node may use, in bytes. The data takes a few MiB.
const maxResident = 768 << 20

// commonArgs are the directives of every node. The limit on values bounds the table of LCS.
var commonArgs = []string{"--enable-debug-command", "yes", "--proto-max-bulk-len", "16mb", "--stream-idmp-duration", "86400", "--repl-diskless-sync-delay", "0"}

// nodes are a primary with an AOF and its replica.
type nodes struct {
	target
	t                *testing.T
	bin              testserver.Binary
	primary, replica *testserver.Server
}

func startNodes(t *testing.T, cluster, pinned bool, loops int, ring string) *nodes {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	n := &nodes{t: t, bin: bin, target: target{cluster: cluster, pinned: pinned, id: strings.Repeat("0", 40)}}
	args := append(slices.Clone(commonArgs), "--io-threads", strconv.Itoa(loops), "--io-uring", ring)
	args = append(args, "--list-compress-depth", "1", "--list-max-listpack-size", "-1")
	if cluster {
		args = append(args, "--cluster-enabled", "yes", "--cluster-databases", "16", "--cluster-node-timeout", "60000")
	}
	if pinned {
		args = append(args, "--cluster-pinned-from", "1")
	}
	n.primary = testserver.Start(t, bin, testserver.Options{Args: append(slices.Clone(args), "--appendonly", "yes")})
	n.replica = testserver.Start(t, bin, testserver.Options{Args: args})
	n.sinkPort = testserver.Start(t, bin, testserver.Options{Args: []string{"--io-threads", "1"}}).Port
	p, r, port := open(t, n.primary), open(t, n.replica), strconv.Itoa(n.primary.Port)
	defer p.Close()
	defer r.Close()
	if cluster {
		n.id = p.do("CLUSTER", "MYID").Str
		require.NoError(t, testserver.Form(testserver.Shards(1), n.primary, n.replica))
		require.NoError(t, testserver.StartReplication(n.replica, n.primary))
	} else {
		r.do("REPLICAOF", "127.0.0.1", port)
	}
	p.do("FUNCTION", "LOAD", library)
	n.awaitReplica()
	return n
}

// compressAlways makes both nodes compress every flat value before each command.
func (n *nodes) compressAlways() {
	for _, s := range []*testserver.Server{n.replica, n.primary} {
		require.Equal(n.t, "OK", n.ask(s, "DEBUG", "COMPRESS-VALUES", "ALWAYS", "1"))
	}
	n.ask(n.primary, "SET", "probe", "text")
	require.Equal(n.t, "1", infoField(n.ask(n.primary, "INFO", "memory"), "compressed_keys"))
	n.ask(n.primary, "DEL", "probe")
}

// abort fails the test and prints the goroutines of both nodes.
func (n *nodes) abort(err error) {
	for name, s := range map[string]*testserver.Server{"primary": n.primary, "replica": n.replica} {
		if s.Signal(syscall.SIGQUIT) == nil {
			select {
			case <-s.Exited():
			case <-time.After(patience):
			}
		}
		n.t.Logf("log of the %s:\n%s", name, s.Log())
	}
	n.t.Fatal(err)
}

// await polls until a condition holds.
func (n *nodes) await(what string, holds func() bool) {
	for range poll.Attempts() {
		if holds() {
			return
		}
	}
	n.abort(fmt.Errorf("timeout while waiting until %s", what))
}

// ask returns the text of a reply, or "" if the node is busy or loading.
func (n *nodes) ask(s *testserver.Server, args ...string) string {
	v, err := s.Do(args...)
	if err != nil && !strings.Contains(err.Error(), "BUSY") && !strings.Contains(err.Error(), "LOADING") {
		n.abort(err)
	}
	if err != nil {
		return ""
	}
	return v.Str
}

func (n *nodes) checkMemory() {
	for _, s := range []*testserver.Server{n.primary, n.replica} {
		if rss, _ := strconv.Atoi(infoField(n.ask(s, "INFO", "memory"), "used_memory_rss")); rss > maxResident {
			n.abort(fmt.Errorf("%s uses %d MiB", s.Addr, rss>>20))
		}
	}
}

func (n *nodes) awaitClients() {
	n.await("the commands of closed connections have ended", func() bool {
		return strings.Count(n.ask(n.primary, "CLIENT", "LIST", "TYPE", "normal"), "\n") == 1
	})
}

// settle waits until the data no longer changes.
func (n *nodes) settle() {
	n.awaitClients()
	n.ask(n.primary, "CONFIG", "SET", "maxmemory", "0", "busy-reply-threshold", "5000")
	time.Sleep(shortTTL + 2*time.Millisecond)
	n.awaitReplica()
	n.await("no snapshot runs", func() bool {
		info := n.ask(n.primary, "INFO", "persistence")
		return infoField(info, "rdb_bgsave_in_progress")+infoField(info, "aof_rewrite_in_progress")+infoField(info, "aof_rewrite_scheduled") == "000"
	})
}

func (n *nodes) awaitReplica() {
	n.await("the replica has caught up", func() bool {
		p, r := n.ask(n.primary, "INFO", "replication"), n.ask(n.replica, "INFO", "replication")
		return infoField(r, "master_link_status") == "up" && infoField(r, "master_replid") == infoField(p, "master_replid") &&
			infoField(r, "master_repl_offset") == infoField(p, "master_repl_offset")
	})
}

// compare checks that the replica, the AOF and an RDB file have the primary's data.
func (n *nodes) compare() {
	want := digestOf(n.t, n.primary)
	check := func(name string, s *testserver.Server) {
		if diff := want.differences(digestOf(n.t, s)); diff != "" {
			n.t.Errorf("the primary (-) and %s (+) differ:\n%s", name, diff)
		}
	}
	n.awaitReplica()
	check("its replica", n.replica)
	if failed := infoField(n.ask(n.replica, "INFO", "stats"), "unexpected_error_replies"); failed != "0" {
		n.t.Errorf("%s commands failed on the replica:\n%s", failed, n.replica.Log())
	}

	dir, err := os.MkdirTemp("", "mixed-")
	require.NoError(n.t, err)
	defer func() {
		if n.t.Failed() {
			n.t.Logf("the primary's files are kept in %s", dir)
		} else {
			os.RemoveAll(dir)
		}
	}()
	n.ask(n.primary, "SAVE")
	require.NoError(n.t, os.Rename(filepath.Join(n.primary.Dir, "dump.rdb"), filepath.Join(dir, "dump.rdb")))
	require.NoError(n.t, os.CopyFS(filepath.Join(dir, "appendonlydir"), os.DirFS(filepath.Join(n.primary.Dir, "appendonlydir"))))
	for _, file := range []struct{ name, appendOnly string }{{"its RDB file", "no"}, {"its AOF", "yes"}} {
		s, err := testserver.Launch(n.bin, testserver.Options{Dir: dir, Args: append(slices.Clone(commonArgs), "--io-threads", "1", "--appendonly", file.appendOnly)})
		require.NoError(n.t, err, file.name)
		defer s.Kill()
		check(file.name, s)
	}
	if n.t.Failed() {
		n.t.FailNow()
	}
}
