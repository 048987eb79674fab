package valkey

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// The module type under which valkey-search writes its AUX record, and the only encoding version so far.
const (
	RecordName     = "Vk-Search"
	RecordEncoding = 1
)

// The field numbers of the message RDBSection, and the types of sections.
const (
	sectionType, sectionSupplements, sectionSchema = 1, 2, 3

	indexSection    = 1
	metadataSection = 2 // a cluster's copy of the same definitions
)

// Record holds the sections of an AUX record, which package rdb has separated from the contents of the indexes.
// Each section is preceded by its length. A last byte marks a record that was understood to its end.
type Record []byte

const endMark = "\xff" // no complete length

// Add appends a copy of a section.
func (r *Record) Add(section []byte) { *r = protowire.AppendBytes(*r, section) }

// End notes that no section is missing.
func (r *Record) End() { *r = append(*r, endMark...) }

// Supplements returns the number of supplements that follow a section in the file.
func Supplements(section []byte) uint64 { return parse(section, new(error)).number(sectionSupplements) }

// Indexes decodes the sections. Whatever cannot be decoded gives an Index with an error.
func (r Record) Indexes() (all []Index) {
	for string(r) != endMark {
		b, size := protowire.ConsumeBytes(r)
		if size < 0 {
			return append(all, Index{Err: errFormat})
		}
		r = r[size:]
		var err error
		section := parse(b, &err)
		switch kind := section.number(sectionType); {
		case err != nil:
			all = append(all, Index{Err: err})
		case kind == indexSection:
			all = append(all, decodeSchema(section.child(sectionSchema)))
		case kind != metadataSection:
			all = append(all, Index{Err: fmt.Errorf("section type %d of valkey-search is not supported", kind)})
		}
	}
	return all
}
