package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"clusternode/internal/search/query"
	"clusternode/internal/search/text"
)

// workload is a list of queries of one kind.
type workload struct {
	name     string
	Operator string // and, or, phrase, fuzzy
	Distance int    // of a fuzzy word
	Queries  [][]string
}

// tree stems the words of phrases too, because tantivy does.
func (w workload) tree(words []string) query.Node {
	var terms []query.Node
	for _, word := range words {
		terms = append(terms, &query.Term{Word: word})
	}
	switch {
	case w.Operator == "fuzzy":
		return &query.Expansion{Pattern: query.Pattern{Kind: query.Fuzzy, Text: words[0], Distance: w.Distance}}
	case len(terms) == 1:
		return terms[0]
	case w.Operator == "or":
		return &query.Or{Children: terms}
	case w.Operator == "and":
		return &query.And{Children: terms, Slop: query.AnySlop}
	}
	return &query.And{Children: terms, InOrder: true}
}

func wordsOf(document string) (words []string) {
	var tokens text.Tokenizer
	for tokens.Reset([]byte(document)); tokens.Next(); {
		words = append(words, string(tokens.Word))
	}
	return words
}

func isStopWord(word string) bool { return text.IsStopWord(definition, word) }

// workloads draws distinct queries from the words of random documents, so each has a match.
func workloads(documents []string, queries int) []workload {
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(name, operator string, least, most int) workload {
		w, seen := workload{name: name, Operator: operator}, map[string]bool{}
		for attempt := 0; len(w.Queries) < queries && attempt < 1000*queries; attempt++ {
			words, n := wordsOf(documents[random.IntN(len(documents))]), least+len(w.Queries)%(most-least+1)
			if len(words) < n {
				continue
			}
			if operator != "phrase" {
				random.Shuffle(len(words), func(i, j int) { words[i], words[j] = words[j], words[i] })
			}
			words = words[random.IntN(len(words)-n+1):][:n]
			if key := strings.Join(words, " "); !seen[key] && !slices.ContainsFunc(words, isStopWord) {
				seen[key] = true
				w.Queries = append(w.Queries, words)
			}
		}
		return w
	}
	fuzzy := func(distance int) workload {
		w := draw(fmt.Sprint("Fuzzy word, distance ", distance), "fuzzy", 1, 1)
		w.Distance = distance
		return w
	}
	return []workload{
		draw("Term", "or", 1, 1),
		draw("Conjunction of 2 or 3", "and", 2, 3),
		draw("Phrase of 2 or 3", "phrase", 2, 3),
		draw("Union of 2 to 5", "or", 2, 5),
		fuzzy(1),
		fuzzy(2),
	}
}
