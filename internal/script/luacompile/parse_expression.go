package luacompile

import (
	"math/bits"

	"clusternode/internal/script/lua"
	"clusternode/internal/script/luanum"
)

// expressions parses a list, and pushes all but the last.
func (p *parser) expressions() (last expression, count int) {
	for last, count = p.expression(), 1; p.accept(","); count++ {
		p.push(&last)
		last = p.expression()
	}
	return last, count
}

func (p *parser) expression() expression { return p.operation(0) }

// operation parses operands joined by operators with a precedence above floor.
func (p *parser) operation(floor int) expression {
	p.descend()
	e := p.operand()
	for o := binaryOperators[p.kind]; o.precedence > floor; o = binaryOperators[p.kind] {
		level := o.precedence
		if o.op == lua.OpConcat || o.op == lua.OpPower {
			level-- // right associative
		}
		p.next()
		p.beforeRight(o, &e)
		right := p.operation(level)
		p.binary(o, &e, &right)
	}
	p.depth--
	return e
}

func constantExpression(v lua.Value) expression { return expression{form: literal, value: v} }

func (p *parser) operand() (e expression) {
	switch t := p.token; {
	case t.kind == tokenName:
		return p.suffixed()
	case p.accept(tokenNumber):
		f, _ := luanum.Parse(t.text) // The lexer has checked it.
		return constantExpression(lua.Number(f))
	case p.accept(tokenString):
		return constantExpression(lua.String(t.value))
	case p.accept("nil"):
		return constantExpression(lua.Nil)
	case p.accept("true"):
		return constantExpression(lua.True)
	case p.accept("false"):
		return constantExpression(lua.False)
	case t.kind == "...":
		if !p.fn.Vararg {
			p.syntaxError("cannot use '...' outside a vararg function")
		}
		p.fn.usesDots = true
		e = expression{form: dots, at: p.emit(lua.OpVararg, 0, 1, 0, 0)}
		p.next()
	case p.accept("not"):
		e = p.operation(unaryPrecedence)
		p.negate(&e)
	case p.accept("-"):
		e = p.operation(unaryPrecedence)
		p.unary(lua.OpNegate, &e)
	case p.accept("#"):
		e = p.operation(unaryPrecedence)
		p.unary(lua.OpLength, &e)
	case t.kind == "{":
		return p.table()
	case p.accept("function"):
		return p.function(p.line, nil)
	default:
		return p.suffixed()
	}
	return e
}

// suffixed parses a name or parentheses, and the indexes and calls that follow.
func (p *parser) suffixed() (e expression) {
	switch line := p.line; {
	case p.kind == tokenName:
		e = p.resolve(p.name())
	case p.accept("("):
		e = p.expression()
		p.expectClosing(")", "(", line)
		p.read(&e)
	default:
		p.syntaxError("unexpected symbol")
	}
	for {
		switch p.kind {
		case ".":
			p.namedField(&e)
		case "[":
			p.inRegister(&e)
			p.bracketedField(&e)
		case ":":
			p.next()
			name := p.constant(lua.String(p.name()))
			object := p.soleRegister(&e)
			base := p.allocate(2)
			p.emit(lua.OpSelf, base, object, 0, name)
			e = p.arguments(base)
		case "(", "{", tokenString:
			e = p.arguments(p.push(&e))
		default:
			return e
		}
	}
}

// namedField parses a dot or a colon, and the name after it.
func (p *parser) namedField(e *expression) {
	p.inRegister(e)
	p.next()
	key := constantExpression(lua.String(p.name()))
	p.index(e, &key)
}

// bracketedField parses the key in brackets for a table that is in a register.
func (p *parser) bracketedField(e *expression) {
	p.next()
	key := p.expression()
	p.read(&key)
	p.expect("]")
	p.index(e, &key)
}

// arguments parses the rest of a call of the function in register base.
func (p *parser) arguments(base int) expression {
	line := p.line
	var last expression
	switch p.kind {
	case "{", tokenString:
		last = p.operand()
	case "(":
		if line != p.lastLine {
			p.syntaxError("ambiguous syntax (function call x new statement)")
		}
		if p.next(); p.kind != ")" {
			last, _ = p.expressions()
		}
		p.expectClosing(")", "(", line)
	default:
		p.syntaxError("function arguments expected")
	}
	e := expression{form: call, at: p.emit(lua.OpCall, base, p.finishList(&last, base+1)+1, 2, 0)}
	p.setLine(line)
	p.fn.free = base + 1
	return e
}

// finishList pushes the last expression of a list that starts in register first. It returns the number of values, or
// lua.AllResults.
func (p *parser) finishList(last *expression, first int) int {
	if last.isMultiple() {
		p.expand(last, lua.AllResults)
		return lua.AllResults
	}
	if last.form != absent {
		p.push(last)
	}
	return p.fn.free - first
}

// function parses the parameters, which follow the implicit ones, and the body.
func (p *parser) function(line int, params []string) (closure expression) {
	p.openFunction(line)
	p.expect("(")
	for more := p.kind != ")"; more; more = !p.fn.Vararg && p.accept(",") {
		switch {
		case p.accept("..."):
			p.fn.Vararg = true
		case p.kind == tokenName:
			params = p.announce(params, p.name())
		default:
			p.syntaxError("<name> or '...' expected")
		}
	}
	p.declareParameters(params)
	p.expect(")")
	p.statements()
	p.expectClosing("end", "function", line)
	proto := p.closeFunction()
	proto.TopLevel = p.fn.parent == nil && p.fn.block.parent == nil
	p.fn.Functions = append(p.fn.Functions, proto)
	p.compute(&closure, lua.OpClosure, 0, 0, len(p.fn.Functions)-1)
	return closure
}

// declareParameters also declares "arg" for a function with extra arguments. As in Lua 5.0, it is a table of them, unless
// the function uses "...".
func (p *parser) declareParameters(names []string) {
	f := p.fn
	if f.Params = len(names); f.Vararg {
		names = p.announce(names, "arg")
	}
	p.allocate(len(names))
	if p.declare(names...); f.Vararg {
		f.legacyArg = f.locals[f.Params]
	}
}

// maxPendingItems is the number of list items of a constructor that are stored at once.
const maxPendingItems = 50

func (p *parser) table() expression {
	line, table := p.line, p.allocate(1)
	creation := p.emit(lua.OpNewTable, table, 0, 0, 0)
	p.expect("{")
	var last expression // the latest list item, if it is not pushed yet
	items, flushed, fields := 0, 0, 0
	flush := func() {
		p.emit(lua.OpSetList, table, p.finishList(&last, table+1)+1, 0, flushed)
		p.fn.free, flushed = table+1, items
	}
	for more := true; more && p.kind != "}"; more = p.accept(",") || p.accept(";") {
		if last.form != absent {
			p.push(&last)
			if last = (expression{}); items-flushed == maxPendingItems {
				flush()
			}
		}
		if p.keyedItem(table) {
			fields++
		} else {
			last = p.expression()
			items++
		}
	}
	p.expectClosing("}", "{", line)
	if items > flushed {
		flush()
	}
	if last.isMultiple() {
		items--
	}
	i := &p.fn.Code[creation]
	if i.X = int32(roundSize(items)); fields > 0 {
		i.B = uint8(1 + bits.Len(uint(fields-1)))
	}
	return expression{form: stored, at: table}
}

// roundSize rounds up to four significant bits, as Lua does with the size of a constructor. The length of a table with
// holes depends on it.
func roundSize(n int) int {
	shift := max(bits.Len(uint(n))-4, 0)
	return (n + 1<<shift - 1) >> shift << shift
}

// keyedItem parses an item of a constructor if it has a key, and reports whether it does.
func (p *parser) keyedItem(table int) bool {
	target, free := expression{form: stored, at: table}, p.fn.free
	switch p.kind {
	case "[":
		p.bracketedField(&target)
	case tokenName:
		ahead := p.lexer
		if ahead.next(); ahead.kind != "=" {
			return false
		}
		key := constantExpression(lua.String(p.name()))
		p.index(&target, &key)
	default:
		return false
	}
	p.expect("=")
	value := p.expression()
	p.assign(&target, &value)
	p.fn.free = free
	return true
}
