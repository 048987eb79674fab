package match

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"clusternode/internal/encoding/varint"
)

// A count is remembered if it took at least minRemembered postings.
const minRemembered = 256

// Statistics describe the live documents for one query. The zero value describes no documents.
type Statistics struct {
	Documents, Length int64
	// Frequencies has the number of documents for each term.
	Frequencies map[string]int64
	// Expansions has the words that each pattern selects, if they are scored or limited.
	Expansions map[string][]string
}

func (s *Statistics) makeMaps() {
	if s.Frequencies == nil {
		s.Frequencies = map[string]int64{}
	}
	if s.Expansions == nil {
		s.Expansions = map[string][]string{}
	}
}

// Add includes the statistics of other documents.
func (s *Statistics) Add(other *Statistics) {
	s.makeMaps()
	s.Documents += other.Documents
	s.Length += other.Length
	for name, n := range other.Frequencies {
		s.Frequencies[name] += n
	}
	for name, words := range other.Expansions {
		words = slices.Concat(words, s.Expansions[name])
		slices.Sort(words)
		s.Expansions[name] = slices.Compact(words)
	}
}

// MarshalBinary implements encoding.BinaryMarshaler.
func (s *Statistics) MarshalBinary() ([]byte, error) {
	out := binary.AppendUvarint(nil, uint64(s.Documents))
	out = binary.AppendUvarint(out, uint64(s.Length))
	out = binary.AppendUvarint(out, uint64(len(s.Frequencies)))
	for name, n := range s.Frequencies {
		out = binary.AppendUvarint(varint.AppendBytes(out, name), uint64(n))
	}
	out = binary.AppendUvarint(out, uint64(len(s.Expansions)))
	for name, words := range s.Expansions {
		out = binary.AppendUvarint(varint.AppendBytes(out, name), uint64(len(words)))
		for _, word := range words {
			out = varint.AppendBytes(out, word)
		}
	}
	return out, nil
}

// UnmarshalBinary implements encoding.BinaryUnmarshaler.
func (s *Statistics) UnmarshalBinary(data []byte) error {
	d := varint.Reader{Rest: data}
	number := func() int64 { return int64(d.Uint(math.MaxInt64)) }
	*s = Statistics{Documents: number(), Length: number()}
	s.makeMaps()
	for n := number(); n > 0 && !d.Failed; n-- {
		name := d.Text()
		s.Frequencies[name] = number()
	}
	for n := number(); n > 0 && !d.Failed; n-- {
		name := d.Text()
		for words := number(); words > 0 && !d.Failed; words-- {
			s.Expansions[name] = append(s.Expansions[name], d.Text())
		}
	}
	if d.Failed || len(d.Rest) > 0 {
		return errors.New("invalid term statistics")
	}
	return nil
}

// Statistics describes the corpus. Frequencies are needed only for scores.
func (p *Plan) Statistics(withFrequencies bool) *Statistics {
	s := new(Statistics)
	s.makeMaps()
	for _, part := range p.corpus.Parts {
		s.Documents += int64(part.Live())
		s.Length += part.LiveLength
	}
	for _, e := range p.expansions {
		s.Expansions[e.name] = e.words
	}
	for _, t := range p.scored {
		if _, known := s.Frequencies[t.name]; known || !withFrequencies {
			continue
		}
		count := 0
		for part := 0; part < len(p.corpus.Parts) && p.spend(len(t.lists)); part++ {
			p.enter(part)
			count += t.countLive()
		}
		s.Frequencies[t.name] = int64(count)
	}
	return s
}

func (t *term) countLive() int {
	p, total := t.plan, t.bind()
	if total == 0 || len(t.current) == 1 && p.part.Live() == p.part.Docs {
		return total
	}
	live, gone, recalled := 0, []uint32(nil), false
	amended := t.tagField != nil && p.part.Amendments(*t.tagField) > 0 // its count changes without deletions
	remembers := total >= minRemembered && !amended
	if remembers {
		live, gone, recalled = p.part.RecallCount(t.name, total/16)
	}
	switch {
	case recalled && len(gone) == 0:
		return live
	case recalled:
		live -= len(t.keep(gone))
	default:
		o := p.findOverlap(t)
		live = o.total
		t.keepOverlap(o)
	}
	if remembers && p.err == nil {
		p.part.RememberCount(t.name, live)
	}
	return live
}

// keepOverlap saves Top from finding it again, if the query is just this term.
func (t *term) keepOverlap(o overlap) {
	p := t.plan
	if p.root != t {
		p.recycle(o.shared)
		return
	}
	if p.overlaps == nil {
		p.overlaps = make([]overlap, len(p.corpus.Parts))
	}
	p.overlaps[p.partNumber] = o
}

// Use sets the statistics for scores, and applies the limit on expansions to them.
func (p *Plan) Use(s *Statistics) {
	for _, e := range p.expansions {
		p.checkExpansion(e.pattern, len(s.Expansions[e.name]))
	}
	// A document may have been written after the statistics were collected.
	documents := max(1, s.Documents)
	p.averageLength = float64(max(1, s.Length)) / float64(documents)
	p.dampingPerLength = saturation * lengthEffect / p.averageLength
	p.maxFrequency = math.MaxUint32
	if p.corpus.Definition.NoFreqs {
		p.maxFrequency = 1
	}
	for _, t := range p.scored {
		frequency := min(max(1, s.Frequencies[t.name]), documents)
		t.rarity = p.options.Scorer.rarity(float64(frequency), float64(documents))
		t.factor = t.weight * t.rarity
	}
}
