package lzf

import (
	"errors"
	"slices"
	"unsafe"
)

// ErrCorrupt is returned for input that is not in the format, or does not have
// the length that was promised.
var ErrCorrupt = errors.New("lzf: corrupt input")

// maxExpansion is the most bytes of text that one compressed byte stands for.
const maxExpansion = maxRepeat / 3

// Decompress appends the text of src, which has exactly n bytes, to dst.
func Decompress(dst, src []byte, n int) ([]byte, error) {
	if n < 0 || n/maxExpansion > len(src) {
		return dst, ErrCorrupt
	}
	start := len(dst)
	dst = slices.Grow(dst, n)
	if !expand(dst[start:start+n], src) {
		return dst, ErrCorrupt
	}
	return dst[:start+n], nil
}

// block is how many bytes expandFar copies at once.
const block = 16

// expandFar expands the runs from src[i] to out[o] while a literal run fits into both with whole blocks; the loop's
// condition is the bounds check of all copies of up to maxLiteral bytes. It returns where it stopped, which may be
// at an invalid run or a repeat that overlaps itself.
func expandFar(out, src []byte, i, o int) (int, int) {
	in, to := unsafe.Pointer(unsafe.SliceData(src)), unsafe.Pointer(unsafe.SliceData(out))
	lastIn, lastOut := len(src)-1-maxLiteral, len(out)-maxLiteral
	for i <= lastIn && o <= lastOut {
		control := int(*(*byte)(unsafe.Add(in, i)))
		if control < maxLiteral {
			*blockAt(to, o) = *blockAt(in, i+1)
			if control >= block {
				*blockAt(to, o+block) = *blockAt(in, i+1+block)
			}
			i, o = i+control+2, o+control+1
			continue
		}
		length, next := control>>5+2, i+2
		if control >= 7<<5 {
			length, next = 9+int(*(*byte)(unsafe.Add(in, i+1))), i+3
		}
		back := control&31<<8 + int(*(*byte)(unsafe.Add(in, next-1))) + 1
		at := o - back
		switch {
		case at < 0:
			return i, o
		case length <= block && length <= back:
			*blockAt(to, o) = *blockAt(to, at)
		case length <= maxLiteral && length <= back:
			*blockAt(to, o+block) = *blockAt(to, at+block) // first, because loading what was just stored stalls
			*blockAt(to, o) = *blockAt(to, at)
		case o+length > lastOut || back < block:
			return i, o
		default:
			for n := 0; n < length; n += block {
				*blockAt(to, o+n) = *blockAt(to, at+n)
			}
		}
		i, o = next, o+length
	}
	return i, o
}

func blockAt(base unsafe.Pointer, offset int) *[block]byte {
	return (*[block]byte)(unsafe.Add(base, offset))
}

// expand reports whether src is valid and fills out exactly.
func expand(out, src []byte) bool {
	i, o := 0, 0
	for {
		if i, o = expandFar(out, src, i, o); i+1 >= len(src) { // every run has at least two bytes
			break
		}
		control := int(src[i])
		i++
		if control < maxLiteral {
			length := control + 1
			switch {
			case i+maxLiteral <= len(src) && o+maxLiteral <= len(out):
				copyRun(out[o:], src[i:])
			case i+length <= len(src) && o+length <= len(out):
				copy(out[o:], src[i:i+length])
			default:
				return false
			}
			i, o = i+length, o+length
			continue
		}
		length := control>>5 + 2
		if length == 9 {
			length += int(src[i])
			if i++; i == len(src) {
				return false
			}
		}
		at, end := o-(control&31<<8|int(src[i]))-1, o+length
		i++
		switch {
		case at < 0 || end > len(out):
			return false
		case length <= maxLiteral && at+length <= o && o+maxLiteral <= len(out):
			copyRun(out[o:], out[at:])
		default:
			for o < end { // a repeat that overlaps itself doubles what is there
				o += copy(out[o:end], out[at:o])
			}
		}
		o = end
	}
	return i == len(src) && o == len(out)
}
