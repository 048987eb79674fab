package spell

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"clusternode/resp"
)

// Write replies with the terms that no document has, in the order of the query.
func (c *Check) Write(w *resp.Writer) {
	unknown := slices.DeleteFunc(slices.Clone(c.terms), func(t *term) bool { return t.known })
	if w.Proto == 3 {
		c.writeMap(w, unknown)
		return
	}
	if c.request.Counts {
		w.Array(1 + len(unknown))
		w.Int(c.documents)
	} else {
		w.Array(len(unknown))
	}
	for _, t := range unknown {
		w.Array(3)
		w.BulkString("TERM")
		w.BulkString(t.word)
		words := t.offered()
		w.Array(len(words))
		for _, word := range words {
			w.Array(2)
			w.BulkString(strconv.FormatFloat(c.score(t, word), 'g', 17, 64)) // as in Redis
			w.BulkString(word)
		}
	}
}

func (c *Check) writeMap(w *resp.Writer, unknown []*term) {
	if c.request.Counts {
		w.Map(2)
		w.SimpleString("total_docs")
		w.Int(c.documents)
	} else {
		w.Map(1)
	}
	w.SimpleString("results")
	w.Map(len(unknown))
	for _, t := range unknown {
		w.BulkString(t.word)
		words := t.offered()
		w.Array(len(words))
		for _, word := range words {
			w.Map(1)
			w.BulkString(word)
			w.Double(c.score(t, word))
		}
	}
}

// offered returns the suggested words, the most frequent first.
func (t *term) offered() (words []string) {
	for word, s := range t.suggestions {
		if s.offered {
			words = append(words, word)
		}
	}
	slices.SortFunc(words, func(a, b string) int {
		return cmp.Or(cmp.Compare(t.suggestions[b].documents, t.suggestions[a].documents), strings.Compare(a, b))
	})
	return words
}

// score is the share of the documents that have a suggested word.
func (c *Check) score(t *term, word string) float64 {
	count := float64(t.suggestions[word].documents)
	if c.request.Counts {
		return count
	}
	return count / float64(max(1, c.documents))
}
