package segment

import (
	"bytes"
	"cmp"
	"slices"

	"clusternode/internal/search/index/postings"
)

// termSource yields the terms of a segment in order, without aliases.
type termSource struct {
	numbers []uint32
	term    []byte // nil at the end
	head    uint64

	entries entryReader // of a sealed segment
	buffer  *Buffer
	sorted  []sortedTerm // the rest of the buffer
	id      int32

	amended *amendments // of the part, or nil
	isLog   bool        // the buffer is amended.log
}

type sortedTerm struct {
	head uint64
	id   int32
}

func (m *Merge) newTermSource(s *Segment, numbers []uint32) *termSource {
	source := &termSource{numbers: numbers, amended: s.amended, buffer: s.buffer, entries: entryReader{dictionary: &s.dictionary}}
	if b := s.buffer; b != nil {
		source.sorted = make([]sortedTerm, s.Sizes.Terms)
		for id := range int32(s.Sizes.Terms) {
			source.sorted[id] = sortedTerm{head(b.term(id)), id}
		}
		slices.SortFunc(source.sorted, func(x, y sortedTerm) int {
			m.spend(int(x.id & 1))
			if x.head != y.head {
				return cmp.Compare(x.head, y.head)
			}
			return bytes.Compare(b.term(x.id), b.term(y.id))
		})
	}
	source.advance()
	return source
}

func (s *termSource) advance() {
	s.term = nil
	if len(s.sorted) > 0 {
		s.id, s.sorted = s.sorted[0].id, s.sorted[1:]
		s.term = s.buffer.term(s.id)
	} else if s.entries.next() && s.entries.term[0] != aliasTerm {
		s.term = s.entries.term
	}
	s.head = head(s.term)
}

// appendLeast appends the sources that are at the least term to an empty list.
func appendLeast(least, sources []*termSource) []*termSource {
	for _, s := range sources {
		if s.term == nil {
			continue
		}
		order := -1
		if len(least) > 0 {
			if order = cmp.Compare(s.head, least[0].head); order == 0 {
				order = bytes.Compare(s.term, least[0].term)
			}
		}
		if order < 0 {
			least = least[:0]
		}
		if order <= 0 {
			least = append(least, s)
		}
	}
	return least
}

// termCopier writes the terms of a merge.
type termCopier struct {
	*Merge
	writer  dictionaryWriter
	aliases []string
	amended []uint32 // the sorted new numbers of the documents that amendments add to the current term

	cursor    postings.Cursor
	chain     chainReader
	positions []uint32
	word      Term
}

func (m *Merge) copyTerms() {
	var sources, least []*termSource
	for i, p := range m.snapshots {
		sources = append(sources, m.newTermSource(p.Segment, m.numbers[i]))
		if p.amended != nil {
			log := m.newTermSource(p.amended.log, m.numbers[i])
			log.amended, log.isLog = p.amended, true
			sources = append(sources, log)
		}
	}
	c := termCopier{Merge: m, writer: dictionaryWriter{segment: m.result.Segment}}
	c.writer.lists.Length = m.result.Length
	for m.err == nil {
		if least = appendLeast(least[:0], sources); len(least) == 0 {
			c.finish()
			return
		}
		for _, source := range least {
			if source.isLog {
				c.readLog(source)
			}
		}
		for _, source := range least {
			if !source.isLog {
				c.copyList(source)
			}
		}
		c.addAmendedBefore(dropped)
		c.finishTerm(least[0].term)
		for _, source := range least {
			source.advance()
		}
	}
}

func (c *termCopier) readLog(s *termSource) {
	var rows []uint32
	c.chain.read(s.buffer.occurrences, s.buffer.terms[s.id].last, func(row uint32, _ []uint32) { rows = append(rows, row) })
	for _, doc := range s.amended.currentDocs(rows) {
		if s.numbers[doc] != dropped {
			c.amended = append(c.amended, s.numbers[doc])
		}
	}
	c.spend(termWork + len(rows))
}

func (c *termCopier) addAmendedBefore(number uint32) {
	for ; len(c.amended) > 0 && c.amended[0] < number; c.amended = c.amended[1:] {
		c.writer.lists.Add(c.amended[0], 1, nil)
	}
}

func (c *termCopier) copyList(s *termSource) {
	c.spend(termWork + len(s.term)/bytesPerWork)
	var amended *amendedField
	if s.term[0] != wordTerm {
		field, _ := uvarint(s.term[1:])
		amended = s.amended.field(field)
	}
	number := func(doc uint32) uint32 {
		if amended.has(doc) {
			return dropped
		}
		return s.numbers[doc]
	}
	withPositions := hasPositions(c.def, s.term) && !c.def.NoOffsets
	if b := s.buffer; b != nil {
		c.chain.read(b.occurrences, b.terms[s.id].last, func(doc uint32, positions []uint32) {
			freq := uint32(len(positions))
			if !withPositions {
				positions = nil
			}
			c.add(number(doc), freq, positions)
		})
		return
	}
	c.cursor.Reset(s.entries.list())
	positions := c.positions[:0]
	for doc := c.cursor.Seek(0); doc != postings.End; doc = c.cursor.Next() {
		if withPositions {
			positions = c.cursor.AppendPositions(positions[:0])
		}
		c.add(number(doc), c.cursor.Frequency(), positions)
	}
	c.positions = positions
}

func (c *termCopier) add(number, freq uint32, positions []uint32) {
	if number != dropped {
		c.addAmendedBefore(number)
		c.writer.lists.Add(number, freq, positions)
		c.result.Sizes.Positions += int64(len(positions))
	}
	c.spend(1 + len(positions)/4)
}

func (c *termCopier) finishTerm(term []byte) {
	count := c.writer.lists.Finish()
	if count == 0 || !c.check(c.writer.add(term, count)) {
		return
	}
	c.result.Sizes.Terms++
	c.result.Sizes.Records += int64(count)
	if term[0] == wordTerm {
		if c.word.parseWord(term); c.word.irregular {
			c.aliases = append(c.aliases, string(rune(aliasTerm))+string(c.word.Text)+"\x00"+string(c.word.stem))
		}
	}
}

func (c *termCopier) finish() {
	slices.SortFunc(c.aliases, func(a, b string) int {
		c.spend(1)
		return cmp.Compare(a, b)
	})
	for _, alias := range slices.Compact(c.aliases) {
		c.spend(termWork)
		if !c.check(c.writer.add([]byte(alias), 0)) {
			return
		}
	}
	c.check(c.writer.finish())
}
