package difftest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A template is a command's syntax as reference manuals print it: upper-case words are literal up to their case, 'quoted'
// ones entirely, lower-case ones are placeholders (see words.go), [a b] is optional, (a | b) is one of several, and x... repeats x one to four times.
//
//	SET key value [NX | XX] [GET] [EX seconds | KEEPTTL]
//
// Neighbouring optional parts come out in any order, as servers accept them.
type template struct {
	text string
	root node
}

// node is a part of a template.
type node struct {
	word     string // a leaf when not empty
	alts     []seq  // a group otherwise
	optional bool
	repeat   bool
}

// seq is parts one after the other.
type seq []node

// parseTemplate panics on bad syntax: templates are constants of this package.
func parseTemplate(text string) template {
	spaced := text
	for _, sign := range []string{"[", "]", "(", ")", "|", "..."} {
		spaced = strings.ReplaceAll(spaced, sign, " "+sign+" ")
	}
	p := templateParser{words: strings.Fields(spaced)}
	alts := p.alternatives("")
	return template{text: text, root: node{alts: alts}}
}

type templateParser struct {
	words []string
	at    int
}

// alternatives reads up to the closing sign, "" for the end of the text.
func (p *templateParser) alternatives(end string) []seq {
	alts := []seq{nil}
	for ; p.at < len(p.words); p.at++ {
		last := &alts[len(alts)-1]
		switch w := p.words[p.at]; w {
		case end:
			return alts
		case "|":
			alts = append(alts, nil)
		case "[":
			p.at++
			*last = append(*last, node{alts: p.alternatives("]"), optional: true})
		case "(":
			p.at++
			*last = append(*last, node{alts: p.alternatives(")")})
		case "...":
			(*last)[len(*last)-1].repeat = true
		default:
			*last = append(*last, node{word: w})
		}
	}
	if end != "" {
		panic(fmt.Sprintf("template %q: no %s", strings.Join(p.words, " "), end))
	}
	return alts
}

// expand appends one random command of the template.
func (g *Generator) expand(dst []string, n node) []string {
	return n.expand(dst, g.rng, func(word string) []string {
		if many := manyPlaceholders[word]; many != nil {
			return many(g)
		}
		return []string{g.word(word)}
	})
}

// Compile parses a template for a test that has its own placeholders. The result returns
// one random expansion, in which words has replaced each word.
func Compile(text string) func(rng *rand.Rand, words func(string) []string) []string {
	root := parseTemplate(text).root
	return func(rng *rand.Rand, words func(string) []string) []string { return root.expand(nil, rng, words) }
}

func (n node) expand(dst []string, rng *rand.Rand, words func(string) []string) []string {
	times := 1
	if n.optional {
		times = rng.IntN(2)
	}
	if n.repeat && times > 0 {
		times = 1 + min(rng.IntN(4), rng.IntN(4))
	}
	for range times {
		if n.word != "" {
			dst = append(dst, words(n.word)...)
			continue
		}
		for _, part := range shuffleOptional(rng, n.alts[rng.IntN(len(n.alts))]) {
			dst = part.expand(dst, rng, words)
		}
	}
	return dst
}

// shuffleOptional returns the parts with each run of optional ones in random order.
func shuffleOptional(rng *rand.Rand, parts seq) seq {
	out := slices.Clone(parts)
	for start := 0; start < len(out); start++ {
		end := start
		for end < len(out) && out[end].optional {
			end++
		}
		run := out[start:end]
		rng.Shuffle(len(run), func(i, j int) { run[i], run[j] = run[j], run[i] })
		start = max(start, end)
	}
	return out
}
