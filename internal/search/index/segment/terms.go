package segment

import (
	"bytes"
	"encoding/binary"
	"math"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/text"
)

// A term begins with its kind. Fields and cuts are varints.
const (
	// A word is stored under its stem, so that one lookup finds all forms in all fields. It is regular if
	// it begins with the stem. Otherwise the cut says how many bytes of the stem the ending replaces.
	wordTerm    = iota // stem, 0, field<<1 | irregular, [cut], ending
	tagTerm            // field, tag
	numberTerm         // field, 8 bytes that sort like the number
	missingTerm        // field
	// An alias has no documents. It lets a search by prefix find an irregular word in a sealed segment.
	aliasTerm // word, 0, stem
)

func appendStem(dst []byte, stem string) []byte {
	return append(append(append(dst, wordTerm), stem...), 0)
}

// appendForm completes the result of appendStem.
func appendForm(dst []byte, stem string, word []byte, field int) []byte {
	shared := sharedPrefix([]byte(stem), word)
	if shared == len(stem) {
		dst = binary.AppendUvarint(dst, uint64(field<<1))
	} else {
		dst = binary.AppendUvarint(dst, uint64(field<<1|1))
		dst = binary.AppendUvarint(dst, uint64(len(stem)-shared))
	}
	return append(dst, word[shared:]...)
}

func appendField(dst []byte, kind byte, field int) []byte {
	return binary.AppendUvarint(append(dst, kind), uint64(field))
}

func appendNumber(dst []byte, field int, n float64) []byte {
	sortable := math.Float64bits(n) | 1<<63
	if n < 0 {
		sortable = ^sortable
	}
	return binary.BigEndian.AppendUint64(appendField(dst, numberTerm, field), sortable)
}

func sharedPrefix(a, b []byte) int {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// Term is a word or a tag in one field.
type Term struct {
	Text  []byte
	Field int

	stem      []byte
	irregular bool

	list     postings.List // in a sealed segment
	snapshot *Segment      // otherwise
	id       int32
	amended  *Segment // set if the list may have documents whose field is amended
}

// List returns the documents, including deleted ones. There is at least one.
func (t *Term) List() postings.List {
	list := t.list
	if t.snapshot != nil {
		list = t.snapshot.bufferedList(t.id)
	}
	if s := t.amended; s != nil {
		return s.amendList(list, s.amended.field(t.Field), nil)
	}
	return list
}

func (t *Term) parseWord(term []byte) {
	end := 1 + bytes.IndexByte(term[1:], 0)
	field, rest := uvarint(term[end+1:])
	t.stem, t.Field, t.irregular = term[1:end], field>>1, field&1 != 0
	cut := 0
	if t.irregular {
		cut, rest = uvarint(rest)
	}
	t.Text = append(append(t.Text[:0], term[1:end-cut]...), rest...)
}

// A Finder looks up terms, and reuses its memory. A visitor returns false to stop. It must neither keep
// the Term nor use the Finder. The order of visits is unspecified.
type Finder struct {
	prefix  []byte
	term    Term
	entries entryReader
	ids     []int32
	docs    []uint32
}

// scan visits the terms that begin with f.prefix. With whole set, the prefix is a stem or a complete
// term, which a buffer finds by its hash. The result is false if the visitor stopped.
func (f *Finder) scan(s *Segment, whole bool, visit func(term []byte) bool) bool {
	if !s.Sealed() {
		return f.scanBuffer(s, whole, visit)
	}
	f.term.snapshot = nil
	for ok := f.entries.seek(&s.dictionary, f.prefix); ok && bytes.HasPrefix(f.entries.term, f.prefix); ok = f.entries.next() {
		f.term.list = f.entries.list()
		if !visit(f.entries.term) {
			return false
		}
	}
	return true
}

func (f *Finder) scanWords(s *Segment, whole bool, visit func(*Term) bool) bool {
	return f.scan(s, whole, func(term []byte) bool {
		f.term.parseWord(term)
		return visit(&f.term)
	})
}

// Forms visits the words with a stem, and reports whether it reached their end. In a field with NOSTEM,
// each word is its own stem.
func (f *Finder) Forms(s *Segment, stem string, visit func(*Term) bool) bool {
	f.prefix = appendStem(f.prefix[:0], stem)
	return f.scanWords(s, true, func(t *Term) bool { return len(t.stem) != len(stem) || visit(t) })
}

// Words visits the words that begin with a prefix.
func (f *Finder) Words(s *Segment, prefix string, visit func(*Term) bool) {
	ifPrefixed := func(t *Term) bool { return !bytes.HasPrefix(t.Text, []byte(prefix)) || visit(t) }
	f.prefix = append(f.prefix[:0], wordTerm)
	if prefix == "" || !s.Sealed() {
		f.scanWords(s, false, ifPrefixed)
		return
	}
	// The stem of a regular word either begins with the prefix, or is a beginning of it.
	ifRegular := func(t *Term) bool { return t.irregular || ifPrefixed(t) }
	f.prefix = append(f.prefix, prefix...)
	more := f.scanWords(s, false, ifRegular)
	for n := 1; more && n < min(len(prefix), text.MaxStemmed); n++ {
		more = f.Forms(s, prefix[:n], ifRegular)
	}
	var inner Finder
	f.prefix = append(append(f.prefix[:0], aliasTerm), prefix...)
	f.scan(s, false, func(alias []byte) bool {
		word, stem, _ := bytes.Cut(alias[1:], []byte{0})
		return more && inner.Forms(s, string(stem), func(t *Term) bool { return !bytes.Equal(t.Text, word) || ifPrefixed(t) })
	})
}

// Tags visits the tags of a field that begin with a prefix. It may visit a tag twice, with different documents.
func (f *Finder) Tags(s *Segment, field int, prefix string, visit func(*Term) bool) {
	f.prefix = append(appendField(f.prefix[:0], tagTerm, field), prefix...)
	f.term.Field = field
	f.scanAmended(s, field, func(term []byte) bool {
		f.term.Text = append(f.term.Text[:0], term[len(f.prefix)-len(prefix):]...)
		return visit(&f.term)
	})
}

// Tag returns the documents with a tag.
func (f *Finder) Tag(s *Segment, field int, tag string) postings.List {
	f.prefix = append(appendField(f.prefix[:0], tagTerm, field), tag...)
	return f.amendedExact(s, field)
}

// Missing returns the documents that lack a field.
func (f *Finder) Missing(s *Segment, field int) postings.List {
	f.prefix = appendField(f.prefix[:0], missingTerm, field)
	return f.amendedExact(s, field)
}

func (f *Finder) exact(s *Segment) (list postings.List) {
	f.scan(s, true, func(term []byte) bool {
		if len(term) == len(f.prefix) {
			list = f.term.List()
		}
		return !s.Sealed() // in sorted terms, it can only be the first
	})
	return list
}

// CountNumbers estimates the distinct numbers from low to high. The segment must be sealed.
func (f *Finder) CountNumbers(s *Segment, field int, low, high float64) int {
	f.prefix = appendNumber(f.prefix[:0], field, low)
	first := s.dictionary.find(f.prefix)
	f.prefix = appendNumber(f.prefix[:0], field, high)
	return max(0, s.dictionary.find(f.prefix)-first+1) * groupSize
}

// Numbers visits the lists of the numbers from low to high, without regard to amendments. The segment must be sealed.
func (f *Finder) Numbers(s *Segment, field int, low, high float64, visit func(postings.List)) {
	f.prefix = appendNumber(f.prefix[:0], field, low)
	ok := f.entries.seek(&s.dictionary, f.prefix)
	f.prefix = appendNumber(f.prefix[:0], field, high)
	for ; ok && bytes.Compare(f.entries.term, f.prefix) <= 0; ok = f.entries.next() {
		visit(f.entries.list())
	}
}

// Band returns the number under which a point is indexed: that of its band of latitudes, which is about
// 1 km wide.
func Band(latitude float64) float64 { return math.Floor(latitude * 100) }
