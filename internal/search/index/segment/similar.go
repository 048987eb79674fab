package segment

import (
	"bytes"

	"clusternode/internal/search/levenshtein"
)

// Similar visits the words that an automaton matches. In a sealed segment, it skips the ranges of the
// dictionary in which no word can match. It calls proceed now and then, and stops if that returns false.
func (f *Finder) Similar(s *Segment, a *levenshtein.Automaton, proceed func(work int) bool, visit func(*Term) bool) {
	if !s.Sealed() {
		f.similarInBuffer(s, a, proceed, visit)
		return
	}
	// A regular word begins with its stem, and any other has an alias.
	more := f.walk(s, wordTerm, a, proceed, func(term []byte) bool {
		f.term.parseWord(term)
		if f.term.irregular || !a.Matches(f.term.Text) {
			return true
		}
		f.term.snapshot, f.term.list = nil, f.entries.list()
		return visit(&f.term)
	})
	if !more {
		return
	}
	var inner Finder
	f.walk(s, aliasTerm, a, proceed, func(alias []byte) bool {
		word, stem, _ := bytes.Cut(alias[1:], []byte{0})
		return !a.Matches(word) || inner.Forms(s, string(stem), func(t *Term) bool { return !bytes.Equal(t.Text, word) || visit(t) })
	})
}

// walk visits the terms of a kind whose text before the first zero byte can begin a match.
func (f *Finder) walk(s *Segment, kind byte, a *levenshtein.Automaton, proceed func(work int) bool, visit func(term []byte) bool) bool {
	r := &f.entries
	f.prefix = append(f.prefix[:0], kind)
	for read, ok := 1, r.seek(&s.dictionary, f.prefix); ok && r.term[0] == kind; read++ {
		if read%checkedTerms == 0 && !proceed(checkedTerms) {
			return false
		}
		text := r.term[1:]
		if a.CanBegin(text[:bytes.IndexByte(text, 0)]) {
			if !visit(r.term) {
				return false
			}
			ok = r.next()
		} else if f.prefix, ok = a.AppendNext(f.prefix[:1]); ok {
			ok = r.skipTo(f.prefix)
		}
	}
	return true
}

// checkedTerms is how many terms Similar reads between calls of proceed.
const checkedTerms = 256

func (f *Finder) similarInBuffer(s *Segment, a *levenshtein.Automaton, proceed func(work int) bool, visit func(*Term) bool) {
	b := s.buffer
	b.mu.RLock()
	terms, text := b.terms[:s.Sizes.Terms], b.text
	b.mu.RUnlock()
	for id := range terms {
		if id%checkedTerms == 0 && !proceed(checkedTerms) {
			return
		}
		t := &terms[id]
		if text[t.start] != wordTerm || !a.Matches(text[t.word:t.start]) {
			continue
		}
		f.term.parseWord(text[t.start:t.end])
		f.term.snapshot, f.term.id = s, int32(id)
		if !visit(&f.term) {
			return
		}
	}
}
