package compare

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"time"
)

// DifferenceKind is the "kind" of a difference in JSON.
type DifferenceKind string

const (
	DiffersMissing     DifferenceKind = "missing" // on the target
	DiffersExtra       DifferenceKind = "extra"
	DiffersType        DifferenceKind = "type"
	DiffersValue       DifferenceKind = "value"
	DiffersTTL         DifferenceKind = "ttl"
	DiffersFieldTTL    DifferenceKind = "field_ttl"
	DiffersGroups      DifferenceKind = "groups"
	DiffersGroupStats  DifferenceKind = "group_stats"
	DiffersChanging    DifferenceKind = "changing"
	differsUnsupported DifferenceKind = "unsupported"
	DiffersFunction    DifferenceKind = "function"
	DiffersIndex       DifferenceKind = "index"
)

// contentHash is a 128-bit hash of a multiset of tuples. The order in which they are added does not matter.
type contentHash [2]uint64

var contentSeeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

// add adds a tuple. position is the place of an element in an ordered value, and otherwise 0.
func (d *contentHash) add(position int64, parts ...string) {
	var room [256]byte
	b := binary.AppendVarint(room[:0], position)
	for _, p := range parts {
		b = append(binary.AppendUvarint(b, uint64(len(p))), p...)
	}
	for i, seed := range contentSeeds {
		d[i] += maphash.Bytes(seed, b)
	}
}

// keySummary describes the content of a key in constant space. The zero value is a missing key.
type keySummary struct {
	typ       string
	expireAt  int64 // Unix milliseconds, or -1
	size      int64 // bytes of a string, elements of other types
	value     contentHash
	fieldTTLs contentHash
	lastID    contentHash
	counters  contentHash // highest deleted ID and number of entries ever added; zero before Redis 7.0
	idmp      [2]string   // idmp-duration and idmp-maxsize; empty if the server does not have them
	groups    contentHash // consumer groups with their last delivered IDs, and pending entries with their owners

	// Redis and Valkey do not replicate every change of these, so they are reported apart from groups.
	consumers, deliveries, entriesRead contentHash

	torn        bool // the key was deleted or replaced while it was read
	unsupported bool // its type has no known read commands, or its payload cannot be decoded
}

type summaryPair struct{ source, target keySummary }

// differs returns the most important difference, or "" if there is none.
func (p *summaryPair) differs(ttlTolerance time.Duration) (kind DifferenceKind, detail string) {
	a, b := &p.source, &p.target
	haveCounters := a.counters != contentHash{} && b.counters != contentHash{}
	switch {
	case a.torn || b.torn:
		return DiffersChanging, "changed while it was read"
	case a.typ == "" && b.typ == "":
		return "", ""
	case b.typ == "":
		return DiffersMissing, "this " + a.typ + " is missing on the target"
	case a.typ == "":
		return DiffersExtra, "this " + b.typ + " exists only on the target"
	case a.typ != b.typ:
		return DiffersType, fmt.Sprintf("the type is %s on the source and %s on the target", a.typ, b.typ)
	case a.unsupported || b.unsupported:
		return differsUnsupported, "values of type " + a.typ + " cannot be compared"
	case a.size != b.size:
		return DiffersValue, fmt.Sprintf("the length of this %s is %d on the source and %d on the target", a.typ, a.size, b.size)
	case a.value != b.value:
		return DiffersValue, "the content of this " + a.typ + " differs"
	case a.lastID != b.lastID, haveCounters && a.counters != b.counters:
		return DiffersValue, "last-generated-id, max-deleted-entry-id or entries-added of this stream differs"
	case a.groups != b.groups:
		return DiffersGroups, "the consumer groups, their last delivered IDs or their pending entries differ"
	case a.idmp != b.idmp && a.idmp[0] != "" && b.idmp[0] != "":
		return DiffersValue, "idmp-duration or idmp-maxsize of this stream differs"
	case a.fieldTTLs != b.fieldTTLs:
		return DiffersFieldTTL, "the hash field TTLs differ"
	case (a.expireAt < 0) != (b.expireAt < 0), max(a.expireAt-b.expireAt, b.expireAt-a.expireAt) > ttlTolerance.Milliseconds():
		return DiffersTTL, fmt.Sprintf("expires %s on the source and %s on the target", expiryText(a.expireAt), expiryText(b.expireAt))
	case a.consumers != b.consumers:
		return DiffersGroupStats, "a consumer without pending entries exists on only one side"
	case a.deliveries != b.deliveries:
		return DiffersGroupStats, "the delivery counts of pending entries differ"
	case haveCounters && a.entriesRead != b.entriesRead:
		return DiffersGroupStats, "entries-read of a consumer group differs"
	}
	return "", ""
}

func expiryText(at int64) string {
	if at < 0 {
		return "never"
	}
	return time.UnixMilli(at).UTC().Format("at 2006-01-02T15:04:05.000Z")
}
