package osproc

import (
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestBurstRestoresItsThread(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	usual, err := unix.SchedGetAttr(0, 0)
	if err != nil || usual.Runtime == 0 {
		t.Skip("the kernel has no time slices per thread")
	}
	slice := func() uint64 {
		attr, err := unix.SchedGetAttr(0, 0)
		require.NoError(t, err)
		return attr.Runtime
	}
	var b Burst
	b.Yield()
	require.Equal(t, usual.Runtime, slice(), "before Begin")
	b.Begin()
	time.Sleep(briefly)
	b.Yield()
	require.EqualValues(t, briefly, slice())
	b.End()
	require.Equal(t, usual.Runtime, slice())
}
