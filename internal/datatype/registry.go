package datatype

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"clusternode/object"
)

// The RDB type codes that package rdb leaves to registered types.
const (
	FirstCode = 28
	lastCode  = 239 // opcodes follow
)

// CodesVersion is the RDB version of a file that has such a code: that of Redis 8.8.
const CodesVersion = 14

const maxModuleVersion = 1<<10 - 1

var (
	types    []*Type
	byNumber [256]*Type
)

// Register adds a type. It may be called only while the program is initialized, and panics if the type is
// incomplete or conflicts with another.
func Register(t *Type) {
	if err := t.check(); err != nil {
		panic(fmt.Sprintf("datatype: cannot register %q: %v", t.Name, err))
	}
	t.number = object.Register(t.Trees)
	types, byNumber[t.number] = append(types, t), t
}

func (t *Type) check() error {
	switch {
	case t.Name == "" || slices.ContainsFunc(Names(), func(name string) bool { return strings.EqualFold(name, t.Name) }):
		return errors.New("the name is empty or in use")
	case t.FlatName == "" || t.TreesName == "" && len(t.Trees) > 0:
		return errors.New("an encoding has no name")
	case t.Rewrite == nil || t.Digest == nil:
		return errors.New("it needs Rewrite and Digest")
	case len(t.Formats) == 0 || t.Formats[0].Write == nil:
		return errors.New("its first format needs Write")
	}
	for i := range t.Formats {
		if err := t.Formats[i].check(); err != nil {
			return fmt.Errorf("format %d: %w", i, err)
		}
	}
	return nil
}

func (f *Format) check() error {
	other, _ := ByCode(f.Code)
	if f.Module != "" {
		other, _ = ByModule(f.Module, f.Version)
	}
	switch {
	case f.Read == nil:
		return errors.New("it needs Read")
	case other != nil:
		return fmt.Errorf("it belongs to %q", other.Name)
	case f.Module == "":
		if f.Code < FirstCode || f.Code > lastCode || f.Version < 1 || f.Version > CodesVersion || f.Skip == nil {
			return fmt.Errorf("without a Module it needs a Code from %d to %d, a Version up to %d, and Skip", FirstCode, lastCode, CodesVersion)
		}
	case f.Code != 0 || !moduleName.MatchString(f.Module) || f.Version < 0 || f.Version > maxModuleVersion:
		return fmt.Errorf("a Module needs nine letters, digits, '-' or '_', a Version up to %d, and no Code", maxModuleVersion)
	}
	return nil
}

// Of returns the registered type of a stored value, or nil if it has none.
func Of(code object.Type, stored []byte) *Type {
	if code != object.TypeRegistered || len(stored) == 0 {
		return nil
	}
	return byNumber[stored[0]]
}

// Number identifies a registered type within this process.
func (t *Type) Number() byte { return t.number }

// Names lists the names of all types, including those of package object.
func Names() []string {
	var names []string
	for t := range object.TypeRegistered {
		names = append(names, t.String())
	}
	for _, t := range types {
		names = append(names, t.Name)
	}
	return names
}

// ByName returns the registered type with a name, or nil.
func ByName(name string) *Type {
	if i := slices.IndexFunc(types, func(t *Type) bool { return t.Name == name }); i >= 0 {
		return types[i]
	}
	return nil
}

// ByCode returns the format with an RDB type code and its type, or nils.
func ByCode(code byte) (*Type, *Format) {
	return findFormat(func(f *Format) bool { return f.Module == "" && f.Code == code })
}

// CodeVersion is the RDB version that the type codes of t need, or 0 if it has only module formats.
func (t *Type) CodeVersion() (version int) {
	for i := range t.Formats {
		if f := &t.Formats[i]; f.Module == "" {
			version = max(version, f.Version)
		}
	}
	return version
}

// ByModule returns the format with a module's name and encoding version and its type, or nils.
func ByModule(name string, version int) (*Type, *Format) {
	return findFormat(func(f *Format) bool { return f.Module == name && f.Version == version })
}

// HasModule reports whether any version of a module's format is registered.
func HasModule(name string) bool {
	t, _ := findFormat(func(f *Format) bool { return f.Module == name })
	return t != nil
}

func findFormat(match func(*Format) bool) (*Type, *Format) {
	for _, t := range types {
		for i := range t.Formats {
			if f := &t.Formats[i]; match(f) {
				return t, f
			}
		}
	}
	return nil, nil
}

var moduleName = regexp.MustCompile(`^[\w-]{9}$`)
