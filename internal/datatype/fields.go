package datatype

// Fields reads the fields of a value. After the first error, its methods return zero values.
type Fields struct {
	Reader Reader
	Name   string // of the type, for errors
	Err    error
}

func nextField[T any](f *Fields, read func() (T, error)) (v T) {
	if f.Err == nil {
		v, f.Err = read()
	}
	return v
}

// Uint reads an integer.
func (f *Fields) Uint() uint64 { return nextField(f, f.Reader.Uint) }

// Double reads a number that may be NaN.
func (f *Fields) Double() float64 { return nextField(f, f.Reader.Double) }

// Bytes reads a string, which is valid until the next read.
func (f *Fields) Bytes() []byte { return nextField(f, f.Reader.Bytes) }

// Between reads an integer within inclusive bounds.
func (f *Fields) Between(least, most int, what string) int {
	if n := f.Uint(); f.Require(n >= uint64(least) && n <= uint64(most), "invalid "+what) {
		return int(n)
	}
	return 0
}

// Require records a problem unless ok is true. It reports whether there is still no error.
func (f *Fields) Require(ok bool, problem string) bool {
	if !ok && f.Err == nil {
		f.Err = f.Reader.Corrupt("%s: %s", f.Name, problem)
	}
	return f.Err == nil
}

// RewriteAsRestore is the Type.Rewrite of a type whose commands cannot recreate a value.
func RewriteAsRestore(w CommandWriter, _ []byte, _ Value) { w.Restore() }
