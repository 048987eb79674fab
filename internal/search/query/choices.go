package query

import (
	"errors"
	"slices"

	"clusternode/internal/search/text"
)

// maxChoices limits the combinations of alternatives in one intersection.
const maxChoices = 256

var errTooManyChoices = errors.New("with SLOP or INORDER, the unions and synonyms of CJK terms have too many combinations; use fewer of them")

// choices returns intersections whose union is n. If n compares the positions of CJK terms, there is one
// for each combination of alternatives, because flatten cannot divide the terms inside a union.
func (r *rewriter) choices(n *And) []*And {
	if !r.anySplit || !n.comparesPositions() {
		return []*And{n}
	}
	var alternatives [][]Node
	count, hasCJK := 1, false
	for _, child := range n.Children {
		nodes := r.alternatives(child)
		hasCJK = hasCJK || slices.ContainsFunc(nodes, func(a Node) bool { return text.HasCJK(wordOf(a)) })
		if count <= maxChoices {
			count *= len(nodes)
			alternatives = append(alternatives, nodes)
		}
	}
	if count <= 1 || !hasCJK {
		return []*And{n}
	}
	Walk(n, func(node Node) { r.copied += count * (1 + len(wordOf(node))) })
	if count > maxChoices || r.copied > MaxClauses {
		r.tooManyChoices = true
		return []*And{n}
	}
	choices := make([]*And, count)
	for i := range choices {
		choices[i] = &And{Slop: n.Slop, InOrder: n.InOrder}
		rest := i
		for _, nodes := range alternatives {
			choices[i].Children = append(choices[i].Children, nodes[rest%len(nodes)])
			rest /= len(nodes)
		}
	}
	return choices
}

// alternatives returns the children of a union, and the synonyms of terms. It ends early if there are too many.
func (r *rewriter) alternatives(node Node) []Node {
	nodes := []Node{node}
	switch n := node.(type) {
	case *Or:
		nodes = nil
		for i := 0; i < len(n.Children) && len(nodes) <= maxChoices; i++ {
			nodes = append(nodes, r.alternatives(n.Children[i])...)
		}
	case *Term:
		if n.Verbatim {
			break
		}
		for _, id := range r.def.Synonyms[n.Word] {
			for _, synonym := range r.groups[id] {
				if len(nodes) > maxChoices {
					return nodes
				}
				// A term already matches its synonyms if neither is divided.
				if synonym != n.Word && (!text.IsASCII(n.Word) || !text.IsASCII(synonym)) {
					nodes = append(nodes, &Term{Fields: n.Fields, Word: synonym, Verbatim: true})
				}
			}
		}
	}
	return nodes
}

// wordOf returns the text of a term or a pattern, and "" for other nodes.
func wordOf(node Node) string {
	switch n := node.(type) {
	case *Term:
		return n.Word
	case *Expansion:
		return n.Text
	}
	return ""
}
