package store

import (
	"bytes"
	"errors"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
)

// ErrNotFound is the reply to FUNCTION DELETE of an unknown library.
var ErrNotFound = errors.New("ERR Library not found")

// Change is a FUNCTION LOAD, FLUSH or RESTORE.
type Change struct {
	Sources [][]byte // the code of the libraries to add
	Replace bool     // they may replace libraries of the same name
	Flush   bool     // all other libraries are deleted

	load     bool
	compiled []script.StoredLibrary // of Sources
}

// exists is the error of FUNCTION LOAD for a name that is taken. Redis reports it before any error in the code.
func (c Change) exists(base *script.Registry) error {
	if name := script.ValidLibraryName(c.Sources[0]); name != "" && base.Has(name) {
		return errors.New("ERR Library '" + name + "' already exists")
	}
	return nil
}

// Prepare parses and compiles the FUNCTION LOAD, FLUSH or RESTORE of x. It needs no lock and changes nothing. An error
// is a complete error reply.
func (s *Libraries) Prepare(x *core.Ctx) (c Change, err error) {
	switch x.Spec.Name {
	case "load":
		c, err = parseLoad(x.Args)
	case "flush":
		c, err = parseFlush(x.Args)
	case "restore":
		c, err = parseRestore(x)
	default:
		err = errors.New("ERR " + x.Spec.FullName() + " does not load or flush libraries")
	}
	if err != nil {
		return c, err
	}
	for _, code := range c.Sources {
		l, err := s.Compile(code)
		if err != nil && c.load && !c.Replace && c.exists(s.Load()) != nil {
			err = c.exists(s.Load())
		}
		if err != nil {
			return c, err
		}
		c.compiled = append(c.compiled, l)
	}
	return c, nil
}

// Compile loads a client's library without installing it. An error is a complete error reply.
func (s *Libraries) Compile(code []byte) (script.StoredLibrary, error) {
	return s.loadLibrary(code, functionLoadTimeout)
}

// Libraries returns the libraries that a prepared change adds.
func (c Change) Libraries() []script.StoredLibrary { return c.compiled }

// Conflict returns the error reply for applying a prepared change to base, or nil. A library that base has with the
// same code is no conflict, so the change can be repeated.
func (c Change) Conflict(base *script.Registry) error {
	if c.Flush {
		base = noFunctions
	}
	for _, l := range c.compiled {
		if slices.ContainsFunc(base.Libraries(), func(o script.StoredLibrary) bool { return bytes.Equal(o.Code, l.Code) }) {
			base = base.Without(l.Name)
		}
	}
	if c.load && !c.Replace {
		if err := c.exists(base); err != nil {
			return err
		}
	}
	return base.Conflict(c.compiled, c.Replace)
}

// Difference compares two registries. deleted are the libraries of from that to lacks or has with other code, and loaded
// are those of to that from lacks or has with other code.
func Difference(from, to *script.Registry) (deleted, loaded []script.StoredLibrary) {
	lacking := func(all, in *script.Registry) (list []script.StoredLibrary) {
		code := make(map[string][]byte, len(in.Libraries()))
		for _, l := range in.Libraries() {
			code[l.Name] = l.Code
		}
		for _, l := range all.Libraries() {
			if have, ok := code[l.Name]; !ok || !bytes.Equal(have, l.Code) {
				list = append(list, l)
			}
		}
		return list
	}
	return lacking(from, to), lacking(to, from)
}

// Install replaces the registry, and adds the commands that replicate this to e. The caller holds the gate.
func (s *Libraries) Install(next *script.Registry, e *core.Effects) {
	function := []byte("FUNCTION")
	deleted, loaded := Difference(s.Load(), next)
	if slices.ContainsFunc(deleted, func(l script.StoredLibrary) bool { return l.Name == "" }) { // DELETE cannot name it
		e.Add(0, function, []byte("FLUSH"))
		deleted, loaded = nil, next.Libraries()
	}
	// A function may move between libraries, so all old versions go first. Otherwise Redis could not load the AOF.
	for _, l := range deleted {
		if len(loaded) > 1 || !next.Has(l.Name) {
			e.Add(0, function, []byte("DELETE"), []byte(l.Name))
		}
	}
	for _, l := range loaded {
		e.Add(0, function, []byte("LOAD"), []byte("REPLACE"), l.Code)
	}
	s.Store(next)
}
