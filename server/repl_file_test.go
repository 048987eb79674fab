package server

import (
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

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
	poll.Until(t, func() bool { return n.s.counters.clients.Load() == 0 }, "the replica to leave")
	proceed()
	poll.Until(t, dump.closed.Load, "the file to be closed")
}
