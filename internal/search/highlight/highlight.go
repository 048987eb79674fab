package highlight

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"clusternode/internal/search/text"
)

// ErrTooLarge means that formatting a value needs more than the permitted memory.
var ErrTooLarge = errors.New("HIGHLIGHT or SUMMARIZE needs too much memory (search-max-query-memory)")

// Style says how to format the values of one field.
type Style struct {
	// Matches reports whether the query selects a word, which is in lower case.
	Matches func(word string) bool
	// SplitsCJK divides CJK text. Runs are the sequences of characters that the query then selects.
	SplitsCJK bool
	Runs      []string
	// Open and Close surround each match.
	Open, Close string
	// Fragments is the most fragments in a summary. With 0, the whole value is kept.
	Fragments int
	// Words is the length of a fragment.
	Words     int
	Separator string
}

type word struct {
	start, end int
	match      int // the same positive number for equal matches, or 0
}

const wordSize = 24

// A fragment is a range of words that begins and ends with a match.
type fragment struct{ first, last, distinct int }

// Format returns the highlighted or summarized value.
func (s *Style) Format(ctx context.Context, value []byte, maxBytes int64) (string, error) {
	if len(value) == 0 && s.Matches("") { // the query asks for the empty value of a field with INDEXEMPTY
		return s.Open + s.Close + s.Separator, nil
	}
	words, err := s.split(ctx, value, maxBytes-int64(len(value)))
	if err != nil {
		return "", err
	}
	var out strings.Builder
	if s.Fragments == 0 {
		s.write(&out, value, words, 0, len(value))
		return out.String(), nil
	}
	fragments := s.bestFragments(words)
	if len(fragments) == 0 {
		return s.beginning(value, words), nil
	}
	unused := 0 // the first word that no earlier fragment shows
	for i, f := range fragments {
		limit := len(words) - 1
		if i+1 < len(fragments) {
			limit = fragments[i+1].first - 1
		}
		margin := max(0, s.Words-(f.last-f.first+1)) / 2
		first := max(unused, f.first-margin)
		last := min(limit, f.last+margin)
		end := words[last].end
		if last > f.last && end == len(value) {
			// As in Redis, the context has only words that a separator ends.
			end = words[last].start
		}
		s.write(&out, value, words[first:last+1], words[first].start, end)
		out.WriteString(s.Separator)
		unused = last + 1
	}
	return out.String(), nil
}

// AppendMatches appends the matches in a value that terms lacks, in lower case, until it has limit of them.
func (s *Style) AppendMatches(ctx context.Context, terms []string, limit int, value []byte, maxBytes int64) ([]string, error) {
	words, err := s.split(ctx, value, maxBytes)
	for _, w := range words {
		if w.match == 0 || len(terms) >= limit {
			continue
		}
		if term := text.Fold(string(value[w.start:w.end])); !slices.Contains(terms, term) {
			terms = append(terms, term)
		}
	}
	return terms, err
}

// scan numbers the distinct matches in one value.
type scan struct {
	ctx     context.Context
	style   *Style
	numbers map[string]int
}

// number returns the number of a word, or 0 if it is no match.
func (s *scan) number(word []byte) int {
	if n := s.numbers[string(word)]; n > 0 || !s.style.Matches(string(word)) {
		return n
	}
	return s.assign(string(word))
}

func (s *scan) assign(match string) int {
	if s.numbers[match] == 0 {
		s.numbers[match] = len(s.numbers) + 1
	}
	return s.numbers[match]
}

func (s *Style) split(ctx context.Context, value []byte, room int64) ([]word, error) {
	if len(value) == 0 && s.Matches("") { // with INDEXEMPTY, the empty value is a word
		return []word{{match: 1}}, nil
	}
	var words []word
	var tokens text.Tokenizer
	matches := &scan{ctx: ctx, style: s, numbers: map[string]int{}}
	cjk := cjkSplitter{scan: matches}
	isMatch := func(w word) bool { return w.match > 0 }
	for tokens.Reset(value); tokens.Next(); {
		found := []word{{tokens.Start, tokens.End, matches.number(tokens.Word)}}
		if s.SplitsCJK && !text.IsASCII(tokens.Word) {
			if int64(tokens.End-tokens.Start)*bytesPerSplitByte > room {
				return nil, ErrTooLarge
			}
			// A fuzzy term or a wildcard matches only the whole word.
			pieces := cjk.split(value, tokens.Start, tokens.End)
			if slices.ContainsFunc(pieces, isMatch) || !isMatch(found[0]) && text.HasCJK(tokens.Word) {
				found = pieces
			}
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		for _, w := range found {
			if isMatch(w) {
				room -= int64(len(s.Open) + len(s.Close) + len(s.Separator))
			}
			if room -= wordSize; room < 0 {
				return nil, ErrTooLarge
			}
			words = append(words, w)
		}
	}
	return words, nil
}

func (s *Style) bestFragments(words []word) []fragment {
	var all []fragment
	seenIn := map[int]int{} // the number of the last fragment with each match
	for i, w := range words {
		if w.match == 0 {
			continue
		}
		if len(all) == 0 || i-all[len(all)-1].first >= s.Words {
			all = append(all, fragment{first: i})
		}
		f := &all[len(all)-1]
		f.last = i
		if seenIn[w.match] != len(all) {
			seenIn[w.match] = len(all)
			f.distinct++
		}
	}
	slices.SortFunc(all, func(a, b fragment) int { return cmp.Or(b.distinct-a.distinct, a.first-b.first) })
	all = all[:min(len(all), s.Fragments)]
	slices.SortFunc(all, func(a, b fragment) int { return a.first - b.first })
	return all
}

// beginning is the summary of a value without matches.
func (s *Style) beginning(value []byte, words []word) string {
	count := max(1, min(s.Fragments, len(words))*min(s.Words, len(words)))
	if count >= len(words) {
		return string(value)
	}
	return string(value[:words[count-1].end])
}

// write copies value[from:to], with tags around the matches among words.
func (s *Style) write(out *strings.Builder, value []byte, words []word, from, to int) {
	for _, w := range words {
		if w.match > 0 && w.end <= to {
			out.Write(value[from:w.start])
			out.WriteString(s.Open)
			out.Write(value[w.start:w.end])
			out.WriteString(s.Close)
			from = w.end
		}
	}
	out.Write(value[from:to])
}
