package json

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/document"
)

// The major types of CBOR (RFC 8949).
const (
	cborUnsigned = iota
	cborNegative
	cborBytes
	cborText
	cborArray
	cborMap
	cborTag
	cborSimple
)

// elementType describes the little-endian elements of a typed array.
type elementType struct {
	size   int
	signed bool
	float  *document.Precision // nil for integers
}

// typedArrays has the tags of RFC 8746, and the one that Redis uses for BF16.
var typedArrays = map[uint64]elementType{
	64: {size: 1}, 69: {size: 2}, 70: {size: 4}, 71: {size: 8},
	72: {size: 1, signed: true}, 77: {size: 2, signed: true}, 78: {size: 4, signed: true}, 79: {size: 8, signed: true},
	84: {size: 2, float: document.FP16}, 85: {size: 4, float: document.FP32}, 86: {size: 8, float: document.FP64},
	0x10000: {size: 2, float: document.BF16},
}

// readCBOR reads version 4, which Redis 8.8 writes. It is one string of CBOR.
func readCBOR(r datatype.Reader, b datatype.Body) error {
	input, err := r.Bytes()
	if err != nil {
		return err
	}
	text, err := textOfCBOR(input)
	if err != nil {
		return r.Corrupt("invalid CBOR in a JSON value: %v", err)
	}
	return load(r, b, text)
}

func textOfCBOR(input []byte) ([]byte, error) {
	c := cborReader{in: input}
	if c.item(0); len(c.in) > 0 {
		c.fail("trailing bytes")
	}
	return c.Buf, c.err
}

// cborReader turns CBOR into JSON text. It drops the rest of the input at its first error.
type cborReader struct {
	document.Printer
	in      []byte
	scratch document.Value
	err     error
}

func (c *cborReader) fail(problem string) {
	if c.err == nil {
		c.err = errors.New(problem)
	}
	c.in = nil
}

func (c *cborReader) take(n uint64) (b []byte) {
	if n > uint64(len(c.in)) {
		c.fail("unexpected end")
		return nil
	}
	b, c.in = c.in[:n], c.in[n:]
	return b
}

// head reads the start of an item. size is the number of bytes that its argument n takes after the first byte.
func (c *cborReader) head() (major byte, n, size uint64) {
	first := c.take(1)
	if first == nil {
		return 0, 0, 0
	}
	major, info := first[0]>>5, first[0]&31
	if info < 24 {
		return major, uint64(info), 0
	}
	if info > 27 {
		c.fail("an indefinite or reserved length")
	}
	size = 1 << (info - 24)
	for _, b := range c.take(size) {
		n = n<<8 | uint64(b)
	}
	return major, n, size
}

func (c *cborReader) item(depth int) {
	switch major, n, size := c.head(); {
	case major == cborUnsigned:
		c.Buf = strconv.AppendUint(c.Buf, n, 10)
	case major == cborNegative && n <= math.MaxInt64:
		c.Buf = strconv.AppendInt(c.Buf, -1-int64(n), 10)
	case major == cborText:
		c.scratch = document.Append(c.scratch[:0], document.String, c.text(n))
		c.Value(nil, c.scratch)
	case major == cborSimple && size == 0 && n >= 20 && n <= 22:
		c.Buf = append(c.Buf, [...]string{"false", "true", "null"}[n-20]...)
	case major == cborSimple && size >= 2:
		c.float(floatOf(n, int(size)))
	case depth == document.MaxDepth:
		c.fail("too many levels")
	case major == cborArray:
		c.container("[]", n, func() { c.item(depth + 1) })
	case major == cborMap:
		c.container("{}", n, func() {
			c.Name(c.text(c.length(cborText)))
			c.item(depth + 1)
		})
	case major == cborTag:
		c.typedArray(n)
	default:
		c.fail("an item that JSON does not have")
	}
}

// length reads the head of an item that must have some major type.
func (c *cborReader) length(want byte) uint64 {
	major, n, _ := c.head()
	if major != want {
		c.fail(fmt.Sprintf("major type %d instead of %d", major, want))
	}
	return n
}

func (c *cborReader) text(n uint64) []byte {
	s := c.take(n)
	if !utf8.Valid(s) {
		c.fail("a string is not valid UTF-8")
	}
	return s
}

func (c *cborReader) container(brackets string, n uint64, item func()) {
	c.Open(brackets[0])
	for i := 0; uint64(i) < n && c.err == nil; i++ {
		c.Item(i)
		item()
	}
	c.Close(brackets[1], 0)
}

func (c *cborReader) float(f float64) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		c.fail("a number is not finite")
		return
	}
	c.scratch = document.AppendFloat(c.scratch[:0], f, 64)
	c.Value(nil, c.scratch)
}

func (c *cborReader) typedArray(tag uint64) {
	t, known := typedArrays[tag]
	data := c.take(c.length(cborBytes))
	if !known || len(data)%t.size != 0 {
		c.fail(fmt.Sprintf("tag %d with %d bytes is not a typed array", tag, len(data)))
		return
	}
	shorten := t.float != nil && t.looksRounded(data)
	c.container("[]", uint64(len(data)/t.size), func() {
		switch unused := 64 - 8*t.size; {
		case shorten:
			c.float(t.float.Shorten(t.floatAt(data)))
		case t.float != nil:
			c.float(t.floatAt(data))
		case t.signed:
			c.Buf = strconv.AppendInt(c.Buf, int64(t.bitsAt(data)<<unused)>>unused, 10)
		default:
			c.Buf = strconv.AppendUint(c.Buf, t.bitsAt(data), 10)
		}
		data = data[t.size:]
	})
}

// looksRounded reports whether an array has a float with a long fraction, as rounding to a narrow format leaves it.
// Such an array gets the digits that Redis prints. Redis also packs arrays like [500.25], whose numbers a client wrote
// exactly. It prints [500.3] for that, which must not replace the value.
func (t elementType) looksRounded(data []byte) bool {
	var buf [32]byte
	for element := range slices.Chunk(data, t.size) {
		f := math.Abs(t.floatAt(element))
		isWhole := f == math.Trunc(f) && f < 1e16
		if !isWhole && len(strconv.AppendFloat(buf[:0], f, 'e', -1, 64)) > len("1.23456789e+00") {
			return true
		}
	}
	return false
}

func (t elementType) bitsAt(data []byte) uint64 {
	var buf [8]byte
	copy(buf[:], data[:t.size])
	return binary.LittleEndian.Uint64(buf[:])
}

func (t elementType) floatAt(data []byte) float64 {
	if t.float == document.BF16 {
		return floatOf(t.bitsAt(data)<<16, 4)
	}
	return floatOf(t.bitsAt(data), t.size)
}

// floatOf decodes an IEEE 754 float of 2, 4 or 8 bytes.
func floatOf(bits uint64, size int) float64 {
	switch size {
	case 8:
		return math.Float64frombits(bits)
	case 4:
		return float64(math.Float32frombits(uint32(bits)))
	}
	sign, exponent, fraction := 1-2*float64(bits>>15), int(bits>>10&31), float64(bits&1023)
	switch exponent {
	case 0:
		return sign * math.Ldexp(fraction, -24)
	case 31:
		return math.NaN()
	}
	return sign * math.Ldexp(1024+fraction, exponent-25)
}
