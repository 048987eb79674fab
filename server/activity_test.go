package server

import (
	"net"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/activity"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// stuckDisk is a file system whose reads, writes or syncs sleep while they are switched off.
type stuckDisk struct {
	vfs.FS
	reads, writes, syncs atomic.Bool
}

type stuckFile struct {
	vfs.File
	disk *stuckDisk
}

func (d *stuckDisk) wrap(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return stuckFile{f, d}, nil
}

func (d *stuckDisk) Open(name string) (vfs.File, error) {
	if filepath.Ext(name) == ".manifest" { // package vfs marks that read itself
		return d.FS.Open(name)
	}
	return d.wrap(d.FS.Open(name))
}

func (d *stuckDisk) Create(name string) (vfs.File, error) { return d.wrap(d.FS.Create(name)) }
func (d *stuckDisk) Append(name string) (vfs.File, error) { return d.wrap(d.FS.Append(name)) }

func sleepWhile(stuck *atomic.Bool) {
	for stuck.Load() {
		time.Sleep(time.Millisecond)
	}
}

func (f stuckFile) Read(b []byte) (int, error)  { sleepWhile(&f.disk.reads); return f.File.Read(b) }
func (f stuckFile) Write(b []byte) (int, error) { sleepWhile(&f.disk.writes); return f.File.Write(b) }
func (f stuckFile) Sync() error                 { sleepWhile(&f.disk.syncs); return f.File.Sync() }

// expectWork checks that an idle node shows no work, and shows it steadily after begin.
func expectWork(t *testing.T, begin func(), seen func(activity.Work) bool) {
	// A sample interrupts a polling loop, which then runs a round and polls again. It needs time to fall asleep.
	const pause = 25 * time.Millisecond
	poll.Every(pause, poll.Limit).Until(t, func() bool { return activity.Sample() == activity.Work{} })
	begin()
	streak := 0 // short background work can appear in a single sample
	poll.Every(pause, poll.Limit).Until(t, func() bool {
		if streak++; !seen(activity.Sample()) {
			streak = 0
		}
		return streak == 10
	})
}

// The test is not parallel, because a sample sees all nodes of the process.
func TestCommandsAreMarkedAsWork(t *testing.T) {
	testrun.Tier2(t)
	isCommand := func(w activity.Work) bool { return w.Command }
	for _, goroutines := range []bool{false, true} {
		t.Run("script/goroutines="+strconv.FormatBool(goroutines), func(t *testing.T) {
			n := startNode(t, goroutines)
			c := n.dial()
			expectWork(t, func() { c.send("EVAL", endlessScript, "1", "b"); n.awaitLongScripts(1) }, isCommand)
		})
		t.Run("MIGRATE/goroutines="+strconv.FormatBool(goroutines), func(t *testing.T) {
			c := startNode(t, goroutines).dial()
			require.Equal(t, "+OK", c.do("SET", "b", "v"))
			silent, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)
			defer silent.Close()
			_, port, _ := net.SplitHostPort(silent.Addr().String())
			expectWork(t, func() { c.send("MIGRATE", "127.0.0.1", port, "b", "0", "3600000") }, isCommand)
		})
	}
}

// The test is not parallel, because a sample sees all nodes of the process.
func TestSavesAndLoadsAreMarkedAsWork(t *testing.T) {
	testrun.Tier2(t)
	disk := &stuckDisk{FS: vfs.OS}
	for name, tc := range map[string]struct {
		fsync   string
		stuck   *atomic.Bool
		command []string
	}{
		"SAVE":        {"no", &disk.writes, []string{"SAVE"}},
		"BGSAVE":      {"no", &disk.writes, []string{"BGSAVE"}},
		"final save":  {"no", &disk.writes, []string{"SHUTDOWN", "SAVE"}},
		"RDB load":    {"no", &disk.reads, []string{"DEBUG", "RELOAD"}},
		"AOF rewrite": {"no", &disk.writes, []string{"BGREWRITEAOF"}},
		"AOF fsync":   {"everysec", &disk.syncs, []string{"SET", "b", "v"}},
		"AOF load":    {"no", &disk.reads, []string{"DEBUG", "LOADAOF"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := startNodeOn(t, disk, false, "--appendonly", "yes", "--appendfsync", tc.fsync).dial()
			c.awaitRewrite()
			defer tc.stuck.Store(false)
			expectWork(t, func() { tc.stuck.Store(true); c.send(tc.command...) }, func(w activity.Work) bool { return w.File })
		})
	}
}
