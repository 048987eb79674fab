package segment

import (
	"bytes"
	"math"
	"slices"
	"sync"

	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
	"clusternode/slots"
)

// maxLength keeps the sum of all lengths from overflowing, whatever the weights are.
const maxLength = math.MaxUint32

// Weight returns the weight of a TEXT field. It is rounded to a binary fraction, so that sums of
// weights are exact and do not depend on their order.
func Weight(field *schema.Field) float64 {
	return math.Round(min(max(field.Weight, 0), maxLength)*(1<<28)) / (1 << 28)
}

// Row has what the columns store of a document.
type Row struct {
	Key      []byte
	Slot     slots.Slot
	Digest   uint64
	Score    float64
	Deadline int64
	Values   []Value // by field
	// FieldDigests is empty if the document will not be amended.
	FieldDigests FieldDigests
}

// A Buffer takes new documents from one goroutine: Begin, any terms, and then End. Meanwhile other
// goroutines may read snapshots of its Part.
type Buffer struct {
	Part
	def *schema.Definition

	// mu guards these fields. A reader holds it only to find the end of a chain of occurrences.
	mu          sync.RWMutex
	terms       []bufferedTerm
	text        []byte // each term, after its word if it has one
	occurrences []occurrence
	byStem      chains // terms; those that are not words by their whole text
	byHash      chains // owners
	owners      []uint32

	// Only the writer uses the rest.
	byWord    chains // terms, so that a known word is not stemmed again
	weights   []float64
	languages []string
	scratch   []byte
	hashes    []uint32

	// The current document.
	language             uint8
	firstOccurrence      int32
	length, topFrequency float64
}

type bufferedTerm struct {
	word, start, end uint32 // offsets in text
	last             int32  // the newest occurrence
	field            int32  // of a word, or none
	language         uint8

	// The oldest term of a word counts its weighted frequency in one document, over all fields.
	counter    int32
	countedDoc uint32
	frequency  float64
}

type occurrence struct {
	previous      int32
	doc, position uint32
}

// NewBuffer returns an empty buffer with one reference.
func NewBuffer(def *schema.Definition, allocator memory.Allocator) *Buffer {
	b := &Buffer{def: def}
	b.Segment = &Segment{storage: newStorage(allocator), buffer: b, values: make([]blobColumn, len(def.Fields))}
	for i := range def.Fields {
		b.weights = append(b.weights, Weight(&def.Fields[i]))
	}
	return b
}

// Begin starts a document.
func (b *Buffer) Begin(language string) {
	if !slices.Contains(b.languages, language) {
		b.languages = append(b.languages, language)
	}
	b.language = uint8(slices.Index(b.languages, language))
	b.length, b.topFrequency = 0, 0
	b.mu.Lock()
	b.firstOccurrence = int32(len(b.occurrences))
}

// AddWord adds a word without zero bytes. Positions must ascend within a document.
func (b *Buffer) AddWord(field int, word []byte, position uint32) {
	term := &b.terms[b.findWord(field, word)]
	b.addOccurrence(term, position)
	counter := &b.terms[term.counter]
	if counter.countedDoc != uint32(b.Docs) {
		counter.countedDoc, counter.frequency = uint32(b.Docs), 0
	}
	counter.frequency += b.weights[field]
	b.length += b.weights[field]
	if counter.frequency > b.topFrequency {
		b.topFrequency = counter.frequency
	}
	if !b.def.NoOffsets {
		b.Sizes.Positions++
	}
}

// findWord returns the term of a word, which it creates if necessary.
func (b *Buffer) findWord(field int, word []byte) int32 {
	hash, created := hashBytes(word), int32(len(b.terms))
	counter, otherLanguage := created, false
	for id := b.byWord.first(hash); id != none; id = b.byWord.next(id) {
		t := &b.terms[id]
		if t.field == none || !bytes.Equal(b.text[t.word:t.start], word) {
			continue
		}
		if int(t.field) == field && t.language == b.language {
			return id
		}
		counter = t.counter
		otherLanguage = otherLanguage || int(t.field) == field
	}
	stem := string(word)
	if !b.def.Fields[field].NoStem {
		stem = text.Stem(b.languages[b.language], stem)
	}
	b.scratch = appendStem(b.scratch[:0], stem)
	stemHash := hashBytes(b.scratch)
	b.scratch = appendForm(b.scratch, stem, word, field)
	if otherLanguage { // it may have the same stem, and terms must be unique
		if id := b.findTerm(b.scratch, stemHash); id != none {
			return id
		}
	}
	t := b.createTerm(word, b.scratch, hash, stemHash)
	t.field, t.language, t.counter = int32(field), b.language, counter
	return created
}

func (b *Buffer) findTerm(term []byte, stemHash uint32) int32 {
	id := b.byStem.first(stemHash)
	for id != none && !bytes.Equal(b.term(id), term) {
		id = b.byStem.next(id)
	}
	return id
}

func (b *Buffer) term(id int32) []byte { return b.text[b.terms[id].start:b.terms[id].end] }

func (b *Buffer) createTerm(word, term []byte, wordHash, stemHash uint32) *bufferedTerm {
	at := uint32(len(b.text))
	b.text = append(append(b.text, word...), term...)
	b.terms = push(b.terms, bufferedTerm{word: at, start: at + uint32(len(word)), end: uint32(len(b.text)), last: none, field: none})
	b.byWord.add(wordHash)
	b.byStem.add(stemHash)
	return &b.terms[len(b.terms)-1]
}

func (b *Buffer) addOccurrence(term *bufferedTerm, position uint32) {
	if term.last < b.firstOccurrence {
		b.Sizes.Records++
	}
	b.occurrences = push(b.occurrences, occurrence{term.last, uint32(b.Docs), position})
	term.last = int32(len(b.occurrences) - 1)
	if term.last%256 == 0 { // a huge document must not block queries
		b.mu.Unlock()
		b.mu.Lock()
	}
}

// AddTag adds a tag.
func (b *Buffer) AddTag(field int, tag []byte) {
	b.addTerm(append(appendField(b.scratch[:0], tagTerm, field), tag...))
}

// AddNumber adds a number, or the Band of a point.
func (b *Buffer) AddNumber(field int, n float64) { b.addTerm(appendNumber(b.scratch[:0], field, n)) }

// AddMissing records that the document lacks a field.
func (b *Buffer) AddMissing(field int) { b.addTerm(appendField(b.scratch[:0], missingTerm, field)) }

func (b *Buffer) addTerm(term []byte) {
	b.scratch = term
	hash := hashBytes(term)
	if id := b.findTerm(term, hash); id == none {
		b.addOccurrence(b.createTerm(nil, term, hash, hash), 0)
	} else if b.terms[id].last < b.firstOccurrence {
		b.addOccurrence(&b.terms[id], 0)
	}
}

// End completes the document.
func (b *Buffer) End(row *Row) {
	doc := uint32(b.Docs)
	b.keys.add(row.Key)
	b.fieldDigests.add(row.FieldDigests)
	b.ints[slotColumn].add(uint64(row.Slot))
	b.ints[digestColumn].add(row.Digest)
	b.ints[scoreColumn].add(math.Float64bits(row.Score))
	b.ints[lengthColumn].add(uint64(math.Ceil(min(b.length, maxLength))))
	b.ints[topFrequencyColumn].add(uint64(math.Ceil(min(b.topFrequency, maxLength))))
	for field, value := range row.Values {
		b.values[field].add(value)
	}
	b.hashes = b.appendHashes(b.hashes[:0], b.def, doc)
	for _, hash := range b.hashes {
		b.byHash.add(hash)
		b.owners = push(b.owners, doc)
	}
	b.mu.Unlock()

	b.Docs++
	b.MaxScore = max(b.MaxScore, row.Score)
	b.LiveLength += int64(b.Length(doc))
	b.liveBulk += b.bulk(doc)
	b.SetDeadline(doc, row.Deadline)
	b.snapshot = nil
	b.account()
}

// Work measures what has been added so far, in the units of a merge's work.
func (b *Buffer) Work() int {
	return len(b.occurrences) + termWork*len(b.terms) + b.Docs*(intColumns+len(b.values)) + int(b.liveBulk+b.deadBulk)/bytesPerWork
}

func (b *Buffer) account() {
	sizes := &b.Sizes
	sizes.Terms = int64(len(b.terms))
	sizes.PostingBytes = heapBytes(b.terms) + heapBytes(b.text) + heapBytes(b.occurrences) + b.byStem.heapBytes() + b.byWord.heapBytes()
	sizes.DocumentBytes = b.keys.heapBytes() + b.fieldDigests.heapBytes() + intColumns*heapBytes(b.ints[0].data)
	sizes.TableBytes = b.byHash.heapBytes() + heapBytes(b.owners)
	sizes.ValueBytes = 0
	for i := range b.values {
		sizes.ValueBytes += b.values[i].heapBytes()
	}
	if growth := b.Bytes() - b.charged; growth != 0 {
		b.allocator.Charge(growth)
		b.charged += growth
	}
}
