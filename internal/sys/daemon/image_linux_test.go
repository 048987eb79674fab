package daemon

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCleanImage(t *testing.T) {
	var smaps strings.Builder
	for i, m := range []struct {
		permissions            string
		inode, anonymous, swap int
	}{
		0: {"r--p", 5, 0, 0},
		1: {"r-xp", 7, 0, 0},
		2: {"r--p", 7, 0, 0},
		3: {"r--p", 7, 4, 0}, // relocated
		4: {"r--p", 7, 0, 4}, // relocated and swapped out
		5: {"rw-p", 7, 0, 0},
		6: {"r-xp", 0, 0, 0},
		7: {"r--p", 0, 0, 0},
		8: {"r-xp", 9, 4, 0}, // has a breakpoint
		9: {"r--p", 5, 0, 0},
	} {
		fmt.Fprintf(&smaps, "%x-%x %s 00000000 fe:00 %d   /a b\nRss:   4 kB\nAnonymous:   %d kB\nSwap:   %d kB\nVmFlags: rd\n",
			i<<12, (i+1)<<12, m.permissions, m.inode, m.anonymous, m.swap)
	}
	pages := func(smaps string, codePage uintptr) (out []uintptr) {
		for _, m := range cleanImage(strings.NewReader(smaps), codePage<<12+8) {
			out = append(out, m.start>>12)
		}
		return out
	}
	require.Equal(t, []uintptr{1, 2}, pages(smaps.String(), 1))
	require.Empty(t, pages(smaps.String(), 6), "code that was unpacked into anonymous memory")
	require.Empty(t, pages(smaps.String(), 8))
	require.Empty(t, pages(strings.ReplaceAll(smaps.String(), "Anonymous:", "Other:"), 1))
}
