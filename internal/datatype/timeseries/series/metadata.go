package series

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
	"unsafe"

	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/encoding/varint"
	"clusternode/object"
)

// maxMetadata bounds the bytes of labels and links, so that a body with any tail is a valid value.
const maxMetadata = 256 << 20

// Label is a name with a value.
type Label struct{ Name, Value []byte }

// NoBucket is the Start of a rule that has not seen a sample.
const NoBucket = -1

// Rule is a compaction rule with its open bucket.
type Rule struct {
	Duration, Align int64
	Start           int64 // of the open bucket
	Kind            aggregator.Kind
	State           aggregator.State
}

// storedRule is a rule in a body.
type storedRule struct {
	Rule
	destAt, destEnd uint32 // offsets from the end of the header
}

const ruleSize = int(unsafe.Sizeof(storedRule{}))

// RuleCount is the number of rules.
func (s Series) RuleCount() int { return int(s.header().rules) }

// Rule returns a rule and its destination key. The rule of an Editor may be changed in place.
func (s Series) Rule(i int) (dest []byte, r *Rule) {
	stored := overlay[storedRule](s.rest()[i*ruleSize:])
	return slices.Clip(s.rest()[stored.destAt:stored.destEnd]), &stored.Rule
}

// Source returns the key whose rule writes this series.
func (s Series) Source() (key []byte, ok bool) {
	h := s.header()
	return slices.Clip(s.rest()[h.sourceAt:h.labelsAt]), h.hasSource
}

// LabelCount is the number of labels.
func (s Series) LabelCount() int { return int(s.header().labels) }

// Labels yields the names and values in the order in which they were set.
func (s Series) Labels() iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		for rest := s.packedLabels(); len(rest) > 0; {
			var name, value []byte
			name, rest = cutString(rest)
			value, rest = cutString(rest)
			if !yield(name, value) {
				return
			}
		}
	}
}

// Label returns the value of the first label with a name.
func (s Series) Label(name []byte) (value []byte, ok bool) {
	for other, value := range s.Labels() {
		if bytes.Equal(other, name) {
			return value, true
		}
	}
	return nil, false
}

func (s Series) packedLabels() []byte { return s.rest()[s.header().labelsAt:s.header().tailAt] }

func cutString(b []byte) (s, rest []byte) {
	n, width := binary.Uvarint(b)
	return b[width:][:n:n], b[width:][n:]
}

// metadata is what lies between the header and the tail, in a form that is easy to change.
type metadata struct {
	links      []link
	source     []byte
	hasSource  bool
	labels     []byte // packed
	labelCount int
}

type link struct {
	dest []byte
	rule Rule
}

func (s Series) metadata() metadata {
	m := metadata{labels: s.packedLabels(), labelCount: s.LabelCount()}
	m.source, m.hasSource = s.Source()
	for i := range s.RuleCount() {
		dest, r := s.Rule(i)
		m.links = append(m.links, link{dest, *r})
	}
	return m
}

// setMetadata cannot fail if the metadata gets shorter.
func (e *Editor) setMetadata(m metadata) error {
	packed := make([]byte, len(m.links)*ruleSize)
	for i, l := range m.links {
		*overlay[storedRule](packed[i*ruleSize:]) = storedRule{l.rule, uint32(len(packed)), uint32(len(packed) + len(l.dest))}
		packed = append(packed, l.dest...)
	}
	sourceAt := len(packed)
	packed = slices.Concat(packed, m.source, m.labels)
	if len(packed) > maxMetadata {
		return object.ErrTooBig
	}
	size := len(packed) + e.header().tail.WordBytes()
	if err := e.grow(size); err != nil {
		return err
	}
	h := e.header()
	copy(e.rest()[len(packed):size], e.rest()[h.tailAt:])
	copy(e.rest(), packed)
	h.rules, h.labels, h.hasSource = uint32(len(m.links)), uint32(m.labelCount), m.hasSource
	h.sourceAt, h.labelsAt, h.tailAt = uint32(sourceAt), uint32(sourceAt+len(m.source)), uint32(len(packed))
	e.shrink(size)
	return nil
}

// SetLabels replaces all labels.
func (e *Editor) SetLabels(labels []Label) error {
	m := e.metadata()
	m.labels, m.labelCount = nil, len(labels)
	for _, l := range labels {
		m.labels = varint.AppendBytes(varint.AppendBytes(m.labels, l.Name), l.Value)
	}
	return e.setMetadata(m)
}

// SetSource records the key whose rule writes this series.
func (e *Editor) SetSource(key []byte) error {
	m := e.metadata()
	m.source, m.hasSource = key, true
	return e.setMetadata(m)
}

// ClearSource undoes SetSource.
func (e *Editor) ClearSource() {
	m := e.metadata()
	m.source, m.hasSource = nil, false
	_ = e.setMetadata(m) // it gets shorter
}

// AddRule adds a rule after the others.
func (e *Editor) AddRule(dest []byte, r Rule) error {
	m := e.metadata()
	m.links = append(m.links, link{dest, r})
	return e.setMetadata(m)
}

// RemoveRule removes a rule. The others keep their order.
func (e *Editor) RemoveRule(i int) {
	m := e.metadata()
	m.links = slices.Delete(m.links, i, i+1)
	_ = e.setMetadata(m) // it gets shorter
}

// RenameRule changes the destination key of a rule.
func (e *Editor) RenameRule(i int, dest []byte) error {
	m := e.metadata()
	m.links[i].dest = dest
	return e.setMetadata(m)
}
