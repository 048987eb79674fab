package bufpool

import (
	"math/bits"
	"sync"
	"unsafe"
)

const (
	// MinSize is the smallest capacity that is pooled.
	MinSize = 512

	smallClasses = 8
	maxSmall     = MinSize << (smallClasses - 1) // 64 KiB
)

// small has the free slices of up to maxSmall bytes. Single requests use them, so they must not need a shared lock.
// small[i] holds pointers to MinSize<<i bytes, because storing a slice in a sync.Pool would allocate.
var small [smallClasses]sync.Pool

func getSmall(n int) []byte {
	i := bits.Len(uint(max(n, 1)-1) / MinSize)
	if first, ok := small[i].Get().(*byte); ok {
		return unsafe.Slice(first, MinSize<<i)[:0]
	}
	return make([]byte, 0, MinSize<<i)
}

func putSmall(b []byte) {
	small[bits.Len(uint(cap(b))/MinSize)-1].Put(unsafe.SliceData(b))
}

// ReleaseSmall leaves the free slices of up to 64 KiB to the next garbage collection. They would otherwise survive it.
func ReleaseSmall() {
	for i := range small {
		for small[i].Get() != nil {
		}
	}
}
