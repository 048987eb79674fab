package query

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/search/phonetic"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
)

// Gram matches a term that the index derives from words: a CJK character, a pair of them, or a phonetic
// code. Only WithGrams makes such nodes.
type Gram struct {
	Fields Fields
	Text   string
	// Run has the consecutive CJK characters of which Text is a part. It is empty for a phonetic code.
	Run string
}

func (*Gram) node() {}

var errTooManyPieces = fmt.Errorf("the query has more than %d CJK characters", MaxClauses)

// WithGrams returns a tree in which terms also match inside CJK text, and by their sound in PHONETIC fields.
// It leaves root unchanged. groups maps the ID of a synonym group to its words.
func WithGrams(root Node, def *schema.Definition, groups map[string][]string, language string) (Node, error) {
	r := rewriter{def: def, groups: groups, anySplit: def.MayHaveCJK(), allSplit: schema.IsCJK(def.Language)}
	r.isCJKQuery = r.allSplit || schema.IsCJK(language)
	for i := range def.Fields {
		if def.Fields[i].Phonetic != "" {
			r.phonetic = append(r.phonetic, i)
		}
	}
	if !r.anySplit && r.phonetic == nil {
		return root, nil
	}
	root = r.rewrite(root)
	if r.pieces > MaxClauses {
		return nil, errTooManyPieces
	}
	if r.tooManyChoices && r.allSplit { // release 0.4.0 answered such queries for the other indexes
		return nil, errTooManyChoices
	}
	return root, nil
}

type rewriter struct {
	def      *schema.Definition
	groups   map[string][]string
	phonetic Fields
	// These say whether the index divides the words of any document, and of all.
	anySplit, allSplit bool
	isCJKQuery         bool

	splitter text.Splitter
	pieces   int
	located  bool // an enclosing intersection compares positions

	copied         int // the size of the intersections that choices has made
	tooManyChoices bool
}

// A run is a word, or else consecutive CJK characters.
type run struct {
	word  string
	chars []string
}

func (r *rewriter) rewrite(node Node) Node {
	switch n := node.(type) {
	case *Term:
		return r.term(n)
	case *Expansion:
		return r.expansion(n)
	case *And:
		return r.intersection(n)
	case *Or:
		or := *n
		or.Children = r.rewriteAll(n.Children)
		return &or
	case *Not:
		return &Not{Child: r.rewrite(n.Child)}
	case *Optional:
		return &Optional{Child: r.rewrite(n.Child)}
	case *Weighted:
		return &Weighted{Child: r.rewrite(n.Child), Weight: n.Weight}
	}
	return node
}

func (r *rewriter) rewriteAll(nodes []Node) []Node {
	rewritten := make([]Node, len(nodes))
	for i, n := range nodes {
		rewritten[i] = r.rewrite(n)
	}
	return rewritten
}

// split divides a word as the index does. It returns nil if the word can only match as a whole.
func (r *rewriter) split(word string) (runs []run) {
	if !r.anySplit || text.IsASCII(word) {
		return nil
	}
	hasChars := false
	r.splitter.Split([]byte(word), false, func(piece text.Piece) {
		if r.pieces++; r.pieces > MaxClauses {
			return
		}
		switch s := string(piece.Text); {
		case piece.Continues:
			runs[len(runs)-1].chars = append(runs[len(runs)-1].chars, s)
		case piece.IsChar:
			runs = append(runs, run{chars: []string{s}})
			hasChars = true
		case !text.IsStopWord(r.def, s):
			runs = append(runs, run{word: s})
		}
	})
	// Pieces that are ordinary words match in all documents, which must not change the results in other languages.
	meansCJK := hasChars || r.isCJKQuery || text.HasCJK(word)
	if isUnchanged := len(runs) == 1 && runs[0].word == word; isUnchanged || !meansCJK {
		return nil
	}
	return runs
}

func (r *rewriter) term(n *Term) Node {
	var groups []string
	if !n.Verbatim {
		groups = r.def.Synonyms[n.Word]
	}
	or := &Or{}
	runs := r.split(n.Word)
	if runs == nil || !r.allSplit || len(groups) > 0 {
		or.add(r.withSound(n))
	}
	or.add(r.allRuns(n, runs))
	for _, id := range groups {
		for _, synonym := range r.groups[id] {
			if synonym != n.Word {
				or.add(r.allRuns(&Term{Fields: n.Fields, Verbatim: true}, r.split(synonym)))
			}
		}
	}
	return simplest(or)
}

// withSound adds the words that sound like a term.
func (r *rewriter) withSound(n *Term) Node {
	wanted := n.Phonetic == PhoneticOn || n.Phonetic == PhoneticByField && !n.Verbatim
	if !wanted || r.phonetic == nil {
		return n
	}
	fields := slices.DeleteFunc(slices.Clone(r.phonetic), func(i int) bool { return n.Fields != nil && !slices.Contains(n.Fields, i) })
	code := phonetic.AppendCode(nil, []byte(n.Word))
	if len(fields) == 0 || len(code) == 0 {
		return n
	}
	return &Or{Children: []Node{n, &Gram{Fields: fields, Text: string(code)}}}
}

// allRuns matches the runs of a term: as a phrase if it is verbatim, and otherwise anywhere.
func (r *rewriter) allRuns(n *Term, runs []run) Node {
	if n.Verbatim {
		return r.sequence(r.steps(n, runs, r.located))
	}
	and := &And{Slop: AnySlop}
	for i := range runs {
		and.Children = append(and.Children, r.sequence(r.steps(n, runs[i:i+1], r.located)))
	}
	return simplest(and)
}

// steps returns a node for each position of some runs. The last character is a part of the last pair, so it
// needs a step of its own only if toEnd asks for its position.
func (r *rewriter) steps(n *Term, runs []run, toEnd bool) (steps []Node) {
	for i, run := range runs {
		if run.chars == nil {
			word := *n
			word.Word = run.word
			steps = append(steps, r.withSound(&word))
			continue
		}
		whole, last := strings.Join(run.chars, ""), len(run.chars)-1
		for c := range last {
			steps = append(steps, &Gram{Fields: n.Fields, Text: run.chars[c] + run.chars[c+1], Run: whole})
		}
		if last == 0 || toEnd || i < len(runs)-1 {
			steps = append(steps, &Gram{Fields: n.Fields, Text: run.chars[last], Run: whole})
		}
	}
	return steps
}

// sequence matches steps at consecutive positions, or anywhere if the index has no positions.
func (r *rewriter) sequence(steps []Node) Node {
	if r.def.NoOffsets {
		return simplest(&And{Children: steps, Slop: AnySlop})
	}
	return simplest(&And{Children: steps, InOrder: true})
}

func (r *rewriter) expansion(n *Expansion) Node {
	steps := r.patternSteps(n, r.located)
	switch {
	case steps == nil:
		return n
	case r.allSplit:
		return r.sequence(steps)
	}
	return &Or{Children: []Node{n, r.sequence(steps)}}
}

// patternSteps is steps for a prefix, a suffix or an infix. CJK characters match anywhere in a sentence,
// so a pattern remains only where an open end is a word.
func (r *rewriter) patternSteps(n *Expansion, toEnd bool) []Node {
	if n.Kind != Prefix && n.Kind != Suffix && n.Kind != Infix {
		return nil
	}
	runs := r.split(n.Text)
	steps := r.steps(&Term{Fields: n.Fields, Verbatim: true}, runs, toEnd)
	for i, step := range steps {
		openStart, openEnd := i == 0 && n.Kind != Prefix, i == len(steps)-1 && n.Kind != Suffix
		if word, ok := step.(*Term); ok && (openStart || openEnd) {
			steps[i] = &Expansion{Fields: n.Fields, Pattern: Pattern{Kind: affixKind(openStart, openEnd), Text: word.Word}}
		}
	}
	return steps
}

func (r *rewriter) intersection(n *And) Node {
	or := &Or{}
	for _, choice := range r.choices(n) {
		or.add(r.oneIntersection(choice))
	}
	return simplest(or)
}

func (n *And) comparesPositions() bool { return n.InOrder || n.Slop != AnySlop }

func (r *rewriter) oneIntersection(n *And) Node {
	if n.comparesPositions() && r.anySplit {
		if flat := r.flatten(n); flat != nil {
			return flat
		}
	}
	outer := r.located
	r.located = outer || n.comparesPositions()
	and := *n
	and.Children = r.rewriteAll(n.Children)
	r.located = outer
	return &and
}

// flatten rewrites an intersection that compares the positions of CJK terms. Such a term covers several
// positions, so its steps become children of the intersection. The result is nil if there is no such term,
// or if words are nested more deeply.
func (r *rewriter) flatten(n *And) Node {
	if slices.ContainsFunc(n.Children, isGroup) {
		return nil
	}
	isPhrase := n.InOrder && n.Slop == 0
	whole, flat := &And{Slop: n.Slop, InOrder: n.InOrder}, &And{Slop: n.Slop, InOrder: n.InOrder}
	unbroken := &And{Children: []Node{flat}, Slop: AnySlop}
	var others []Node
	anySteps := false
	for _, child := range n.Children {
		var steps []Node
		switch c := child.(type) {
		case *Term:
			steps = r.steps(c, r.split(c.Word), true)
		case *Expansion:
			steps = r.patternSteps(c, true)
		default:
			others = append(others, child)
			continue
		}
		anySteps = anySteps || steps != nil
		whole.Children = append(whole.Children, child)
		if steps == nil {
			steps = []Node{r.rewrite(child)}
		}
		flat.Children = append(flat.Children, steps...)
		if len(steps) > 1 && !isPhrase { // the slop must not fall inside a term
			unbroken.Children = append(unbroken.Children, r.sequence(steps))
		}
	}
	if !anySteps || len(whole.Children) < 2 {
		return nil
	}
	words := simplest(unbroken)
	if !r.allSplit {
		words = &Or{Children: []Node{whole, words}}
	}
	return simplest(&And{Children: append([]Node{words}, r.rewriteAll(others)...), Slop: AnySlop})
}

func isGroup(n Node) bool {
	switch n.(type) {
	case *And, *Or, *Weighted:
		return true
	}
	return false
}
