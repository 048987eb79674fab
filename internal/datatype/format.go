package datatype

// Format is one form of a value in RDB files and DUMP payloads. It has either a Module or a Code.
type Format struct {
	// Module is the name of a module type, of nine characters.
	Module string
	// Code is the RDB type code of a type that is not a module's.
	Code byte
	// Version is the module's encoding version. With a Code, it is the first RDB version that has it.
	Version int
	// Read builds a value in b, which starts as an empty body in object.EncFlat. The input is untrusted.
	// After an error the caller frees the trees of b.
	Read func(r Reader, b Body) error
	// Write writes a value. It is nil for a format that is only read.
	Write func(w Writer, v Value)
	// Skip reads past a value without building it. A module's value does not need it.
	Skip func(r Reader) error
}

// Reader reads the fields of a value. In a module's value it checks the tag of each field.
type Reader interface {
	// Uint reads a number in the length encoding.
	Uint() (uint64, error)
	// Count is Uint for a number of elements of at least size bytes each. It fails if the input is known to be
	// shorter. The length of a stream is not known, so allocate memory only as the elements arrive.
	Count(size int) (int, error)
	// Int reads 8 bytes, or an integer field of a module.
	Int() (int64, error)
	// Float and Double read a number that may be NaN.
	Float() (float32, error)
	Double() (float64, error)
	// Bytes reads a string. It is read-only, and valid until the next call of any method.
	Bytes() ([]byte, error)
	// Corrupt returns the error for invalid content, with its offset.
	Corrupt(format string, args ...any) error
}

// Writer writes what Reader reads.
//
// Bytes, Piece and More pass the output on, and may release the slot's lock meanwhile. If they return false, the
// value may have been freed, and Format.Write must return without reading it again.
type Writer interface {
	// Key is the name of the key in a file, and empty in a payload. Write it before any other string.
	Key() []byte
	Uint(n uint64)
	Int(n int64)
	Float(f float32)
	Double(f float64)
	Bytes(b []byte) (more bool)
	// Begin starts an uncompressed string of n bytes. Calls of Piece must write exactly that many.
	Begin(n int)
	Piece(b []byte) (more bool)
	// More bounds the output buffer in a loop that does not call Bytes.
	More() bool
}
