//go:build oracle && linux

package scenarios

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// shortage takes the room for a node's files away and gives it back.
type shortage interface {
	take(n *node)
	give(n *node)
}

// fullDisk is a file system of its own with a ballast on it. It needs the right to mount one.
type fullDisk struct{ dir string }

const (
	diskSize    = 24 << 20
	diskBallast = 20 << 20 // leaves less than the story writes
)

func mountDisk(t *testing.T) (fullDisk, error) {
	d := fullDisk{t.TempDir()}
	if err := unix.Mount("tmpfs", d.dir, "tmpfs", 0, fmt.Sprintf("size=%d", diskSize)); err != nil {
		return d, err
	}
	t.Cleanup(func() { require.NoError(t, unix.Unmount(d.dir, unix.MNT_DETACH)) })
	return d, nil
}

func (d fullDisk) ballast() string { return filepath.Join(d.dir, "ballast") }

func (d fullDisk) take(n *node) {
	require.NoError(n.t, os.WriteFile(d.ballast(), make([]byte, diskBallast), 0o644))
}

func (d fullDisk) give(n *node) { require.NoError(n.t, os.Remove(d.ballast())) }

// shortFiles is a limit to the length of files, which ends a write at a byte of its own choice.
type shortFiles struct{}

func (shortFiles) take(n *node) { n.limitFiles(2<<20 + 12345) }
func (shortFiles) give(n *node) { n.limitFiles(unix.RLIM_INFINITY) }

func (n *node) limitFiles(length uint64) {
	n.t.Helper()
	limit := unix.Rlimit{Cur: length, Max: unix.RLIM_INFINITY}
	require.NoError(n.t, unix.Prlimit(n.PID(), unix.RLIMIT_FSIZE, &limit, nil))
}

// patient is the binary in a shell that lets it ignore the signal for files that get too long: it shall see the error.
func patient(t *testing.T, bin testserver.Binary) testserver.Binary {
	return wrapped(t, bin, `trap "" XFSZ; exec`)
}

// TestAOFNoRoom: when the file cannot grow, writes are refused, reads go on, and operators see why. When there is room again,
// writes go on by themselves, and every acknowledged one is in the file, also of those from before the refusal.
func TestAOFNoRoom(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		t.Run("long file", func(t *testing.T) {
			t.Parallel()
			noRoom(t, startLogged(t, patient(t, bin), "", "--appendfsync", "everysec"), shortFiles{})
		})
		t.Run("full disk", func(t *testing.T) {
			t.Parallel()
			disk, err := mountDisk(t)
			if errors.Is(err, unix.EPERM) {
				t.Log("no right to mount a small disk; the limit of the other story has to do")
				return
			}
			require.NoError(t, err)
			noRoom(t, startLogged(t, bin, disk.dir, "--appendfsync", "everysec"), disk)
		})
	})
}

func noRoom(t *testing.T, n *node, room shortage) {
	n.do("SET", "before", "1")
	room.take(n)
	acked, refusal := writeUntilRefused(t, n, 0)
	require.Regexp(t, "^MISCONF Errors writing to the AOF file: (No space left on device|File too large)$", refusal)
	require.Positive(t, acked)
	require.Equal(t, "err", n.info("aof_last_write_status"))
	require.Equal(t, "1", n.text("GET", "before"))
	require.Equal(t, refusal, n.text("DEL", "before"))
	require.Equal(t, refusal, n.text("PING"), "so that load balancers see it")
	require.Equal(t, strconv.Itoa(acked), n.do("LLEN", "list").Str, "a refused write changes nothing")

	room.give(n)
	n.until("accepted write", func() bool { return n.text("SET", "after", "1") == "OK" })
	n.await("aof_last_write_status", "ok")
	again, _ := appendSome(t, n, acked, 10)
	require.Equal(t, acked+10, again)
	n.until("file with all of it", func() bool { return n.info("aof_buffer_length") == "0" })
	whole := n.digest()
	n.killed()
	require.Equal(t, whole, n.digest())
	n.rewrites()
	n.killed()
	require.Equal(t, whole, n.digest())
}

// longText is what the story appends again and again.
var longText = strings.Repeat("x", 50_000)

// writeUntilRefused appends to a list until a write is refused, and says how many were not, and how the refusal reads.
func writeUntilRefused(t *testing.T, n *node, from int) (acked int, refusal string) {
	t.Helper()
	acked, refusal = appendSome(t, n, from, 1000)
	require.NotEmpty(t, refusal, "there is no end of the room")
	return acked, refusal
}

func appendSome(t *testing.T, n *node, acked, count int) (int, string) {
	t.Helper()
	c := n.conn()
	for range count {
		v, err := c.Do("RPUSH", "list", strconv.Itoa(acked)+longText)
		require.NoError(t, err)
		if v.IsError() {
			return acked, v.Str
		}
		acked++
	}
	return acked, ""
}

// TestAOFNoRoomAlways: with `appendfsync always` a server may end when it cannot write, as real ones do, or refuse. Whatever it
// acknowledged is there after the next start.
func TestAOFNoRoomAlways(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, patient(t, bin), "")
		shortFiles{}.take(n)
		c := n.conn()
		acked := 0
		for ; ; acked++ {
			require.Less(t, acked, 1000, "there is no end of the room")
			if v, err := c.Do("RPUSH", "list", strconv.Itoa(acked)+longText); err != nil || v.IsError() {
				break
			}
		}
		require.Positive(t, acked)
		if bin.Name == ours {
			require.Regexp(t, "^MISCONF Errors writing to the AOF file: ", n.text("SET", "key", "value"))
			shortFiles{}.give(n)
			n.until("accepted write", func() bool { return n.text("SET", "after", "1") == "OK" })
		}
		n.killed()
		length := n.number("LLEN", "list")
		require.GreaterOrEqual(t, length, int64(acked))
		require.LessOrEqual(t, length, int64(acked+1), "one more had been sent")
	})
}

// TestAOFRewriteWithoutRoom: a rewrite that finds no room fails and says so; the old files stay in use.
func TestAOFRewriteWithoutRoom(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := startLogged(t, patient(t, bin), "", "--appendfsync", "everysec", "--rdbcompression", "no")
		_, refusal := appendSome(t, n, 0, 60)
		require.Empty(t, refusal)
		n.rewrites()
		whole := n.digest()
		n.limitFiles(1 << 20) // the base is longer than that, what is appended from now on is not
		n.do("BGREWRITEAOF")
		n.await("aof_last_bgrewrite_status", "err")
		n.await("aof_rewrite_in_progress", "0")
		require.Equal(t, whole, n.digest())
		n.do("SET", "goes", "on")
		whole = n.digest()
		n.killed() // which ends the limit
		require.Equal(t, whole, n.digest())
		n.rewrites()
		n.killed()
		require.Equal(t, whole, n.digest())
		leftovers, err := filepath.Glob(filepath.Join(n.Dir, "temp-*"))
		require.NoError(t, err)
		require.Empty(t, leftovers)
	})
}
