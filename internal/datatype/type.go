package datatype

import "clusternode/object"

// Type describes the storage of a data type. Its functions must not keep their arguments.
type Type struct {
	// Name is the reply of TYPE.
	Name string
	// FlatName and TreesName are the replies of OBJECT ENCODING for object.EncFlat and object.EncTrees.
	FlatName, TreesName string
	// Trees are the trees of a value in object.EncTrees. Their roots are the first bytes of its body.
	Trees []*object.Shape
	// Formats are the RDB formats that can be read.
	Formats []Format
	// OwnFormat says that Redis and Valkey cannot load the formats, even if they have the commands.
	OwnFormat bool
	// FormatOf returns the index of the format in which a value is written. If it is nil, that is the first.
	FormatOf func(v Value) int
	// Rewrite writes commands that create the value under a key that does not exist. They may name no other key.
	// The AOF rewrite and atomic slot migration use it.
	Rewrite func(w CommandWriter, key []byte, v Value)
	// Digest passes the content of a value to d. Equal values must have equal digests in any encoding and process.
	Digest func(d Digest, v Value)
	// Compressible lets value-compression store values in object.EncFlat compressed.
	Compressible bool
	// Links is nil unless values name other keys. RENAME updates the links, and COPY omits them.
	Links Linker

	number byte // the first byte of its values; 0 until it is registered
}

// CommandWriter takes the commands that recreate a value.
type CommandWriter interface {
	// Command begins a command that has so many arguments after its name.
	Command(name string, args int)
	Arg(b []byte)
	Int(n int64)
	// Restore writes the whole value as one RESTORE command, whose payload it holds in memory.
	Restore()
}

// Digest takes the content of a value, for DEBUG DIGEST and `cluster compare`.
type Digest interface {
	// Mix adds an element whose position matters.
	Mix(element []byte)
	// Add adds a pair whose position does not matter. No two pairs of a value may be equal.
	Add(name, value []byte)
}

// Value is a read-only value of a registered type.
type Value struct {
	Space *object.Space // of its trees
	Enc   object.Encoding
	Body  []byte // without the type's number
}

// ValueOf returns the value in the bytes of an entry.
func ValueOf(sp *object.Space, enc object.Encoding, stored []byte) Value {
	return Value{Space: sp, Enc: enc, Body: stored[1:]}
}

// EncodingName is the reply of OBJECT ENCODING.
func (t *Type) EncodingName(enc object.Encoding) string {
	if enc == object.EncTrees {
		return t.TreesName
	}
	return t.FlatName
}

// Body is a value that is open for changes. It is an object.Host that hides the type's number.
type Body struct{ host object.Host }

var _ object.Host = Body{}

// Open opens the value in h, which has a registered type.
func Open(h object.Host) Body { return Body{h} }

// Init makes the bytes of h a value of this type, with a body of zeros. h must have at least one byte.
func (t *Type) Init(h object.Host) Body {
	stored := h.Value()
	clear(stored)
	stored[0] = t.number
	return Body{h}
}

// Value returns the body, in place.
func (b Body) Value() []byte { return b.host.Value()[1:] }

// Resize changes the length of the body, as object.Host describes.
func (b Body) Resize(n int) ([]byte, error) {
	stored, err := b.host.Resize(1 + n)
	if err != nil {
		return nil, err
	}
	return stored[1:], nil
}

// Encoding is object.EncFlat or object.EncTrees.
func (b Body) Encoding() object.Encoding { return b.host.Encoding() }

// SetEncoding changes the encoding. The roots must be valid for as long as it is object.EncTrees.
func (b Body) SetEncoding(enc object.Encoding) { b.host.SetEncoding(enc) }

// Space is where the trees are.
func (b Body) Space() *object.Space { return b.host.Space() }
