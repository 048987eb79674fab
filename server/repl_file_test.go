package server

import (
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/vfs"
)

// heldDump delays opening dump.rdb for a replica, and notes when the file is closed.
type heldDump struct {
	vfs.FS
	armed, opening, closed atomic.Bool
	proceed                chan struct{}
}

func (d *heldDump) Open(name string) (vfs.File, error) {
	f, err := d.FS.Open(name)
	if err != nil || !d.armed.Load() || filepath.Base(name) != "dump.rdb" {
		return f, err
	}
	d.opening.Store(true)
	<-d.proceed
	return heldDumpFile{f, d}, nil
}

type heldDumpFile struct {
	vfs.File
	d *heldDump
}

func (f heldDumpFile) Close() error {
	f.d.closed.Store(true)
	return f.File.Close()
}

func TestDumpIsClosedIfReplicaLeavesDuringSave(t *testing.T) {
	t.Parallel()
	dump := &heldDump{FS: vfs.OS, proceed: make(chan struct{})}
	proceed := sync.OnceFunc(func() { close(dump.proceed) })
	defer proceed()
	n := startNodeOn(t, dump, false, "--repl-diskless-sync", "no")
	<-n.s.Loaded()
	dump.armed.Store(true)
	replica := n.dial()
	replica.send("PSYNC", "?", "-1")
	poll.Until(t, dump.opening.Load, "the save to end")
	replica.nc.Close()
	poll.Until(t, func() bool { return n.s.counters.Clients.Load() == 0 }, "the replica to leave")
	proceed()
	poll.Until(t, dump.closed.Load, "the file to be closed")
}

func TestSaveEndsWithItsLastReplica(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, rules string
		bgsave      bool
		continues   bool
	}{
		{name: "only for replicas"},
		{name: "with save rules", rules: "3600 1000", continues: true},
		{name: "begun by BGSAVE", bgsave: true, continues: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			n := startNode(t, !haveLoops, "--repl-diskless-sync", "no", "--save", tc.rules)
			c := n.dial()
			replicas := []*fakeReplica{n.attach()} // a save can be joined only if there is a backlog
			c.do("SET", "k", "v")
			c.do("CONFIG", "SET", "rdb-key-save-delay", "1000000000")
			poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
			if tc.bgsave {
				require.Equal(t, "+Background saving started", c.do("BGSAVE"))
			}
			for range 2 {
				r := n.asks("?", -1, "capa", "psync2")
				require.Contains(t, r.line(), "+FULLRESYNC")
				replicas = append(replicas, r)
			}
			for i, r := range replicas {
				require.Equal(t, "1", c.infoField("rdb_bgsave_in_progress"))
				r.nc.Close()
				poll.Equal(t, len(replicas)-i-1, func() int { return len(n.s.repl.primary.Replicas()) })
			}
			if tc.continues {
				poll.Until(t, func() bool { return n.s.counters.Clients.Load() == 1 })
				c.do("CONFIG", "SET", "rdb-key-save-delay", "0")
			}
			poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
			require.Equal(t, tc.continues, c.infoField("rdb_changes_since_last_save") == "0")
			require.Equal(t, "ok", c.infoField("rdb_last_bgsave_status"))
		})
	}
}
