package server

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

var update = flag.Bool("update", false, "write the logs of file operations in testdata anew")

// onDisk starts a node whose files are on a disk in memory.
func onDisk(t *testing.T, directives ...string) (*testNode, *vfs.Disk) {
	dir := t.TempDir()
	d := vfs.NewDisk(dir)
	return startNodeOn(t, d, !haveLoops, append([]string{"--dir", dir}, directives...)...), d
}

// dumpOn is the dump file on a disk, nil if there is none.
func (n *testNode) dumpOn(t *testing.T, d vfs.FS) []byte {
	text, err := vfs.ReadFile(d, n.s.cfg.Path("dbfilename"), 1<<30)
	if err != nil {
		require.ErrorIs(t, err, os.ErrNotExist)
	}
	return text
}

// againOn starts another node with what is on a disk. It must be able to load that.
func (n *testNode) againOn(t *testing.T, d vfs.FS, story string, directives ...string) *testNode {
	again := startNodeOn(t, d, !haveLoops, append(directives, "--dir", n.dir())...)
	select {
	case <-again.s.Loaded():
	case <-again.s.Done():
		require.NoError(t, again.s.Err(), story)
	}
	return again
}

// digestOn is the data that another node finds on a disk.
func (n *testNode) digestOn(t *testing.T, d vfs.FS) string {
	again := n.againOn(t, d, "")
	digest := again.dial().do("DEBUG", "DIGEST")
	names, err := d.List(n.dir())
	require.NoError(t, err)
	require.Subset(t, []string{"dump.rdb"}, names, "what was not finished is gone")
	again.s.Close()
	return digest
}

// TestBgsaveAndCut: whenever the power goes, dump.rdb is the one before or the new
// one, and after the save it is the new one.
func TestBgsaveAndCut(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, d := onDisk(t)
	c := n.dial()
	c.fill()
	require.Equal(t, "+OK", c.do("SAVE"))
	before, data := len(d.Log()), map[string]string{string(n.dumpOn(t, d)): c.do("DEBUG", "DIGEST")}
	c.do("SET", "one", "more")
	c.do("DEL", "bigzset")
	c.bgsave()
	end, last := len(d.Log()), string(n.dumpOn(t, d))
	data[last] = c.do("DEBUG", "DIGEST")
	require.Len(t, data, 2)

	found := map[string]bool{}
	for at := before; at <= end; at++ {
		for story, left := range d.States(at) {
			file := string(n.dumpOn(t, left))
			require.Contains(t, data, file, "after %d operations, with %s", at, story)
			require.True(t, at < end || file == last, story)
			found[file] = true
		}
		story, left := d.Cut(at, 1) // a node starts with what it finds
		want := data[string(n.dumpOn(t, left))]
		require.Equal(t, want, n.digestOn(t, left), story)
	}
	require.Len(t, found, 2)
}

// TestBgsaveOperations: what a BGSAVE does to the disk, and in which order.
func TestBgsaveOperations(t *testing.T) {
	n, d := onDisk(t)
	c := n.dial()
	c.do("SET", "a", "1")
	c.do("RPUSH", "list", "a", "b")
	c.bgsave()
	lines := d.Log()
	for i := range lines {
		lines[i] = strings.ReplaceAll(lines[i], snapshot.TempName(os.Getpid()), "temp-PID.rdb")
	}
	require.NoError(t, vfs.CheckLog(lines, "testdata/bgsave.log", *update))
}

// TestReceivedFileAndCut: a replica's dump.rdb is its own or the primary's, whole,
// and the primary's when it has loaded that, which it does meanwhile if it has no data.
func TestReceivedFileAndCut(t *testing.T) {
	t.Parallel()
	t.Run("beside data", func(t *testing.T) { receivedAndCut(t, "SET") })
	t.Run("without data", func(t *testing.T) { receivedAndCut(t, "GET") })
}

func receivedAndCut(t *testing.T, first string) {
	n, d := onDisk(t)
	c := n.dial()
	c.do(first, "old", "1")
	require.Equal(t, "+OK", c.do("SAVE"))
	before, own := len(d.Log()), n.dumpOn(t, d)
	theirs := dumpOf(t, "a", strings.Repeat("x", 3000), "b", "2")
	p := newFakePrimary(t)
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, theirs)
	l.ack(0)
	require.Equal(t, `$"2"`, c.do("GET", "b"))
	end := len(d.Log())
	for at := before; at <= end; at++ {
		for story, left := range d.States(at) {
			file := n.dumpOn(t, left)
			if at == end || string(file) != string(own) {
				require.Equal(t, theirs, file, "after %d operations, with %s", at, story)
			}
		}
	}
}

// TestSaveOnFailingDisk: SAVE and BGSAVE fail, the old file stays whole, clients are
// served, and nothing of the failure is left when the disk works again.
func TestSaveOnFailingDisk(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	temp := filepath.Base(snapshot.TempName(os.Getpid()))
	for line, fault := range map[string]error{
		"": syscall.EROFS, "create": syscall.EMFILE, "write": syscall.ENOSPC, "sync " + temp: syscall.EIO, "rename": syscall.EIO, "syncdir": syscall.EIO,
	} {
		t.Run(strings.ReplaceAll(line, temp, "file"), func(t *testing.T) {
			n, d := onDisk(t)
			c := n.dial()
			c.do("SET", "a", "1")
			require.Equal(t, "+OK", c.do("SAVE"))
			old := n.dumpOn(t, d)
			c.do("SET", "b", "1")
			d.Fail(line, fault, vfs.Always)
			require.Equal(t, "-ERR", c.do("SAVE"))
			c.bgsave()
			require.Equal(t, "err", c.infoField("rdb_last_bgsave_status"))
			require.Equal(t, "+OK", c.do("SET", "c", "1"))
			if line != "syncdir" { // then the new one is there, though it is not certain to stay
				for _, left := range d.States(len(d.Log())) {
					require.Equal(t, old, n.dumpOn(t, left))
				}
			}
			d.Heal()
			c.bgsave()
			require.Equal(t, "ok", c.infoField("rdb_last_bgsave_status"))
			digest := c.do("DEBUG", "DIGEST")
			n.s.Close()
			_, left := d.Cut(len(d.Log()), 1)
			require.Equal(t, digest, n.digestOn(t, left))
		})
	}
}
