package rdb

import "clusternode/internal/search/valkey"

// After the number that says when it was written, the AUX record of valkey-search has
//
//	the oldest release that can read it | count | count times (section, supplements)
//	supplement: header | chunks | an empty string
//
// Each part is a field of module data. A section defines an index, and says how many supplements follow. Those hold
// the contents of the index, and are skipped.

// Bounds of what is kept of a record.
const (
	maxSearchSections = 10_000
	maxSearchBytes    = 32 << 20
)

// valkeySearchRecord reads the record to its end, and returns the text of its Item. If the fields are not as expected,
// that text says so, because the keys can still be loaded.
func (r *Reader) valkeySearchRecord(encoding int) (text []byte, empty bool, err error) {
	var record valkey.Record
	f := moduleFields{in: r, ok: encoding == valkey.RecordEncoding}
	f.number() // when
	f.number() // the release
	count := f.number()
	f.ok = f.ok && count <= maxSearchSections
	for i := uint64(0); i < count && f.ok; i++ {
		section := f.string()
		f.ok = f.ok && len(record)+len(section) <= maxSearchBytes
		if f.ok {
			record.Add(section)
			f.skipSupplements(valkey.Supplements(section))
		}
	}
	if f.err != nil {
		return nil, false, f.err
	}
	if f.ok {
		record.End()
	}
	return record, f.ok && count == 0, r.skipModule()
}

// moduleFields reads module data for as long as its fields have the expected types. It always stops before a field.
type moduleFields struct {
	in  *Reader
	ok  bool
	err error
}

// accept consumes the next byte if it has the given value.
func (f *moduleFields) accept(want byte) bool {
	if !f.ok {
		return false
	}
	b, err := f.in.byte()
	f.check(err)
	if err == nil && b != want {
		f.in.at--
	}
	return err == nil && b == want
}

func (f *moduleFields) expect(code byte) bool {
	f.ok = f.accept(code)
	return f.ok
}

func (f *moduleFields) check(err error) {
	if err != nil {
		f.ok = false
		f.err = err
	}
}

func (f *moduleFields) number() uint64 {
	if !f.expect(moduleUint) {
		return 0
	}
	n, err := f.in.number()
	f.check(err)
	return n
}

func (f *moduleFields) string() []byte {
	if !f.expect(moduleString) {
		return nil
	}
	text, err := f.in.string()
	f.check(err)
	return text
}

func (f *moduleFields) skipSupplements(count uint64) {
	const emptyString = 0
	for ; count > 0 && f.expect(moduleString); count-- {
		f.check(f.in.skipString()) // the header
		for f.expect(moduleString) && !f.accept(emptyString) && f.ok {
			f.check(f.in.skipString())
		}
	}
}
