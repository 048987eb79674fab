package lineage

import (
	"slices"
	"time"

	"clusternode/slots"
)

// maxGap is the longest time between two calls of Follow in which a shard cannot have failed and been given up.
const maxGap = 5 * time.Second

// Shard is a primary that is serving.
type Shard struct {
	Lineage Lineage
	Slots   []slots.Range
}

// Trail says which shards have the slots of a redundant copy. The copy stays redundant only while all of them do.
type Trail struct {
	Holders []Holder `json:"holders"`
}

// Holder is a shard with some of the slots of a copy.
type Holder struct {
	At    Position `json:"at"` // the shard must have its data up to here
	Slots string   `json:"slots"`

	seen time.Time // when it last served all of them; zero if one has had no serving owner since
}

// Begin compares the copy that ends at p with the shards. The trail is nil unless the copy is redundant.
func Begin(p Position, shards []Shard, now time.Time) (f Finding, _ *Trail) {
	for _, s := range shards {
		switch its := s.Lineage.Judge(p); its.Verdict {
		case Redundant:
			return its, &Trail{[]Holder{{p, setOf(s.Slots).String(), now}}}
		case Ahead:
			f = its
		}
	}
	return f, nil
}

// Follow compares the copy that ends at p with the present owners of its slots, and reports whether the holders have
// changed. A slot has migrated with its keys if it went from one serving shard to another between two calls. After any
// other change of its owner, the copy may be the last one.
func (t *Trail) Follow(p Position, shards []Shard, now time.Time) (f Finding, changed bool) {
	f.Verdict = Redundant
	var next trailBuilder
	for _, h := range t.Holders {
		stays, err := slots.ParseSet(h.Slots)
		if err != nil {
			return Finding{}, false
		}
		unserved, confirmed := *stays, true
		for _, s := range shards {
			owned := unserved
			unserved.Subtract(setOf(s.Slots))
			if owned.Subtract(&unserved); owned.Empty() {
				continue
			}
			its := s.Lineage.Judge(h.At)
			if its.Verdict == Unknown && s.Lineage != "" && now.Sub(h.seen) < maxGap {
				stays.Subtract(&owned)
				next.add(s.Lineage.first(), &owned, now)
				changed = true
			} else if its.Verdict != Redundant {
				confirmed = false
				if its.Verdict == Ahead && h.At == p { // the offsets of another shard say nothing about the copy
					f = its
				}
			}
		}
		if !unserved.Empty() {
			h.seen, confirmed = time.Time{}, false
		}
		if confirmed {
			h.seen = now
		} else if f.Verdict == Redundant {
			f = Finding{}
		}
		next.add(h.At, stays, h.seen)
	}
	t.Holders = next
	return f, changed
}

// first returns the position of the first write under the primary's present replication ID.
func (l Lineage) first() Position {
	spans := l.spans()
	return Position{spans[len(spans)-1].id, 1}
}

// trailBuilder has one holder per position.
type trailBuilder []Holder

func (b *trailBuilder) add(at Position, set *slots.Set, seen time.Time) {
	if set.Empty() {
		return
	}
	i := slices.IndexFunc(*b, func(h Holder) bool { return h.At == at })
	if i < 0 {
		*b = append(*b, Holder{at, set.String(), seen})
		return
	}
	h := &(*b)[i]
	all, _ := slots.ParseSet(h.Slots) // String has made it
	all.Union(set)
	if h.Slots = all.String(); seen.Before(h.seen) {
		h.seen = seen
	}
}

func setOf(ranges []slots.Range) *slots.Set {
	set := new(slots.Set)
	for _, r := range ranges {
		set.AddRange(r)
	}
	return set
}
