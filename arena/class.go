package arena

import "math/bits"

// Size classes: steps of 8 bytes up to 512. Above that blocks are as long as they can be
// for their number in a page, so that no page has an end that nobody uses: for 16 numbers
// per doubling of the length, or all there are.
const (
	pageBytes  = 64 << 10
	unit       = 8
	maxSmall   = 16 << 10
	fineSteps  = 512 / unit
	perDouble  = 16
	numClasses = fineSteps + 3*perDouble + perDouble/2 + perDouble/4 // up to 1, 2, 4, 8 and 16 KiB
	largeClass = numClasses                                          // of a page table entry that is one large block

	borrowedClass = largeClass + 1 // of one that is a borrowed block
)

var (
	classSize   [numClasses]int32
	classBlocks [numClasses]int32        // per page
	sizeToClass [maxSmall/unit + 1]uint8 // by size in units, rounded up
)

func init() {
	for i := range fineSteps {
		classSize[i] = int32(i+1) * unit
	}
	blocks := int32(pageBytes / 512)
	for i := fineSteps; i < numClasses; i++ {
		blocks -= max(1, int32(1)<<bits.Len(uint(blocks-1))/(2*perDouble))
		classSize[i] = pageBytes / blocks / unit * unit
	}
	class := 0
	for u := range sizeToClass {
		if int32(u)*unit > classSize[class] {
			class++
		}
		sizeToClass[u] = uint8(class)
	}
	for i, size := range classSize {
		classBlocks[i] = pageBytes / size
	}
}

func classOf(size int) uint8 { return sizeToClass[(size+unit-1)/unit] }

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
