package arena

import (
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
)

func TestAllocationsLeaveTheCacheLineOfLookupsAlone(t *testing.T) {
	if unsafe.Sizeof(uintptr(0)) != 8 {
		t.Skip("the layout is for 64-bit systems")
	}
	var a Arena
	require.Zero(t, unsafe.Offsetof(a.table))
	for _, at := range []uintptr{unsafe.Offsetof(a.mu), unsafe.Offsetof(a.used), unsafe.Offsetof(a.held)} {
		require.EqualValues(t, 1, at/64)
	}
	require.Zero(t, unsafe.Sizeof(a)%64, "the size determines the alignment")
}
