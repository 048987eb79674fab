package query

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// attribute is a named value: one of =>{$name: value; ...}, or an option of KNN.
type attribute struct {
	name  string // in lower case
	value string
	pos   int
}

func (p *parser) atAttributes() bool {
	ahead := p.scanner
	return ahead.accept("=>") && ahead.accept("{")
}

// attributes parses a list of attributes, and passes each to apply.
func (p *parser) attributes(apply func(attribute)) {
	p.expect("=>")
	p.expect("{")
	for p.accept("$") {
		a := attribute{pos: p.pos - 1}
		a.name = strings.ToLower(p.word())
		p.expect(":")
		a.value = p.argument()
		apply(a)
		if !p.accept(";") {
			break
		}
	}
	p.expect("}")
}

func (p *parser) withAttributes(n Node) Node {
	weight := 1.0
	if w, ok := n.(*Weighted); ok {
		n, weight = w.Child, w.Weight
	}
	unused := &And{Slop: AnySlop}
	vectors, _ := n.(*VectorRange)
	p.attributes(func(a attribute) {
		switch {
		case a.name == "weight":
			weight = p.nonNegative(a)
		case a.name == "slop":
			p.ownDistances(n, unused).Slop = p.integer(a, AnySlop)
		case a.name == "inorder":
			p.ownDistances(n, unused).InOrder = p.boolean(a)
		case a.name == "phonetic":
			p.setPhonetic(n, a)
		case a.name == "yield_distance_as" && vectors != nil:
			vectors.As = a.value
		case a.name == "epsilon" && vectors != nil:
			vectors.Epsilon = p.nonNegative(a)
		default:
			p.unknownAttribute(a)
		}
	})
	if n == nil || weight == 1 {
		return n
	}
	return &Weighted{Child: n, Weight: weight, Unused: describeDistances(unused)}
}

// ownDistances returns the intersection on which to set $slop or $inorder. Any other clause has no
// distances between words, and so meets both conditions.
func (p *parser) ownDistances(n Node, unused *And) *And {
	and, ok := n.(*And)
	if !ok {
		return unused
	}
	if !p.ownDistance[and] {
		p.ownDistance[and] = true
		p.setDefaultSlop(and)
	}
	return and
}

func (p *parser) unknownAttribute(a attribute) {
	p.failAt(a.pos, "Invalid attribute "+clip(a.name), "this clause does not support it")
}

func (p *parser) invalid(a attribute, want string) {
	p.failAt(a.pos, syntaxError, fmt.Sprintf("Invalid value (%s) for `%s`, which must be %s", clip(a.value), a.name, want))
}

func (p *parser) integer(a attribute, least int) int {
	n, err := strconv.Atoi(a.value)
	if err != nil || n < least {
		p.invalid(a, fmt.Sprintf("an integer of at least %d", least))
	}
	// No index has more documents, and sums of such numbers cannot overflow.
	return min(n, math.MaxInt32)
}

func (p *parser) nonNegative(a attribute) float64 {
	x, err := parseNumber(a.value)
	if err != nil || x < 0 {
		p.invalid(a, "a number of at least 0")
	}
	return min(x, math.MaxFloat64)
}

func (p *parser) boolean(a attribute) bool {
	b, err := strconv.ParseBool(strings.ToLower(a.value))
	if err != nil {
		p.invalid(a, "true or false")
	}
	return b
}
