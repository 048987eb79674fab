package jsonpath

import (
	"fmt"

	"clusternode/internal/datatype/json/dialect"
	"clusternode/internal/datatype/json/document"
)

type operator uint8

const (
	opExists operator = iota
	opOr
	opAnd
	opNot
	opEqual
	opNotEqual
	opLessOrEqual
	opGreaterOrEqual
	opLess
	opGreater
	opMatch
)

// comparisons are the tokens of opEqual and the operators after it.
var comparisons = []string{"==", "!=", "<=", ">=", "<", ">", "=~"}

// expr is a filter expression.
type expr struct {
	op          operator
	operands    []*expr // of opOr, opAnd and opNot
	left, right term
	pattern     pattern // the last that opMatch has used
}

// term is a literal, or a path from @ or $.
type term struct {
	literal  document.Value
	steps    []step
	fromRoot bool
}

func (p *parser) or() *expr  { return p.list(opOr, "||", p.and) }
func (p *parser) and() *expr { return p.list(opAnd, "&&", p.condition) }

func (p *parser) list(op operator, separator string, operand func() *expr) *expr {
	operands := []*expr{operand()}
	for p.token(separator) {
		operands = append(operands, operand())
	}
	if len(operands) == 1 {
		return operands[0]
	}
	return &expr{op: op, operands: operands}
}

func (p *parser) condition() *expr {
	p.nesting++
	defer func() { p.nesting-- }()
	if p.nesting > maxNesting {
		p.fail(fmt.Sprintf("at most %d levels of nesting", maxNesting))
	}
	if p.token("!") {
		p.extension()
		return &expr{op: opNot, operands: []*expr{p.condition()}}
	}
	if p.token("(") {
		e := p.or()
		p.expect(")")
		return e
	}
	e := &expr{left: p.term()}
	for i, token := range comparisons {
		if p.token(token) {
			e.op, e.right = opEqual+operator(i), p.term()
			break
		}
	}
	if e.op == opMatch { // the syntax of regular expressions differs in details
		p.extension()
	}
	if v := e.right.literal; e.op == opMatch && v != nil && v.Kind() == document.String {
		if err := e.pattern.compile(p.doc, v.Content()); err != nil {
			p.fail("a valid regular expression: " + err.Error())
		}
	}
	return e
}

func (p *parser) term() term {
	p.space()
	switch {
	case p.take('@'):
		return term{steps: p.steps(nil)}
	case p.take('$'):
		return term{steps: p.steps(nil), fromRoot: true}
	case p.peek() == '"' || p.peek() == '\'':
		return term{literal: document.Append(nil, document.String, p.quoted())}
	}
	start := p.at
	for p.at < len(p.text) && (endsName[p.peek()] == 0 || p.peek() == '.') {
		p.at++
	}
	v, err := p.literal(p.text[start:p.at])
	if err != nil {
		p.at = start
		p.fail("a path, a string, a number, true, false or null")
	}
	if err == nil && v.Kind() != document.Null && v.Kind() != document.Boolean && !v.IsInt64() { // Redis may read other digits
		p.extension()
	}
	return term{literal: v}
}

// literal parses a literal without quotes. In a path, Redis too reads the nearest float.
func (p *parser) literal(text []byte) (document.Value, error) {
	defer func(d dialect.Dialect) { p.doc.Dialect = d }(p.doc.Dialect)
	p.doc.Dialect = dialect.Original
	v, _, err := p.doc.Parse(text, nil)
	return v, err
}
