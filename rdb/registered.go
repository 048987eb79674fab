package rdb

import (
	"strings"

	"clusternode/internal/datatype"
	"clusternode/object"
)

// moduleVersionBits is how many of the low bits of a module ID are its encoding version.
const moduleVersionBits = 10

func moduleVersion(id uint64) int { return int(id & (1<<moduleVersionBits - 1)) }

// idOfFormat is the inverse of moduleName and moduleVersion.
func idOfFormat(f *datatype.Format) uint64 {
	var id uint64
	for i := range len(f.Module) {
		id = id<<6 | uint64(strings.IndexByte(nameLetters, f.Module[i]))
	}
	return id<<moduleVersionBits | uint64(f.Version)
}

// formatOf returns the format in which a value of a registered type is written, or nil if it has none.
func formatOf(sp *object.Space, v Value) *datatype.Format {
	t := datatype.Of(v.Type, v.Bytes)
	if t == nil {
		return nil
	}
	f := &t.Formats[0]
	if t.FormatOf != nil {
		f = &t.Formats[t.FormatOf(datatype.ValueOf(sp, v.Enc, v.Bytes))]
	}
	if f.Write == nil {
		return nil
	}
	return f
}

// registeredKind is the kind of a value that has none of the types of package object.
func registeredKind(sp *object.Space, v Value) kind {
	switch f := formatOf(sp, v); {
	case f == nil:
		return kindNone
	case f.Module != "":
		return kindModule
	default:
		return kind(f.Code)
	}
}

// codeVersion is the first RDB version that has a kind, or 0 if no registered type has that kind as its code.
func codeVersion(k kind) int {
	if _, f := datatype.ByCode(byte(k)); f != nil {
		return f.Version
	}
	return 0
}

// registered writes a value that has none of the types of package object. A payload has no key.
func (w *Writer) registered(sp *object.Space, v Value, key []byte) {
	f := formatOf(sp, v)
	if f == nil {
		w.fail(ErrUnknownType)
		return
	}
	// w is copied because a pointer in an interface would move every Writer to the heap.
	out := &fieldWriter{w: *w, key: key, tagged: f.Module != ""}
	if out.tagged {
		out.w.length(idOfFormat(f))
	}
	f.Write(out, datatype.ValueOf(sp, v.Enc, v.Bytes))
	out.tag(moduleEnd)
	*w = out.w
}

// registered finds the format of the value of kind k that follows, and consumes nothing. It returns nils if
// no registered type has that format.
func (r *Reader) registered(k kind) (*datatype.Type, *datatype.Format, error) {
	if k != kindModule {
		if r.version >= versionValkey { // Valkey assigns its own codes
			return nil, nil, nil
		}
		t, f := datatype.ByCode(byte(k))
		return t, f, nil
	}
	id, err := r.peekModuleID()
	if err != nil {
		return nil, nil, err
	}
	t, f := datatype.ByModule(moduleName(id), moduleVersion(id))
	return t, f, nil
}

// registeredValue reads a value in a format that Reader.registered has found.
func (d *decoder) registeredValue(t *datatype.Type, f *datatype.Format) (Value, error) {
	in := &fieldReader{r: *d.Reader, tagged: f.Module != ""} // a copy, as in Writer.registered
	defer func() { *d.Reader = in.r }()
	if in.tagged {
		if err := in.r.skipNumber(); err != nil {
			return Value{}, err
		}
	}
	host := &lazyShell{shell: newShell(nil, object.TypeRegistered, object.EncFlat, 1), given: d.sp, space: d.open}
	err := f.Read(in, t.Init(host))
	if err == nil {
		err = in.tag(moduleEnd)
	}
	if err != nil {
		host.free()
		return Value{}, err
	}
	return host.value(), nil
}

// skipRegistered skips a value in a format with a type code.
func (r *Reader) skipRegistered(f *datatype.Format) error {
	in := &fieldReader{r: *r} // a copy, as in Writer.registered
	err := f.Skip(in)
	*r = in.r
	return err
}

// lazyShell is a shell that asks for its space only when a tree needs it, see FileReader.ValueIn.
type lazyShell struct {
	shell
	given *object.Space
	space func() *object.Space // overrides given
}

func (s *lazyShell) Space() *object.Space {
	if s.sp = s.given; s.space != nil {
		s.sp = s.space()
	}
	return s.sp
}

// Edit lets change modify a value of a registered type that no key holds. The value stays valid after an error.
func (v *Value) Edit(sp *object.Space, change func(datatype.Body) error) error {
	host := shell{sp, v.Type, v.Enc, v.Bytes}
	err := change(datatype.Open(&host))
	*v = host.value()
	return err
}
