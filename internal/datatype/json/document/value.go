package document

import "encoding/binary"

// Kind is the type of a value.
type Kind uint8

// The kinds of values.
const (
	Null Kind = iota
	Boolean
	Integer
	Float
	String
	Array
	Object
	paged // a reference, whose first byte is the kind of the value

	kindBits = 3
)

// String is the name that JSON.TYPE replies.
func (k Kind) String() string {
	return [...]string{"null", "boolean", "integer", "number", "string", "array", "object", "paged"}[k]
}

// MaxDepth is how many containers may enclose each other.
const MaxDepth = 128

// inlineMax is the length above which a stored value is paged.
const inlineMax = 2048

// Value is a packed value: the varint length<<kindBits | kind, then that many bytes. They are the text of a
// scalar, the elements of an array, or the members of an object, each a String and a value. A Value is
// immutable. Nil stands for a value that does not exist.
type Value []byte

// Constant values.
var (
	True        = Append(nil, Boolean, []byte("true"))
	False       = Append(nil, Boolean, []byte("false"))
	Zero        = Append(nil, Integer, []byte("0"))
	EmptyArray  = Append(nil, Array, nil)
	EmptyObject = Append(nil, Object, nil)
)

// Append appends a value with the given content.
func Append(b []byte, k Kind, content []byte) Value {
	return append(appendHeader(b, k, len(content)), content...)
}

func appendHeader(b []byte, k Kind, n int) []byte {
	return binary.AppendUvarint(b, uint64(n)<<kindBits|uint64(k))
}

// bounds returns where the content of the value at b[at] starts and ends.
func bounds(b []byte, at int) (start, end int) {
	var h int
	for shift := uint(0); ; shift += 7 {
		c := b[at]
		at++
		h |= int(c&0x7f) << (shift & 63)
		if c < 0x80 {
			return at, at + h>>kindBits
		}
	}
}

// skip returns the offset that is n values after at.
func skip(b []byte, at, n int) int {
	for ; n > 0; n-- {
		_, at = bounds(b, at)
	}
	return at
}

func countValues(b []byte) (n int) {
	for at := 0; at < len(b); n++ {
		_, at = bounds(b, at)
	}
	return n
}

func (v Value) tag() Kind     { return Kind(v[0] & (1<<kindBits - 1)) }
func (v Value) isPaged() bool { return v.tag() == paged }

// Kind is the type of the value.
func (v Value) Kind() Kind {
	if v.isPaged() {
		return Kind(v.Content()[0])
	}
	return v.tag()
}

// IsNumber reports whether the value is an Integer or a Float.
func (v Value) IsNumber() bool { return v.tag() == Integer || v.tag() == Float }

// Content is the text of a null, boolean or number. For a string, use Doc.Text.
func (v Value) Content() []byte {
	start, end := bounds(v, 0)
	return v[start:end]
}

// findMember returns the offsets of a member, of its value, and of its end. If there is no such member, all are len(b).
func findMember(b, name []byte) (at, value, end int) {
	for at < len(b) {
		start, value := bounds(b, at)
		_, end := bounds(b, value)
		// Names often differ only at the end.
		if value-start == len(name) && (start == value || b[value-1] == name[len(name)-1]) && string(b[start:value]) == string(name) {
			return at, value, end
		}
		at = end
	}
	return at, at, at
}

func eachValue(b []byte, f func(Value) bool) bool {
	for at := 0; at < len(b); {
		_, end := bounds(b, at)
		if !f(b[at:end]) {
			return false
		}
		at = end
	}
	return true
}

func eachMember(b []byte, f func(name []byte, v Value) bool) bool {
	for at := 0; at < len(b); {
		start, value := bounds(b, at)
		_, at = bounds(b, value)
		if !f(b[start:value], b[value:at]) {
			return false
		}
	}
	return true
}

// cut returns the length and number of the first values of b that fill a page. It takes them in groups of
// width, and at least one group.
func cut(b []byte, width, maxGroups int) (end, groups int) {
	for end < len(b) && groups < maxGroups {
		next := skip(b, end, width)
		if next > pageBytes && groups > 0 {
			break
		}
		end = next
		groups++
	}
	return end, groups
}

// DepthLimit is the depth up to which a write may nest containers. Redis cannot load a document of MaxDepth.
func (d *Doc) DepthLimit() int {
	if d.Dialect.LikeRedis() {
		return MaxDepth - 1
	}
	return MaxDepth
}
