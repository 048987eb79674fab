package aof

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/vfs"
)

const (
	cutPing  = "*1\r\n$4\r\nPING\r\n"
	cutMulti = "*1\r\n$5\r\nMULTI\r\n"
	cutExec  = "*1\r\n$4\r\nEXEC\r\n"
)

var cutLarge = "*2\r\n$4\r\nECHO\r\n$9000\r\n" + strings.Repeat("x", 9000) + "\r\n"

// syncedLog returns a log with one synced command.
func syncedLog(t *testing.T) (*vfs.Disk, *Log) {
	root := t.TempDir()
	disk := vfs.NewDisk(root)
	l, err := Open(disk, filepath.Join(root, "aof"), "a")
	require.NoError(t, err)
	require.NoError(t, l.Continue(0))
	require.NoError(t, l.Append([]byte(cutPing)))
	require.NoError(t, l.Sync())
	return disk, l
}

func incrText(t *testing.T, l *Log) string {
	text, err := vfs.ReadFile(l.fs, l.Path(l.Files()[0]), 1<<20)
	require.NoError(t, err)
	return string(text)
}

func TestTailOnFullDisk(t *testing.T) {
	zeros := strings.Repeat("\x00", 4096)
	for name, c := range map[string]struct {
		tail    string
		dropped bool
	}{
		"incomplete command":     {cutLarge[:8000], true},
		"incomplete transaction": {cutMulti + cutLarge + cutLarge[:100], true},
		"no EXEC":                {cutMulti + cutLarge, true},
		"zeros":                  {zeros, true},
		"zeros after a part":     {cutLarge[:8000] + zeros, true},
		"complete command":       {cutLarge + cutLarge[:100], false},
		"complete transaction":   {cutMulti + cutLarge + cutExec, false},
		"command after a hole":   {zeros + cutPing, false},
		"damaged length":         {"*1\r\n$94000\r\nPING\r\n" + cutLarge, false},
	} {
		t.Run(name, func(t *testing.T) {
			disk, l := syncedLog(t)
			size := l.size
			_, err := l.f.Write([]byte(c.tail))
			require.NoError(t, err)
			before := incrText(t, l)
			disk.SetCapacity(int64(len(before)) + 1000)
			l, err = Open(disk, l.dir, "a")
			require.NoError(t, err)
			var messages []string
			l.Report = func(message string) { messages = append(messages, message) }
			err = l.Continue(size)
			if c.dropped {
				require.NoError(t, err)
				require.Len(t, messages, 1)
				require.Contains(t, messages[0], "without a copy")
			} else {
				require.ErrorIs(t, err, syscall.ENOSPC)
				l.Postpone(size)
				require.ErrorIs(t, l.Sync(), syscall.ENOSPC)
				require.Equal(t, before, incrText(t, l))
				require.Len(t, messages, 1)
				require.Contains(t, messages[0], "check-aof --fix")
				disk.Heal()
				require.NoError(t, l.Sync())
				require.Contains(t, messages[1], "are kept in a.1.incr.aof.cut-")
			}
			require.Equal(t, before[:size], incrText(t, l))
		})
	}
}

func TestRetractKeepsCompleteCommands(t *testing.T) {
	disk, l := syncedLog(t)
	complete, transaction := incrText(t, l)+cutLarge, cutMulti+cutLarge+cutLarge+cutExec
	disk.SetCapacity(22000)
	require.NoError(t, l.Append([]byte(cutLarge+transaction)))
	require.ErrorIs(t, l.Sync(), syscall.ENOSPC)
	require.NoError(t, l.retract())
	require.Equal(t, complete, incrText(t, l))

	disk.Heal()
	require.NoError(t, l.Sync())
	text := incrText(t, l)
	require.True(t, strings.HasPrefix(text, complete+transaction))
	v, err := l.Verify(l.incr, strings.NewReader(text), l.size)
	require.NoError(t, err)
	require.Equal(t, Verdict{Tail: Tail{l.size, l.size}}, v)

	disk.SetCapacity(l.size + 5000)
	require.NoError(t, l.Append([]byte(transaction)))
	require.ErrorIs(t, l.End(Place{}), syscall.ENOSPC)
	require.Equal(t, text, incrText(t, l))
}

func TestAbandonedIncrementEndsWithACompleteCommand(t *testing.T) {
	disk, l := syncedLog(t)
	before := incrText(t, l)
	disk.SetCapacity(l.size + 5000)
	require.NoError(t, l.Append([]byte(cutLarge)))
	require.NoError(t, l.Rotate(false))
	require.Equal(t, before, incrText(t, l))
}
