//go:build oracle

package scenarios

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// loading restarts a killed node, and sends commands as soon as it loads.
func (n *node) loading(commands ...string) {
	n.t.Helper()
	sent := make(chan error, 1)
	go func() {
		err := poll.Every(time.Millisecond, poll.Limit).Wait(func() error {
			v, err := n.ask("INFO", "persistence")
			if err == nil && !strings.Contains(v.Str, "\nloading:1") {
				return errors.New("the node is not loading")
			}
			return err
		})
		if err != nil {
			sent <- err
			return
		}
		for _, c := range commands {
			if _, err := n.ask(strings.Fields(c)...); err != nil {
				sent <- err
				return
			}
		}
		sent <- nil
	}()
	require.NoError(n.t, n.Restart())
	require.NoError(n.t, <-sent)
	n.await("loading", "0")
}

// TestSwitchedWhileLoading: appendonly cannot go off while the file is loaded. There is one writer afterwards.
func TestSwitchedWhileLoading(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, bin, "", "--key-load-delay", "500000")
		const finish = "CONFIG SET key-load-delay 0"
		fill(t, n, mixed{keys: 1000})
		n.rewrites()
		n.Crash()
		n.loading("CONFIG SET appendonly no", finish)
		require.Equal(t, "1", n.info("aof_enabled"))
		for i := range 10 {
			n.do("RPUSH", "list", strconv.Itoa(i))
			time.Sleep(50 * time.Millisecond)
		}
		require.Equal(t, "0", n.info("aof_rewrites"), "a second writer would make a base first")
		n.Crash()
		n.loading(finish)
		require.Equal(t, "10", n.text("LLEN", "list"))
	})
}

// TestPauseWhileLoading: a pause ends while the file is loaded. Keys whose time had passed when it was written, and that a later command lets live
// on, are there.
func TestPauseWhileLoading(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, bin, "", "--key-load-delay", "1000")
		var expiry time.Time
		for ttl, persisted := 2*time.Second, int64(0); persisted < 100; ttl *= 2 { // a busy machine may need longer
			expiry, persisted = time.Now().Add(ttl), 0
			for i := range 100 {
				n.do("SET", "session:"+strconv.Itoa(i), "v", "PXAT", strconv.FormatInt(expiry.UnixMilli(), 10))
			}
			fill(t, n, mixed{keys: 1000})
			n.rewritten()
			for i := range 100 {
				persisted += n.number("PERSIST", "session:"+strconv.Itoa(i))
			}
		}
		keys := n.text("DBSIZE")
		n.Crash()
		time.Sleep(time.Until(expiry))
		n.loading("CLIENT PAUSE 20 WRITE")
		require.Equal(t, keys, n.text("DBSIZE"))
	})
}

// TestWrittenWhileReplica: clients write to a writable replica, which is promoted then. What they were told is in the file.
func TestWrittenWhileReplica(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		primary, n := start(t, bin), startLogged(t, bin, "", "--replica-read-only", "no")
		primary.do("SET", "counter", "1")
		n.follow(primary)
		n.do("SET", "local", "value")
		n.do("INCR", "counter")
		n.rewritten()
		before := n.infoNumber("aof_rewrites")
		n.promote()
		n.do("INCR", "counter")
		n.until("sync", func() bool { return n.do("WAITAOF", "1", "0", "100").String() == "*[:1 :0]" })
		n.until("a new base", func() bool { return n.infoNumber("aof_rewrites") > before })
		n.rewritten()
		n.Crash()
		require.NoError(t, n.Restart())
		n.await("loading", "0")
		require.Equal(t, "value", n.text("GET", "local"))
		require.Equal(t, "3", n.text("GET", "counter"))
	})
}

// TestTwoNamesAtOnce: the history of a node gets two new names before anything is written. After a restart it has the last one.
func TestTwoNamesAtOnce(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, bin, "")
		n.do("SET", "key", "value")
		for range 2 {
			n.do("REPLICAOF", "127.0.0.1", "1")
			n.promote()
		}
		n.do("SET", "key", "again")
		id := n.info("master_replid")
		n.Crash()
		require.NoError(t, n.Restart())
		n.await("loading", "0")
		require.Equal(t, id, n.info("master_replid2"))
	})
}
