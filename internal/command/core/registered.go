package core

import (
	"clusternode/internal/datatype"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// All registered types share one type code, so their handlers use these methods in place of ReadAs, OpenAs and
// CreateAs. In each, ok is false after an error was replied.

// ReadValue looks up a value of type t for reading.
func (c *Ctx) ReadValue(k *Key, t *datatype.Type) (v datatype.Value, exists, ok bool) {
	e := c.Read(k)
	if !e.Exists() {
		return v, false, true
	}
	if !c.hasType(e, t) {
		return v, true, false
	}
	return datatype.ValueOf(k.Part.Space(), e.Encoding(), e.Value()), true, true
}

// OpenValue opens a value of type t for changes. The body is valid for as long as a cell of OpenAs.
func (c *Ctx) OpenValue(k *Key, t *datatype.Type) (b datatype.Body, exists, ok bool) {
	cell, ok := c.OpenAs(k, object.TypeRegistered)
	if cell == nil {
		return b, !ok, ok
	}
	if !c.hasType(cell.Entry(), t) {
		return b, true, false
	}
	return datatype.Open(cell), true, true
}

// CreateValue creates a key that does not exist, with a body of n zeros, and opens it.
func (c *Ctx) CreateValue(k *Key, t *datatype.Type, enc object.Encoding, n int) (b datatype.Body, ok bool) {
	if RefuseForRDBVersion(c, t) || RefuseType(c, t) {
		return b, false
	}
	cell, ok := CreateCollection(c, k, object.TypeRegistered, enc, 1+n)
	if !ok {
		return b, false
	}
	b = t.Init(cell)
	cell.CountRegistered()
	c.Notify(NotifyNew, "new", k)
	return b, true
}

// hasType replies WRONGTYPE unless an entry has type t.
func (c *Ctx) hasType(e keyspace.Entry, t *datatype.Type) bool {
	if RegisteredType(e) != t {
		c.W.Error(resp.ErrWrongType)
		return false
	}
	return true
}

// RegisteredType is the registered type of an entry, or nil.
func RegisteredType(e keyspace.Entry) *datatype.Type { return e.Registered() }

// TypeName is the reply of TYPE.
func TypeName(e keyspace.Entry) string {
	if e.Type() == object.TypeRegistered {
		if t := RegisteredType(e); t != nil {
			return t.Name
		}
	}
	return e.Type().String()
}

// EncodingName is the reply of OBJECT ENCODING.
func EncodingName(e keyspace.Entry) string {
	if t := RegisteredType(e); t != nil {
		return t.EncodingName(e.Encoding())
	}
	if e.PackedTable() {
		return object.EncHashtable.String()
	}
	return e.Encoding().String()
}
