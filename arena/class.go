package arena

import (
	"math/bits"
	"slices"
)

// Size classes: steps of 8 bytes up to 512. Above that, blocks are as long as they can be for their
// number in a page of the largest size, for up to 16 numbers per doubling of the length.
const (
	pageBytes  = 64 << 10 // of the largest page
	unit       = 8
	maxSmall   = 16 << 10
	fineSteps  = 512 / unit
	perDouble  = 16
	numClasses = fineSteps + 3*perDouble + perDouble/2 + perDouble/4 + len(extraSizes) // up to 1, 2, 4, 8 and 16 KiB
)

// extraSizes are the classes of jemalloc that lie well below the next of the classes above. Without
// them, values of these sizes would take more memory than in Redis.
var extraSizes = [...]int32{5 << 10, 6 << 10, 10 << 10, 12 << 10, 14 << 10}

const (
	// A page's unused end is at most this part of it.
	tailShare = 64
	// A new page is empty, so it may cost only wastePerBlock bytes for each block that its class
	// already has, or one byte in wasteShare if that is more.
	wastePerBlock = 16
	wasteShare    = 64
)

var (
	classSize    [numClasses]int32
	classPages   [numClasses]uint32       // bit n is set if a page may have n granules
	classBorrows [numClasses]int32        // see borrowLimit
	sizeToClass  [maxSmall/unit + 1]uint8 // by size in units, rounded up
)

func init() {
	for i := range fineSteps {
		classSize[i] = int32(i+1) * unit
	}
	blocks := int32(pageBytes / 512)
	for i := fineSteps + copy(classSize[fineSteps:], extraSizes[:]); i < numClasses; i++ {
		blocks -= max(1, int32(1)<<bits.Len(uint(blocks-1))/(2*perDouble))
		classSize[i] = pageBytes / blocks / unit * unit
	}
	slices.Sort(classSize[:])
	class := 0
	for u := range sizeToClass {
		if int32(u)*unit > classSize[class] {
			class++
		}
		sizeToClass[u] = uint8(class)
	}
	for c, size := range classSize {
		for n := int32(1); n <= pageGrains; n++ {
			if n*granule%size <= n*granule/tailShare {
				classPages[c] |= 1 << n
			}
		}
		classBorrows[c] = borrowLimit(uint8(c))
	}
}

func classOf(size int) uint8 { return sizeToClass[(size+unit-1)/unit] }

// pageFor returns the granules of the next page for a class with live blocks. The result exceeds
// most only if the class has no page that small.
func pageFor(c uint8, live int64, most int) int {
	affordable := live * max(wastePerBlock, int64(classSize[c])/wasteShare) / granule
	if fitting := classPages[c] & (2<<min(affordable, int64(most)) - 1); fitting != 0 {
		return bits.Len32(fitting) - 1
	}
	return bits.TrailingZeros32(classPages[c])
}

// BlockSize is the length of the block that holds size bytes.
func BlockSize(size int) int {
	if size <= maxSmall {
		return int(classSize[classOf(size)])
	}
	return granules(size) * granule
}

// SameBlock reports whether blocks of a and b bytes have the same length, so
// that one can serve as the other.
func SameBlock(a, b int) bool {
	if a <= maxSmall && b <= maxSmall {
		return classOf(a) == classOf(b)
	}
	return a > maxSmall && b > maxSmall && granules(a) == granules(b)
}
