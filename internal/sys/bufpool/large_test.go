package bufpool

import (
	"bytes"
	"os"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMoveReleasesOnlyTheOldContents(t *testing.T) {
	whole := bytes.Repeat([]byte{1}, largeSize+200)
	old := whole[100 : len(whole)-100]
	moved := Move(old, 2*len(old))
	require.Len(t, moved, largeSize)
	require.Equal(t, largeSize, bytes.Count(moved, []byte{1}))
	require.GreaterOrEqual(t, cap(moved), 2*largeSize)
	require.NotContains(t, whole[:100], byte(0))
	require.NotContains(t, whole[len(whole)-100:], byte(0))
	if runtime.GOOS == "linux" { // a page at the edge of each step remains
		require.Equal(t, largeSize/discardStep*os.Getpagesize(), bytes.Count(old, []byte{1}))
	}
}

func TestConsumedKeepsTheRest(t *testing.T) {
	buf := bytes.Repeat([]byte{1}, maxBytes+1)
	const sent = 2*discardStep + 5
	Consumed(buf, buf[sent:], sent)
	require.Equal(t, len(buf)-sent, bytes.Count(buf[sent:], []byte{1}))
	if runtime.GOOS == "linux" {
		require.Zero(t, buf[discardStep])
	}
}
