package rdb

import (
	"fmt"

	"clusternode/internal/search/valkey"
)

// ModuleError is returned for data of a module: this server has none.
type ModuleError struct {
	Name string // of the module's type; "" if it is older than names in files
	Aux  bool   // data beside the keys
}

func (e *ModuleError) Error() string {
	switch {
	case e.Aux:
		return fmt.Sprintf("The RDB file contains AUX module data I can't load: no matching module '%s'", e.Name)
	case e.Name == "":
		return "Pre-release module format not supported"
	}
	return fmt.Sprintf("The RDB file contains module data I can't load: no matching module type '%s'", e.Name)
}

// Unwrap makes it an ErrCorrupt: it is no value that can be.
func (e *ModuleError) Unwrap() error { return ErrCorrupt }

// IsSearchRecord reports whether the name of an ItemModuleAux is one under which Redis or Valkey saves the definitions
// of search indexes, or spelling dictionaries. The keys of the file are complete without such a record.
func IsSearchRecord(name string) bool {
	return name == "ft_index0" || name == "scdtype00" || name == valkey.RecordName
}

// nameLetters are what the names of module types consist of, six bits each.
const nameLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

// moduleName is the name in the ID of a module's type: nine letters above ten
// bits of a version.
func moduleName(id uint64) string {
	var name [9]byte
	for i := range name {
		name[i] = nameLetters[id>>(58-6*i)&63]
	}
	return string(name[:])
}

// Opcodes within the data of a module.
const (
	moduleEnd    = 0
	moduleSigned = 1
	moduleUint   = 2
	moduleFloat  = 3
	moduleDouble = 4
	moduleString = 5
)

// skipModule passes over the data of a module, which say of what kind each part
// is.
func (r *Reader) skipModule() error {
	for {
		code, err := r.number()
		if err != nil {
			return err
		}
		switch code {
		case moduleEnd:
			return nil
		case moduleSigned, moduleUint:
			_, err = r.number()
		case moduleFloat:
			err = r.discard(4)
		case moduleDouble:
			err = r.discard(8)
		case moduleString:
			err = r.skipString()
		default:
			err = r.corrupt("unknown module opcode %d", code)
		}
		if err != nil {
			return err
		}
	}
}

// skipModuleAux skips the fields of an AUX record. The first says when it was written. The record is empty if all
// others are 0: the search module writes that count when it has no index.
func (r *Reader) skipModuleAux() (empty bool, err error) {
	for first := true; ; first = false {
		code, err := r.byte()
		if err != nil || code == moduleEnd {
			return err == nil, err
		}
		if code != moduleUint {
			r.at--
			return false, r.skipModule()
		}
		if n, err := r.number(); err != nil {
			return false, err
		} else if n != 0 && !first {
			return false, r.skipModule()
		}
	}
}
