package coldcopy

import "unsafe"

const (
	cacheLine = 64
	// maxSize bounds the time in assembly, which cannot be preempted. The built-in copy has
	// non-temporal stores from this length on.
	maxSize = 1 << 20
)

// prefetches selects prefetchLines. One core of an Intel server writes slowly with non-temporal stores.
var prefetches = vendor() == intel

// intel is the beginning of "GenuineIntel".
const intel = 'G' | 'e'<<8 | 'n'<<16 | 'u'<<24

func copyLong(dst, src []byte) {
	to, from := uintptr(unsafe.Pointer(unsafe.SliceData(dst))), uintptr(unsafe.Pointer(&src[0]))
	n := uintptr(len(src))
	if overlap := to-from < n || from-to < n; overlap || n >= maxSize && !prefetches || len(dst) < len(src) {
		copy(dst, src)
		return
	}
	head := -to % cacheLine
	end := n - (n-head)%cacheLine
	copy(dst[:head], src)
	for at := head; at < end; at += maxSize {
		copyLines(&dst[at], &src[at], min(end-at, maxSize))
	}
	copy(dst[end:], src[end:])
}

// copyLines is not inlined, so that its caller's loop can be preempted.
//
//go:noinline
func copyLines(dst, src *byte, n uintptr) {
	if prefetches {
		prefetchLines(dst, src, n)
	} else {
		storeLines(dst, src, n)
	}
}

// vendor returns the first four letters of the processor's vendor.
func vendor() uint32

// prefetchLines is storeLines with ordinary stores, whose cache lines it fetches in advance.
//
//go:noescape
func prefetchLines(dst, src *byte, n uintptr)

// storeLines copies n bytes with non-temporal stores, and orders them before all later stores.
// dst and n must be multiples of cacheLine, and n must not be 0.
//
//go:noescape
func storeLines(dst, src *byte, n uintptr)
