package rdb

import (
	"errors"
	"fmt"

	"clusternode/internal/datatype"
)

// kindArray is an array of Redis 8.8:
//
//	count | 0, or 1 and the index of the last insertion | count times (index, tag, element)
const kindArray kind = 28

// Tags of the elements of an array.
const (
	arrayString      = 0
	arrayInteger     = 1 // 8 bytes
	arrayFloat       = 2 // 8 bytes
	arrayShortString = 3
)

// UnsupportedError is returned for a valid value whose type this server does not have: an
// array, a vector set, or the type of another module.
type UnsupportedError struct {
	Key  string // empty for a DUMP payload, which has no key
	Type string // as the TYPE command reports it; empty for a module format that has no names

	module   *ModuleError // nil for an array
	encoding bool         // Type describes an RDB encoding instead
	version  string       // begins the message if only the encoding version is unsupported
}

func (e *UnsupportedError) Error() string {
	what := fmt.Sprintf("type '%s'", e.Type)
	switch {
	case e.encoding:
		what = e.Type
	case e.Type == "":
		what = "pre-release module format"
	case e.module != nil && e.Type != "vectorset": // Redis 8 has this module built in
		what = "module " + what
	}
	what = e.version + what
	if e.Key == "" {
		return "the value has the unsupported " + what
	}
	return fmt.Sprintf("key %.256q has the unsupported %s", e.Key, what)
}

// Unwrap returns a ModuleError for the value of a module. The chain always ends in ErrCorrupt.
func (e *UnsupportedError) Unwrap() error {
	if e.module != nil {
		return e.module
	}
	return ErrCorrupt
}

// ErrSlotImport is returned for a file that has incomplete copies of slots of another node.
var ErrSlotImport error = slotImportError{}

type slotImportError struct{}

func (slotImportError) Error() string {
	return "Valkey wrote this RDB while it was importing slots: let the slot migration finish or cancel it, and save again"
}

func (slotImportError) Unwrap() error { return ErrCorrupt }

// IsUnsupported reports whether err is about the version or contents of a file, and not about
// damage. A new copy of the same data set fails in the same way.
func IsUnsupported(err error) bool {
	return errors.As(err, new(*UnsupportedError)) || errors.As(err, new(*ModuleError)) ||
		errors.As(err, new(*VersionError)) || errors.Is(err, ErrSlotImport) || errors.Is(err, gzipError{})
}

// isUnsupported reports whether k is a known kind that cannot be loaded without a registered type.
func (r *Reader) isUnsupported(k kind) bool {
	return k == kindModule || k == kindModuleOld || k == kindArray && r.version < versionValkey
}

// unsupported describes the value that follows, for which isUnsupported is true. It consumes nothing.
func (r *Reader) unsupported(k kind) (*UnsupportedError, error) {
	switch k {
	case kindArray:
		return &UnsupportedError{Type: "array"}, nil
	case kindModuleOld:
		return &UnsupportedError{module: &ModuleError{}}, nil
	}
	id, err := r.peekModuleID()
	if err != nil {
		return nil, err
	}
	name := moduleName(id)
	u := &UnsupportedError{Type: name, module: &ModuleError{Name: name}}
	if datatype.HasModule(name) {
		u.version = fmt.Sprintf("encoding version %d of ", moduleVersion(id))
	}
	return u, nil
}

// peekModuleID returns the module ID that follows, and consumes nothing.
func (r *Reader) peekModuleID() (uint64, error) {
	const idBytes = 9 // the longest form of a number
	b, err := r.bytes(idBytes)
	if err != nil {
		return 0, err
	}
	r.at -= idBytes
	id, err := NewReader(b, r.version).number()
	if err != nil {
		return 0, r.corrupt("invalid module ID")
	}
	return id, nil
}

// refuse returns the error for a value that is read without its key.
func (r *Reader) refuse(k kind) error {
	u, err := r.unsupported(k)
	if err != nil {
		return err
	}
	return u
}

// skipArray skips an array.
func (r *Reader) skipArray() error {
	n, err := r.count(3)
	if err != nil {
		return err
	}
	inserted, err := r.number()
	if err == nil && inserted != 0 {
		err = r.skipNumber()
	}
	for i := 0; i < n && err == nil; i++ {
		err = r.skipArrayElement()
	}
	return err
}

func (r *Reader) skipArrayElement() error {
	if err := r.skipNumber(); err != nil {
		return err
	}
	switch tag, err := r.number(); {
	case err != nil:
		return err
	case tag == arrayString, tag == arrayShortString:
		return r.skipString()
	case tag == arrayInteger, tag == arrayFloat:
		return r.skipEight()
	default:
		return r.corrupt("unknown array element type %d", tag)
	}
}

// skipKeyMetadata skips what modules have attached to a key, as Redis does when those modules
// are not loaded. Each part has a class of 4 bytes, followed by module data.
func (r *Reader) skipKeyMetadata() error {
	return r.skipEach(5, func() error { return r.discard(4) }, r.skipModule)
}

// slotImport refuses or skips Valkey's record of an atomic slot migration to the node that
// wrote the file: the name of the migration, a count, and that many ranges of slots.
func (r *FileReader) slotImport() (Item, error) {
	if !r.modules {
		return Item{}, ErrSlotImport
	}
	if err := r.in.skipString(); err != nil {
		return Item{}, err
	}
	return Item{Kind: ItemSlotImport}, r.in.skipEach(2, r.in.skipNumber, r.in.skipNumber)
}
