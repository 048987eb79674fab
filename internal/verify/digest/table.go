package digest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"

	"github.com/zeebo/xxh3"

	"clusternode/keyspace"
)

const (
	// Buckets is the number of groups into which keys are divided. Slots would not do: a pinned database has only one.
	Buckets = 1 << 16
	// MaxListBytes limits the list of one job.
	MaxListBytes = 64 << 20

	maxName    = 4096
	entryBytes = 160 // without the name
)

var errLongList = errors.New("there are too many keys to list")

// Table takes the keys of a snapshot, in any order.
type Table struct {
	hasher hasher
	listed *[Buckets]bool // nil if keys are added up
	sums   [Buckets]uint64
	result Result
}

// NewTable returns a table that ignores keys and hash fields that have expired at now, in Unix milliseconds. If list
// has buckets, the table lists their keys and ignores all others.
func NewTable(now int64, list []uint16) *Table {
	t := &Table{hasher: hasher{now: now}}
	if len(list) > 0 {
		t.listed = new([Buckets]bool)
	}
	for _, bucket := range list {
		t.listed[bucket] = true
	}
	return t
}

// Add takes a key.
func (t *Table) Add(r *keyspace.Record) error {
	id := mix(xxh3.Hash(r.Key), uint64(r.DB))
	if t.listed != nil && !t.listed[id%Buckets] || !t.hasher.read(r) {
		return nil
	}
	name := r.Key[:min(len(r.Key), maxName)]
	t.result.Keys++
	t.result.ListBytes += entryBytes + int64(len(name))
	switch {
	case t.listed == nil:
		t.sums[id%Buckets] += mix(id, t.hasher.Sum())
	case t.result.ListBytes > MaxListBytes:
		return errLongList
	default:
		t.result.Listed = append(t.result.Listed, Entry{id, r.DB, bytes.Clone(name), len(name) < len(r.Key), t.hasher.Summary})
	}
	return nil
}

// AddLibrary takes a function library. It does not count as a key.
func (t *Table) AddLibrary(name string, code []byte) {
	id := mix(xxh3.HashString(name), math.MaxUint64) // no database has that number
	s := Summary{Type: "library", ExpireAt: -1, Value: xxh3.Hash(code)}
	if t.listed == nil {
		t.sums[id%Buckets] += mix(id, s.Sum())
	} else if t.listed[id%Buckets] {
		shown := name[:min(len(name), maxName)]
		t.result.Listed = append(t.result.Listed, Entry{ID: id, DB: LibraryDB, Key: []byte(shown), Summary: s})
	}
}

// Result returns the sums or the list.
func (t *Table) Result() Result {
	r := t.result
	r.State = Done
	if t.listed == nil {
		r.Sums = make([]byte, 0, 8*Buckets)
		for _, sum := range &t.sums {
			r.Sum += sum
			r.Sums = binary.LittleEndian.AppendUint64(r.Sums, sum)
		}
	}
	return r
}

// DifferentBuckets compares the sums of two results.
func DifferentBuckets(a, b *Result) (buckets []uint16) {
	for i := range min(len(a.Sums)/8, len(b.Sums)/8, Buckets) {
		if [8]byte(a.Sums[8*i:]) != [8]byte(b.Sums[8*i:]) {
			buckets = append(buckets, uint16(i))
		}
	}
	return buckets
}
