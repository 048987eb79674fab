package osproc

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDue(t *testing.T) {
	const mib = 1 << 20
	trimmer := HeapTrimmer{resident: 10 * mib, buffers: 50 * mib}
	require.False(t, trimmer.due(mib, 12*mib, 50*mib), "little to gain")
	require.True(t, trimmer.due(mib, 12*mib, 50*mib), "enough for an idle process")
	require.False(t, trimmer.due(mib, 11*mib, 50*mib), "too little even then")
	require.False(t, trimmer.due(200*mib, 100*mib, 50*mib), "the burst goes on")
	require.True(t, trimmer.due(201*mib, 100*mib, 50*mib), "the burst is over")
	require.False(t, trimmer.due(201*mib, 10*mib, 50*mib), "the runtime has returned the memory")
	require.True(t, trimmer.due(201*mib, 10*mib, 0), "buffers became garbage without an allocation")
}

func TestTickReturnsGarbage(t *testing.T) {
	burst := make([]byte, 64<<20)
	allocated, before := readHeap()
	runtime.KeepAlive(burst)
	trimmer := HeapTrimmer{allocated: allocated}
	trimmer.Tick(0, func(f func()) { f() })
	_, after := readHeap()
	require.Less(t, after, before-32<<20)
	trimmer.Tick(0, func(func()) { t.Error("trimmed again") })
}
