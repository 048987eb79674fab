package lineage

import (
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
)

const (
	maxSpans  = 32
	spanBytes = 4 + 8 + 1
	endless   = math.MaxInt64 // the end of the replication ID under which the primary writes
)

// Position is where a copy of a shard's data ends in the replication stream. Offset 0 means unknown.
type Position struct {
	ID     uint32 `json:"id"` // see HashID
	Offset int64  `json:"offset"`
}

// HashID is the short form of a replication ID. It is 0 for "".
func HashID(id string) uint32 { return crc32.ChecksumIEEE([]byte(id)) }

// Lineage lists replication IDs in their wire format, the oldest first. It is a string to keep records comparable.
type Lineage string

// span is what the primary has of one replication ID.
type span struct {
	id  uint32
	end int64 // up to this offset, the primary's data is the same as that of the ID
	// complete means that no write after end was acknowledged. For an endless span it means that each member of the
	// in-sync set has every acknowledged write.
	complete bool
	// detached means that the ID may have writes that no offset counts. Its offsets then say nothing about how it
	// compares with earlier IDs.
	detached bool
}

// The flags of a span in the wire format.
const (
	flagComplete = 1 << iota
	flagDetached
)

// Parse checks the wire format.
func Parse(b []byte) (Lineage, bool) {
	if len(b)%spanBytes != 0 || len(b) > maxSpans*spanBytes {
		return "", false
	}
	l := Lineage(b)
	return l, encode(l.spans()) == l
}

func (l Lineage) spans() (spans []span) {
	for b := range slices.Chunk([]byte(l), spanBytes) {
		end := int64(binary.BigEndian.Uint64(b[4:]) & endless)
		spans = append(spans, span{binary.BigEndian.Uint32(b), end, b[12]&flagComplete != 0, b[12]&flagDetached != 0})
	}
	return spans
}

func encode(spans []span) Lineage {
	var b []byte
	for _, s := range spans[max(0, len(spans)-maxSpans):] {
		b = append(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, s.id), uint64(s.end)), 0)
		if s.complete {
			b[len(b)-1] |= flagComplete
		}
		if s.detached {
			b[len(b)-1] |= flagDetached
		}
	}
	return Lineage(b)
}

// Doubt returns the lineage of a shard whose next primary may lack acknowledged writes.
func (l Lineage) Doubt() Lineage {
	spans := l.spans()
	if len(spans) > 0 {
		spans[len(spans)-1].complete = false
	}
	return encode(spans)
}

// Detach returns the lineage of a primary that has freed or created its backlog, which changes its replication ID.
// Its offset stands still while it has no backlog, however much it writes.
func (l Lineage) Detach(from Position, next uint32) Lineage {
	spans := l.Continue(from, next, false).spans()
	spans[len(spans)-1].detached = true
	return encode(spans)
}

// Continue returns the lineage of a primary that begins the replication ID next with the data at from. member means
// that it was elected from the in-sync set. Otherwise, as after a restart, acknowledged writes may be gone.
func (l Lineage) Continue(from Position, next uint32, member bool) Lineage {
	spans := slices.DeleteFunc(l.spans(), func(s span) bool { return s.id == next })
	at := slices.IndexFunc(spans, func(s span) bool { return s.id == from.ID })
	var common int64 // up to here, the data is that of the previous primary
	if at >= 0 {
		common = min(from.Offset, spans[at].end)
	}
	hasAll := member && at >= 0 && spans[len(spans)-1].complete
	for i := range spans {
		s := &spans[i]
		end := min(s.end, common)
		if i == at {
			end = from.Offset
		} else if i > at && slices.ContainsFunc(spans[at+1:i+1], func(s span) bool { return s.detached }) {
			end = 0
		}
		// Writes that the previous primary lacked will be acknowledged now, and any ID that branched off there may have
		// them.
		revived := from.Offset > common && s.end == common && i != at
		s.complete = s.complete && (hasAll || end >= s.end) && !revived
		s.end = end
	}
	if at < 0 && from.Offset > 0 {
		spans = append(spans, span{id: from.ID, end: from.Offset})
	}
	return encode(append(spans, span{id: next, end: endless, complete: true}))
}

// Verdict says whether a copy has anything that its shard lacks.
type Verdict string

// The verdicts. retained.json stores them.
const (
	Unknown   Verdict = ""
	Redundant Verdict = "redundant" // the shard has every acknowledged write of the copy
	Ahead     Verdict = "ahead"     // the copy has writes that the shard lacks, and they may have been acknowledged
)

// Finding is the result of comparing a copy with a lineage.
type Finding struct {
	Verdict Verdict `json:"verdict,omitempty"`
	// Shared is the offset up to which the shard has the writes of a copy that is Ahead. It is 0 if the shard's data is
	// unrelated.
	Shared int64 `json:"shared,omitempty"`
}

// Judge compares the copy that ends at p with the data of the primary.
func (l Lineage) Judge(p Position) Finding {
	for _, s := range l.spans() {
		switch {
		case s.id != p.ID || p.Offset == 0:
		case s.complete || p.Offset <= s.end:
			return Finding{Verdict: Redundant}
		default:
			return Finding{Ahead, s.end}
		}
	}
	return Finding{}
}

// Current returns the replication ID under which the primary writes, or 0 if the lineage is empty.
func (l Lineage) Current() uint32 {
	if l == "" {
		return 0
	}
	return binary.BigEndian.Uint32([]byte(l[len(l)-spanBytes:]))
}

// Contains reports whether the primary has every write up to p, acknowledged or not.
func (l Lineage) Contains(p Position) bool {
	covers := func(s span) bool { return s.id == p.ID && p.Offset <= s.end }
	return p.Offset > 0 && slices.ContainsFunc(l.spans(), covers)
}
