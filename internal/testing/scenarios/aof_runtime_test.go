//go:build oracle

package scenarios

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestAOFSwitched switches the file on, off and on again while clients write. From the end of the first rewrite on, everything
// acknowledged is in it, also what was written while it was off.
func TestAOFSwitched(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := start(t, bin)
		fill(t, n, mixed{keys: 2000, databases: 2})
		l := newLedger(t, 1)
		quit := make(chan struct{})
		wait := l.write(n, quit)
		for i, on := range []string{"yes", "no", "yes"} {
			require.Equal(t, "OK", n.do("CONFIG", "SET", "appendonly", on).Str)
			n.await("aof_enabled", []string{"1", "0", "1"}[i])
			if on == "yes" {
				n.rewritten()
			}
		}
		require.Equal(t, "OK", n.do("CONFIG", "SET", "appendonly", "yes").Str)
		close(quit)
		wait()
		whole := n.digest()
		require.NoError(t, n.Stop(patience))

		again := startLogged(t, bin, n.Dir)
		require.Equal(t, whole, again.digest())
		require.Zero(t, l.compare(again).lost)
	})
}

// TestAOFOffInTheMiddle switches the file off while it is being written anew, and on again.
func TestAOFOffInTheMiddle(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, bin, "")
		fill(t, n, mixed{keys: 500})
		n.do("CONFIG", "SET", "rdb-key-save-delay", "100000")
		n.do("BGREWRITEAOF")
		n.await("aof_rewrite_in_progress", "1")
		n.do("CONFIG", "SET", "appendonly", "no")
		n.await("aof_rewrite_in_progress", "0")
		n.do("CONFIG", "SET", "rdb-key-save-delay", "0")
		n.do("SET", "written while", "off")
		n.do("CONFIG", "SET", "appendonly", "yes")
		n.rewritten()
		n.do("SET", "written while", "on")
		whole := n.digest()
		n.killed()
		require.Equal(t, whole, n.digest())
	})
}

// TestAOFEnds ends a server under load, by signal and by command: everything acknowledged is there after the next start, even what
// had not been synced.
func TestAOFEnds(t *testing.T) {
	t.Parallel()
	ends := map[string]func(n *node){
		"SIGTERM":         func(n *node) { require.NoError(n.t, n.Signal(syscall.SIGTERM)) },
		"SIGINT":          func(n *node) { require.NoError(n.t, n.Signal(syscall.SIGINT)) },
		"SHUTDOWN":        func(n *node) { _, _ = n.ask("SHUTDOWN") },
		"SHUTDOWN NOSAVE": func(n *node) { _, _ = n.ask("SHUTDOWN", "NOSAVE") },
		"while rewriting": func(n *node) {
			n.do("CONFIG", "SET", "rdb-key-save-delay", "100000")
			n.do("BGREWRITEAOF")
			n.await("aof_rewrite_in_progress", "1")
			_, _ = n.ask("SHUTDOWN") // which does not wait for the rewrite
		},
	}
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		for name, end := range ends {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				n := startLogged(t, bin, "", "--appendfsync", "everysec")
				fill(t, n, mixed{keys: 300})
				l := newLedger(t, 2)
				wait := l.write(n, nil)
				time.Sleep(50 * time.Millisecond)
				end(n)
				select {
				case <-n.Exited():
				case <-time.After(patience):
					t.Fatal("it goes on")
				}
				wait()
				require.NoError(t, n.Restart())
				n.await("loading", "0")
				require.Zero(t, l.compare(n).lost)
			})
		}
	})
}

// TestAOFRewritesItself: the file is written anew when it has grown by auto-aof-rewrite-percentage, not before it has
// auto-aof-rewrite-min-size.
func TestAOFRewritesItself(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, bin, "", "--auto-aof-rewrite-min-size", "200kb", "--auto-aof-rewrite-percentage", "50")
		text := strings.Repeat("x", 1000)
		overwrite := func(times int) {
			for range times {
				n.do("SET", "key", text)
			}
		}
		overwrite(100) // a hundred times the base, but too little
		rewrites := n.info("aof_rewrites")
		n.do("BGREWRITEAOF") // which a rewrite under way would refuse
		n.rewritten()
		require.Equal(t, "0", rewrites)

		overwrite(250)
		n.until("rewrite by itself", func() bool { return n.infoNumber("aof_rewrites") == 2 && n.infoNumber("aof_current_size") < 200_000 })
		n.rewritten()
		n.do("CONFIG", "SET", "auto-aof-rewrite-percentage", "0")
		overwrite(250)
		n.do("CONFIG", "SET", "auto-aof-rewrite-percentage", "100")
		n.until("rewrite after the directive changed", func() bool { return n.infoNumber("aof_rewrites") == 3 })
		n.rewritten()
		whole := n.digest()
		n.killed()
		require.Equal(t, whole, n.digest())
	})
}

// TestAOFSizes: INFO has the sizes that the files have.
func TestAOFSizes(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, bin, "")
		agree := func() {
			t.Helper()
			n.until("sizes in INFO as on the disk", func() bool {
				sum := int64(0)
				for _, p := range parts(t, n.Dir) {
					st, err := os.Stat(aofPath(n.Dir, p.name))
					if err != nil { // a part that has just gone
						return false
					}
					sum += st.Size()
				}
				return n.infoNumber("aof_current_size") == sum
			})
			require.LessOrEqual(t, n.infoNumber("aof_base_size"), n.infoNumber("aof_current_size"))
		}
		fill(t, n, mixed{keys: 500})
		n.rewrites() // real servers leave the empty base of a new folder out
		agree()
		fill(t, n, mixed{keys: 100, seed: 2})
		agree()
		require.Less(t, n.infoNumber("aof_base_size"), n.infoNumber("aof_current_size"))
		n.again()
		agree()
	})
}

// TestAOFBesideDump: a server that writes both files starts from the append only file, which has more; without `appendonly` it
// starts from the dump.
func TestAOFBesideDump(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, bin, "", "--save", "1 10")
		fill(t, n, mixed{keys: 500})
		n.until("dump by its rule", func() bool {
			_, err := os.Stat(filepath.Join(n.Dir, "dump.rdb"))
			return err == nil && n.info("rdb_changes_since_last_save") == "0"
		})
		dumped := n.digest()
		n.rewrites()
		n.do("CONFIG", "SET", "save", "")
		n.do("SET", "later than", "the dump")
		whole := n.digest()
		n.killed()
		require.Equal(t, whole, n.digest())
		n.Crash()

		s := testserver.Start(t, bin, testserver.Options{Dir: n.Dir, Args: directives})
		require.Equal(t, dumped, (&node{t: t, Server: s}).digest())
	})
}
