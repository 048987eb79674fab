//go:build oracle

package luadiff

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A grammar maps each symbol to its alternatives. The start symbol is "start".
//
// In a file, a line is `symbol: alternative | alternative`, and a line that
// starts with a tab adds alternatives to the previous symbol. In an alternative,
// `@symbol` is expanded, and EMPTY stands for no text. The first
// alternative of a symbol is its simplest and must not be recursive.
type grammar map[string][]alternative

type alternative struct {
	text    []string // around the symbols
	symbols []string
	// usesBreak and usesVarargs restrict where the alternative is valid.
	usesBreak, usesVarargs bool
}

var (
	reference = regexp.MustCompile(`@(\w+)`)
	loopStart = regexp.MustCompile(`^(for|while|repeat) `)
)

func readGrammar(t *testing.T, file string) grammar {
	g := grammar{}
	var symbol string
	var used []string
	for _, line := range readLines(t, file) {
		if line == "" || strings.HasPrefix(line, "--") {
			continue
		}
		list, continued := strings.CutPrefix(line, "\t")
		if !continued {
			symbol, list, _ = strings.Cut(line, ": ")
		}
		for text := range strings.SplitSeq(list, " | ") {
			a := alternative{
				text:        reference.Split(strings.ReplaceAll(text, "EMPTY", ""), -1),
				usesBreak:   strings.Contains(text, "break") && !loopStart.MatchString(text),
				usesVarargs: strings.Contains(text, "...") && !strings.Contains(text, "function"),
			}
			for _, match := range reference.FindAllStringSubmatch(text, -1) {
				a.symbols = append(a.symbols, match[1])
			}
			used = append(used, a.symbols...)
			g[symbol] = append(g[symbol], a)
		}
	}
	for _, symbol := range used {
		require.NotEmpty(t, g[symbol], "%s does not define %s", file, symbol)
	}
	return g
}

// A node is a symbol with its expansion.
type node struct {
	symbol   string
	text     []string
	children []*node
}

func (n *node) String() string { return string(n.appendTo(nil)) }

func (n *node) appendTo(buf []byte) []byte {
	for i, child := range n.children {
		buf = child.appendTo(append(buf, n.text[i]...))
	}
	return append(buf, n.text[len(n.children)]...)
}

// scope says what Lua allows at a place in a program.
type scope struct{ inLoop, hasVarargs bool }

// enter returns the scope inside symbol. Three symbol names change it.
func (s scope) enter(symbol string) scope {
	switch symbol {
	case "loopBody":
		return scope{inLoop: true, hasVarargs: s.hasVarargs}
	case "body":
		return scope{}
	case "varargBody":
		return scope{hasVarargs: true}
	}
	return s
}

func (g grammar) generate(seed uint64) *node {
	r := rand.New(rand.NewPCG(seed, 0))
	return g.expand(r, "start", scope{hasVarargs: true}, 50<<r.IntN(6))
}

// expand divides budget among the children. Without budget, only the first
// alternative and those without symbols are allowed, which ends the recursion.
func (g grammar) expand(r *rand.Rand, symbol string, s scope, budget int) *node {
	s = s.enter(symbol)
	for {
		i := r.IntN(len(g[symbol]))
		a := g[symbol][i]
		if a.usesBreak && !s.inLoop || a.usesVarargs && !s.hasVarargs || budget <= 0 && i > 0 && len(a.symbols) > 0 {
			continue
		}
		n := &node{symbol: symbol, text: a.text}
		for _, child := range a.symbols {
			n.children = append(n.children, g.expand(r, child, s, budget/len(a.symbols)))
		}
		return n
	}
}

func (g grammar) simplest(symbol string) *node {
	a := g[symbol][0]
	n := &node{symbol: symbol, text: a.text}
	for _, child := range a.symbols {
		n.children = append(n.children, g.simplest(child))
	}
	return n
}

// reduce shortens program in place for as long as differs reports true.
func (g grammar) reduce(program *node, differs func() bool) {
	for g.shorten(program, differs) {
	}
}

// shorten tries to replace n, then each node below it, with the simplest
// expansion of its symbol or with a descendant. It reports whether it did.
func (g grammar) shorten(n *node, differs func() bool) (changed bool) {
	original, size := *n, len(n.String())
	for _, candidate := range n.appendNearest([]*node{g.simplest(n.symbol)}, n.symbol) {
		if *n = *candidate; len(n.String()) < size && differs() {
			changed = true
			break
		}
		*n = original
	}
	for _, child := range n.children {
		changed = g.shorten(child, differs) || changed
	}
	return changed
}

// appendNearest appends the topmost descendants of n that expand symbol.
func (n *node) appendNearest(found []*node, symbol string) []*node {
	for _, child := range n.children {
		if child.symbol == symbol {
			found = append(found, child)
		} else {
			found = child.appendNearest(found, symbol)
		}
	}
	return found
}
