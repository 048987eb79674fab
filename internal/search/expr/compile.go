package expr

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Limits of one expression.
const (
	maxDepth    = 1000
	maxOperands = 10_000
)

// evaluator computes a part of an expression for a row.
type evaluator func(ctx context.Context, row []Value) (Value, error)

// Expr is a compiled expression.
type Expr struct {
	eval    evaluator
	columns []int
}

// Eval computes the expression for a row, which has the columns that Compile resolved.
func (e *Expr) Eval(ctx context.Context, row []Value) (Value, error) { return e.eval(ctx, row) }

// Compile parses an expression. It calls resolve for each @property, in order.
func Compile(text string, resolve func(name string) (column int, err error), params map[string]string) (*Expr, error) {
	return compile(&compiler{src: text, resolve: resolve, params: params})
}

// CompileCondition is Compile for a condition on a key, such as the FILTER of an index. In it, a missing
// property is neither equal nor unequal to anything but NULL.
func CompileCondition(text string, resolve func(name string) (column int, err error)) (*Expr, error) {
	return compile(&compiler{src: text, resolve: resolve, strict: true})
}

// ErrMissing is the failure of an expression of CompileGuard that passes a missing property to a function.
var ErrMissing = errors.New("a property is missing")

// CompileGuard is CompileCondition for a conditional write. Only exists and case accept a missing property.
func CompileGuard(text string, resolve func(name string) (column int, err error)) (*Expr, error) {
	return compile(&compiler{src: text, resolve: resolve, strict: true, guard: true})
}

func required(arg evaluator) evaluator {
	return func(ctx context.Context, row []Value) (Value, error) {
		v, err := arg(ctx, row)
		if err == nil && v.Kind == Missing {
			return null, ErrMissing
		}
		return v, err
	}
}

func compile(c *compiler) (*Expr, error) {
	var columns []int
	resolve := c.resolve
	c.resolve = func(name string) (int, error) {
		column, err := resolve(name)
		columns = append(columns, column)
		return column, err
	}
	eval := c.expression(0)
	if c.skipSpaces(); c.pos < len(c.src) {
		c.fail("expected an operator")
	}
	if c.err != nil {
		return nil, c.err
	}
	return &Expr{eval, columns}, nil
}

// Columns returns the columns that the expression reads.
func (e *Expr) Columns() []int { return e.columns }

// compiler stays at the end of the text after its first error, so that every loop ends.
type compiler struct {
	src     string
	resolve func(string) (int, error)
	params  map[string]string
	strict  bool // see CompileCondition
	guard   bool // see CompileGuard

	pos, depth, operands int
	err                  error
}

func (c *compiler) stop(err error) {
	if c.err == nil {
		c.err = err
	}
	c.pos = len(c.src)
}

func (c *compiler) failAt(pos int, reason string) {
	c.stop(fmt.Errorf("%s at offset %d near '%s': %s", "Syntax error", pos, clip(c.src[pos:]), reason))
}

func (c *compiler) fail(reason string) { c.failAt(c.pos, reason) }

func (c *compiler) skipSpaces() {
	for c.pos < len(c.src) && c.src[c.pos] <= ' ' {
		c.pos++
	}
}

func (c *compiler) accept(token string) bool {
	c.skipSpaces()
	found := strings.HasPrefix(c.src[c.pos:], token)
	if found {
		c.pos += len(token)
	}
	return found
}

func (c *compiler) expect(token string) {
	if !c.accept(token) {
		c.fail("expected " + token)
	}
}

// expression parses operands, and the operators between them that have at least this precedence.
func (c *compiler) expression(least precedence) evaluator {
	if c.depth++; c.depth > maxDepth {
		c.fail(fmt.Sprintf("the expression is nested more than %d levels deep", maxDepth))
	}
	defer func() { c.depth-- }()
	left := c.operand()
	for {
		c.skipSpaces()
		op := operatorAt(c.src[c.pos:])
		if op == nil || op.precedence < least {
			return left
		}
		c.pos += len(op.token)
		// Only ^ associates to the right.
		right := c.expression(min(op.precedence+1, power))
		if c.strict && op.precedence == equality {
			left = strictEquality(op.token == "==")(left, right)
		} else {
			left = op.combine(left, right)
		}
	}
}

func constant(v Value) evaluator {
	return func(context.Context, []Value) (Value, error) { return v, nil }
}

func (c *compiler) operand() evaluator {
	if c.operands++; c.operands > maxOperands {
		c.fail(fmt.Sprintf("the expression has more than %d operands", maxOperands))
	}
	c.skipSpaces()
	if x, ok := c.number(); ok {
		return constant(Num(x))
	}
	start := c.pos
	switch {
	case c.accept("("):
		defer c.expect(")")
		return c.expression(0)
	case c.accept("!"):
		return not(c.expression(power))
	case c.accept("-"):
		return operatorAt("-").combine(constant(Num(0)), c.expression(power))
	case c.accept("+"):
		return operatorAt("+").combine(constant(Num(0)), c.expression(power))
	case c.accept(`"`), c.accept("'"):
		return constant(Str(c.quoted(start)))
	case c.accept("@"):
		return c.property()
	case c.accept("$"):
		value, ok := c.params[c.name()]
		if !ok {
			c.failAt(start, "no such parameter")
		}
		return constant(Str(value))
	}
	name := strings.ToLower(c.name())
	switch end := c.pos; {
	case name == "null":
		return constant(null)
	case name != "" && c.accept("("):
		return c.call(name, start)
	case name != "":
		c.failAt(start, "Unknown symbol '"+clip(c.src[start:end])+"'. Write @ before a property, and quotes around a string")
	}
	c.failAt(start, "expected a number, a quoted string, a @property or a function")
	return nil
}

func isNameByte(b byte) bool {
	letter := 'a' <= b|0x20 && b|0x20 <= 'z'
	return letter || '0' <= b && b <= '9' || b == '_' || b == '.' || b >= 0x80
}

// number reads a literal with its sign, if one comes next.
func (c *compiler) number() (float64, bool) {
	end := c.pos
	for ; end < len(c.src); end++ {
		b := c.src[end]
		isSign := (b == '-' || b == '+') && (end == c.pos || c.src[end-1]|0x20 == 'e')
		if !isSign && !isNameByte(b) {
			break
		}
	}
	x, err := strconv.ParseFloat(c.src[c.pos:end], 64)
	if err == nil {
		c.pos = end
	}
	return x, err == nil
}

// until reads the bytes before the first unescaped one that ends accepts.
func (c *compiler) until(ends func(byte) bool) string {
	var out []byte
	for ; c.pos < len(c.src); c.pos++ {
		if c.atEscape() {
			c.pos++
		} else if ends(c.src[c.pos]) {
			break
		}
		out = append(out, c.src[c.pos])
	}
	return string(out)
}

// atEscape reports whether a backslash stands before punctuation or a space.
func (c *compiler) atEscape() bool {
	if c.src[c.pos] != '\\' || c.pos+1 == len(c.src) {
		return false
	}
	next := c.src[c.pos+1]
	return !isNameByte(next) || next == '.' || next == '_'
}

func (c *compiler) name() string { return c.until(func(b byte) bool { return !isNameByte(b) }) }

func (c *compiler) quoted(start int) string {
	s := c.until(func(b byte) bool { return b == c.src[start] })
	if !c.accept(c.src[start : start+1]) {
		c.failAt(start, "the quote is not closed")
	}
	return s
}

func (c *compiler) property() evaluator {
	name := c.name()
	if name == "" {
		c.fail("expected the name of a property")
		return nil
	}
	column, err := c.resolve(name)
	if err != nil {
		c.stop(err)
	}
	return func(_ context.Context, row []Value) (Value, error) { return row[column].First(), nil }
}

// call parses what follows the opening parenthesis of a function call.
func (c *compiler) call(name string, start int) evaluator {
	f, ok := functions()[name]
	if name == "matched_terms" && !c.strict { // a condition on a key has no query
		f = c.matchedTerms()
	} else if !ok {
		c.failAt(start, "Unknown function name '"+clip(name)+"'")
	}
	var args []evaluator
	if !c.accept(")") {
		for more := true; more; more = c.accept(",") {
			args = append(args, c.expression(0))
		}
		c.expect(")")
	}
	if len(args) < f.least || len(args) > f.most {
		c.failAt(start, fmt.Sprintf("Function '%s' expects %s arguments, but got %d", name, f.arity(), len(args)))
	}
	if c.err != nil {
		return nil
	}
	if c.guard && name != "exists" && name != "case" {
		for i, arg := range args {
			args[i] = required(arg)
		}
	}
	return f.bind(name, args)
}
