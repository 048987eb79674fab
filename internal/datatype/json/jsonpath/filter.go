package jsonpath

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"regexp/syntax"

	"clusternode/internal/datatype/json/document"
)

// maxPattern is the length of the longest regular expression, in bytes.
const maxPattern = 4096

func (f *Finder) test(e *expr, current document.Value) bool {
	f.doc.Spend(1)
	defer func(n int) { f.operands = f.operands[:n] }(len(f.operands))
	switch e.op {
	case opOr, opAnd:
		decisive := e.op == opOr
		for _, operand := range e.operands {
			if f.test(operand, current) == decisive {
				return decisive
			}
		}
		return !decisive
	case opNot:
		return !f.test(e.operands[0], current)
	case opExists:
		if v := e.left.literal; v != nil {
			f.doc.Unportable = true
			return f.doc.Dialect.LikeRedis() || !bytes.Equal(v, document.False)
		}
		return len(f.search(&e.left, current, 1)) > 0
	}
	limit := 2
	if f.doc.Dialect.LikeRedis() {
		limit = math.MaxInt
	}
	left, right := f.search(&e.left, current, limit), f.search(&e.right, current, limit)
	if len(left) > 1 || len(right) > 1 {
		if f.doc.Unportable = true; !f.doc.Dialect.LikeRedis() {
			return e.op == opNotEqual
		}
	}
	return f.anyPair(e, left, right) != (e.op == opNotEqual)
}

func (f *Finder) anyPair(e *expr, left, right []document.Value) bool {
	for _, a := range left {
		for _, b := range right {
			if f.doc.Spend(1); f.compare(e, a, b) {
				return true
			}
		}
	}
	return false
}

// search pushes up to limit values of a term on f.operands, and returns them.
func (f *Finder) search(t *term, current document.Value, limit int) []document.Value {
	switch {
	case t.literal != nil:
		current = t.literal
	case t.fromRoot:
		current = f.doc.Root
	}
	first, outer := len(f.operands), f.wanted
	f.wanted = limit
	f.walk(current, t.steps)
	f.wanted = outer
	return f.operands[first:]
}

// compare treats != as ==.
func (f *Finder) compare(e *expr, a, b document.Value) bool {
	d := f.doc
	texts := a.Kind() == document.String && b.Kind() == document.String
	var order int
	switch {
	case e.op == opEqual || e.op == opNotEqual:
		return d.Equal(a, b, false)
	case e.op == opMatch:
		return texts && e.pattern.match(d, d.Text(b), d.Text(a))
	case texts:
		x, y := d.Text(a), d.Text(b)
		d.Spend(min(len(x), len(y)) / 32)
		order = bytes.Compare(x, y)
	case a.IsNumber() && b.IsNumber():
		order = document.CompareNumbers(a, b)
	case a.Kind() != b.Kind():
		return false
	default:
		d.Unportable = true
		if !d.Dialect.LikeRedis() {
			return (e.op == opLessOrEqual || e.op == opGreaterOrEqual) && d.Equal(a, b, false)
		}
		if a.Kind() == document.Array || a.Kind() == document.Object {
			return false
		}
		order = bytes.Compare(a.Content(), b.Content()) // "false" is before "true"
	}
	switch e.op {
	case opLess:
		return order < 0
	case opLessOrEqual:
		return order <= 0
	case opGreater:
		return order > 0
	default:
		return order >= 0
	}
}

// pattern is a compiled regular expression.
type pattern struct {
	compiled bool
	source   string
	re       *regexp.Regexp // nil if source is invalid
	size     int            // about the number of its instructions
}

func (p *pattern) compile(d *document.Doc, source []byte) error {
	*p = pattern{compiled: true, source: string(source)}
	d.Spend(200 + 20*len(source))
	if len(source) > maxPattern {
		return fmt.Errorf("it has more than %d bytes", maxPattern)
	}
	tree, err := syntax.Parse(p.source, syntax.Perl)
	if err != nil {
		return err
	}
	p.size = expandedSize(tree)
	d.Spend(20 * p.size)
	p.re, err = regexp.Compile(p.source)
	return err
}

func expandedSize(re *syntax.Regexp) int {
	n := 1
	if re.Op == syntax.OpLiteral {
		n = len(re.Rune)
	}
	for _, sub := range re.Sub {
		n += expandedSize(sub)
	}
	if re.Op == syntax.OpRepeat {
		n *= max(re.Min, re.Max, 1)
	}
	return n
}

// match reports whether s contains a match of source. An invalid expression from a document matches nothing.
func (p *pattern) match(d *document.Doc, source, s []byte) bool {
	if d.Spend(len(source) / 32); !p.compiled || p.source != string(source) {
		_ = p.compile(d, source) // leaves re nil
	}
	d.Spend(4 + len(s)*(1+p.size/8))
	return p.re != nil && p.re.Match(s)
}
