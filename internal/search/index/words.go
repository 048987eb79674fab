package index

import (
	"bytes"

	"clusternode/internal/search/phonetic"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
)

// wordWriter is the state of addToken.
type wordWriter struct {
	// splits says whether the words of the current document are divided into pieces.
	splits   bool
	splitter text.Splitter
	pair     []byte
	code     []byte
}

// stemLanguage returns the language by which the words of a document are stemmed. Latin words in a CJK
// document belong to the language of the index.
func stemLanguage(def *schema.Definition, doc *Document) string {
	if doc.Language == "" || schema.IsCJK(doc.Language) {
		return def.Language
	}
	return doc.Language
}

// splitsWords reports whether a document is indexed as CJK text.
func splitsWords(def *schema.Definition, doc *Document) bool {
	return schema.IsCJK(def.Language) || schema.IsCJK(doc.Language)
}

// addToken adds the current word of ix.tokens, and returns the next position.
func (ix *Index) addToken(field int, value []byte, position uint32) uint32 {
	w, whole := &ix.words, ix.tokens.Word
	if !w.splits || text.IsASCII(whole) {
		ix.addWord(field, whole, position)
		return position + 1
	}
	// Fuzzy terms and wildcards need the whole word. If the index has another language, so does every
	// query that could find the document in release 0.4.0, which did not divide words.
	keepsWhole := len(whole) <= text.MaxStemmed || !schema.IsCJK(ix.def.Language)
	if keepsWhole {
		ix.addWord(field, whole, position)
	}
	next := position
	w.splitter.Split(value[ix.tokens.Start:ix.tokens.End], true, func(piece text.Piece) {
		switch {
		case piece.IsChar:
			if piece.Continues { // a pair has the position of its first character
				w.pair = append(w.pair, piece.Text...)
				ix.buffer.AddGram(field, w.pair, next-1, false)
			}
			ix.buffer.AddGram(field, piece.Text, next, true)
			w.pair = append(w.pair[:0], piece.Text...)
		case ix.isStopWord(piece.Text):
			return
		case !keepsWhole || !bytes.Equal(piece.Text, whole):
			ix.addWord(field, piece.Text, next)
		}
		next++
	})
	return max(next, position+1)
}

func (ix *Index) addWord(field int, word []byte, position uint32) {
	ix.buffer.AddWord(field, word, position)
	if ix.def.Fields[field].Phonetic == "" {
		return
	}
	if ix.words.code = phonetic.AppendCode(ix.words.code[:0], word); len(ix.words.code) > 0 {
		ix.buffer.AddGram(field, ix.words.code, position, false)
	}
}
