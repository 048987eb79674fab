package source

import (
	"slices"

	"clusternode/internal/search/index"
	"clusternode/internal/search/schema"
	"clusternode/keyspace"
	"clusternode/slots"
)

// A Record is a copy of one key. What its methods return is valid until the next Load. It is not
// safe for concurrent use.
type Record struct {
	source *Source
	only   []Selector // what Load must copy; nil is everything

	key      []byte
	slot     slots.Slot
	deadline int64
	hash     hashCopy
	json     *jsonCopy // nil in an index of hashes

	doc index.Document
}

// NewRecord returns a Record that loads whole keys.
func (s *Source) NewRecord() *Record {
	r := &Record{source: s}
	if s.def.On == schema.JSON {
		r.json = new(jsonCopy)
	}
	return r
}

// Only lets Load skip what neither Document, Payload nor the selectors need. All must not be used
// afterwards. It returns r.
func (r *Record) Only(selectors ...Selector) *Record {
	r.only = append(slices.Clip(r.source.needed), selectors...)
	return r
}

// Load copies a key whose slot is locked, without what has expired before now. It reports whether
// the key exists and has the index's type.
func (r *Record) Load(ks *keyspace.Keyspace, db int, slot slots.Slot, key string, now int64) bool {
	r.key = append(r.key[:0], key...)
	r.slot, r.deadline = slot, 0
	part := ks.ExistingPart(db, slot)
	if part == nil {
		return false
	}
	e := part.Find(ks.Hash(r.key), r.key)
	if !e.Exists() || !r.source.hasType(e) {
		return false
	}
	if e.HasExpire() {
		if r.deadline = e.ExpireAt(); r.deadline < now {
			return false
		}
	}
	if r.json != nil {
		r.json.load(part, e, r.only)
		return true
	}
	fieldDeadline, exists := r.hash.load(part, e, r.only, now)
	r.deadline = earlier(r.deadline, fieldDeadline)
	return exists
}

// earlier compares two deadlines, of which 0 means never.
func earlier(a, b int64) int64 {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}

// Source is the one that made the Record.
func (r *Record) Source() *Source { return r.source }

// Key is the key that was passed to Load.
func (r *Record) Key() []byte { return r.key }

// Size is the number of bytes that Load has copied.
func (r *Record) Size() int {
	if r.json != nil {
		return len(r.key) + len(r.json.buf)
	}
	return len(r.key) + len(r.hash.buf)
}

// Err reports whether a JSON path has exceeded its limit since Load. Such a path selects nothing.
func (r *Record) Err() error {
	if r.json == nil {
		return nil
	}
	return r.json.err
}
