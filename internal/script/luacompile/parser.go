package luacompile

import (
	"fmt"

	"github.com/yuin/gopher-lua/ast"
)

// parser is a recursive descent parser. Each node gets the line that Lua 5.1
// reports for an error in it, which is usually the line of its last token.
type parser struct {
	lexer
	poll   func()
	depth  int
	inLoop bool
	vararg bool // the current function can use "..."
}

func parse(source string, poll func()) []ast.Stmt {
	p := parser{lexer: lexer{source: source, line: 1}, poll: poll, vararg: true}
	p.next()
	chunk := p.block()
	p.expect(tokenEOF)
	return chunk
}

// at sets the line of a node.
func at[N ast.PositionHolder](line int, node N) N {
	node.SetLine(line)
	return node
}

func (p *parser) syntaxError(message string) { p.failNear(message, p.text) }

func (p *parser) accept(kind string) bool {
	if p.kind != kind {
		return false
	}
	p.next()
	return true
}

func (p *parser) expect(kind string) {
	if !p.accept(kind) {
		p.syntaxError("'" + kind + "' expected")
	}
}

// expectClosing is expect for the token that closes one on the given line.
func (p *parser) expectClosing(kind, opening string, line int) {
	if p.kind != kind && line != p.line {
		p.syntaxError(fmt.Sprintf("'%s' expected (to close '%s' at line %d)", kind, opening, line))
	}
	p.expect(kind)
}

func (p *parser) name() string {
	name := p.text
	p.expect(tokenName)
	return name
}

func (p *parser) names() []string {
	names := []string{p.name()}
	for p.accept(",") {
		names = append(names, p.name())
	}
	return names
}

func (p *parser) descend() {
	if p.depth++; p.depth > maxSyntaxLevels {
		fail(p.line, tooDeep)
	}
	p.poll()
}

func (p *parser) atBlockEnd() bool {
	return p.kind == "end" || p.kind == "else" || p.kind == "elseif" || p.kind == "until" || p.kind == tokenEOF
}

func (p *parser) block() []ast.Stmt {
	p.descend()
	var block []ast.Stmt
	for last := false; !last && !p.atBlockEnd(); p.accept(";") {
		last = p.kind == "return" || p.kind == "break"
		block = append(block, p.statement())
	}
	p.depth--
	return block
}

func (p *parser) statement() ast.Stmt {
	line := p.line
	switch {
	case p.kind == "while" || p.kind == "for" || p.kind == "repeat":
		return at(line, p.loop())
	case p.accept("if"):
		return p.conditional(line)
	case p.accept("do"):
		body := p.block()
		p.expectClosing("end", "do", line)
		return at(line, &ast.DoBlockStmt{Stmts: body})
	case p.accept("function"):
		return p.functionStatement(line)
	case p.accept("local"):
		return at(line, p.local())
	case p.accept("return"):
		s := at(line, &ast.ReturnStmt{})
		if !p.atBlockEnd() && p.kind != ";" {
			s.Exprs = p.expressions()
		}
		return s
	case p.accept("break"):
		if !p.inLoop {
			p.syntaxError("no loop to break")
		}
		return at(line, &ast.BreakStmt{})
	}
	return p.callOrAssignment()
}

func (p *parser) conditional(line int) ast.Stmt {
	branch := func() *ast.IfStmt {
		condition := p.expression()
		p.expect("then")
		return at(line, &ast.IfStmt{Condition: condition, Then: p.block()})
	}
	first := branch()
	last := first
	for p.accept("elseif") {
		next := branch()
		last.Else = []ast.Stmt{next}
		last = next
	}
	if p.accept("else") {
		last.Else = p.block()
	}
	p.expectClosing("end", "if", line)
	return first
}

func (p *parser) loop() ast.Stmt {
	keyword, line, start, outer := p.kind, p.line, p.count, p.inLoop
	p.next()
	p.inLoop = true
	var s ast.Stmt
	switch keyword {
	case "while":
		s = &ast.WhileStmt{Condition: p.expression(), Stmts: p.loopBody(keyword, line)}
	case "for":
		s = p.forLoop(line)
	default:
		body := p.block()
		p.expectClosing("until", keyword, line)
		s = &ast.RepeatStmt{Stmts: body, Condition: p.expression()}
	}
	p.inLoop = outer
	if p.count-start > maxLoopTokens {
		p.syntaxError("control structure too long")
	}
	return s
}

func (p *parser) loopBody(keyword string, line int) []ast.Stmt {
	p.expect("do")
	body := p.block()
	p.expectClosing("end", keyword, line)
	return body
}

func (p *parser) forLoop(line int) ast.Stmt {
	names := p.names()
	if len(names) > 1 || p.kind == "in" {
		p.expect("in")
		return &ast.GenericForStmt{Names: names, Exprs: p.expressions(), Stmts: p.loopBody("for", line)}
	}
	if !p.accept("=") {
		p.syntaxError("'=' or 'in' expected")
	}
	s := &ast.NumberForStmt{Name: names[0], Init: p.expression()}
	p.expect(",")
	s.Limit = p.expression()
	if p.accept(",") {
		s.Step = p.expression()
	}
	s.Stmts = p.loopBody("for", line)
	return s
}

func (p *parser) local() ast.Stmt {
	if p.accept("function") {
		name := p.name()
		return &ast.LocalAssignStmt{Names: []string{name}, Exprs: []ast.Expr{p.function(p.line, nil)}}
	}
	s := &ast.LocalAssignStmt{Names: p.names()}
	if p.accept("=") {
		s.Exprs = p.expressions()
	}
	// In "local f = function", the body must not see f. An extra value makes
	// the tree differ from that of "local function f".
	if isLocalFunction(s) {
		s.Exprs = append(s.Exprs, at(p.lastLine, &ast.NilExpr{}))
	}
	return s
}

func isLocalFunction(s *ast.LocalAssignStmt) bool {
	if len(s.Names) != 1 || len(s.Exprs) != 1 {
		return false
	}
	_, ok := s.Exprs[0].(*ast.FunctionExpr)
	return ok
}

func (p *parser) functionStatement(line int) ast.Stmt {
	var target ast.Expr = at(line, &ast.IdentExpr{Value: p.name()})
	for p.accept(".") {
		target = p.field(target)
	}
	var params []string
	if p.accept(":") {
		target, params = p.field(target), []string{"self"}
	}
	return assign(line, target, p.function(line, params))
}

func assign(line int, target, value ast.Expr) *ast.AssignStmt {
	return at(line, &ast.AssignStmt{Lhs: []ast.Expr{target}, Rhs: []ast.Expr{value}})
}

func (p *parser) callOrAssignment() ast.Stmt {
	e, assignable := p.suffixed()
	if call, ok := e.(*ast.FuncCallExpr); ok && !call.AdjustRet {
		return at(e.Line(), &ast.FuncCallStmt{Expr: e})
	}
	s := &ast.AssignStmt{}
	for ; ; e, assignable = p.suffixed() {
		if !assignable {
			p.syntaxError("syntax error")
		}
		s.Lhs = append(s.Lhs, e)
		if !p.accept(",") {
			break
		}
	}
	p.expect("=")
	s.Rhs = p.expressions()
	return at(p.lastLine, s)
}

// function parses the parameters, which follow the implicit ones, and the body.
func (p *parser) function(line int, implicit []string) ast.Expr {
	params := &ast.ParList{Names: implicit}
	p.expect("(")
	for more := p.kind != ")"; more; more = !params.HasVargs && p.accept(",") {
		switch {
		case p.accept("..."):
			params.HasVargs = true
		case p.kind == tokenName:
			params.Names = append(params.Names, p.name())
		default:
			p.syntaxError("<name> or '...' expected")
		}
	}
	p.expect(")")
	inLoop, vararg := p.inLoop, p.vararg
	p.inLoop, p.vararg = false, params.HasVargs
	body := p.block()
	p.inLoop, p.vararg = inLoop, vararg
	p.expectClosing("end", "function", line)
	return at(line, &ast.FunctionExpr{ParList: params, Stmts: body})
}

func (p *parser) expressions() []ast.Expr {
	list := []ast.Expr{p.expression()}
	for p.accept(",") {
		list = append(list, p.expression())
	}
	return list
}

func (p *parser) expression() ast.Expr { return p.operation(0) }

const unaryPrecedence = 7

var precedence = map[string]int{
	"or": 1, "and": 2, "<": 3, ">": 3, "<=": 3, ">=": 3, "~=": 3, "==": 3,
	"..": 4, "+": 5, "-": 5, "*": 6, "/": 6, "%": 6, "^": 8,
}

// operation parses operands joined by operators with a precedence above floor.
func (p *parser) operation(floor int) ast.Expr {
	p.descend()
	e := p.operand()
	for precedence[p.kind] > floor {
		op, level := p.kind, precedence[p.kind]
		if op == ".." || op == "^" {
			level-- // right associative
		}
		p.next()
		switch right := p.operation(level); op {
		case "and", "or":
			e = &ast.LogicalOpExpr{Operator: op, Lhs: e, Rhs: right}
		case "..":
			e = &ast.StringConcatOpExpr{Lhs: e, Rhs: right}
		case "+", "-", "*", "/", "%", "^":
			e = &ast.ArithmeticOpExpr{Operator: op, Lhs: e, Rhs: right}
		default:
			e = &ast.RelationalOpExpr{Operator: op, Lhs: e, Rhs: right}
		}
		e.SetLine(p.lastLine)
	}
	p.depth--
	return e
}

func (p *parser) operand() ast.Expr {
	var e ast.Expr
	switch t := p.token; {
	case p.accept(tokenNumber):
		e = &ast.NumberExpr{Value: t.text}
	case p.accept(tokenString):
		e = &ast.StringExpr{Value: t.value}
	case p.accept("nil"):
		e = &ast.NilExpr{}
	case p.accept("true"):
		e = &ast.TrueExpr{}
	case p.accept("false"):
		e = &ast.FalseExpr{}
	case p.kind == "..." && !p.vararg:
		p.syntaxError("cannot use '...' outside a vararg function")
	case p.accept("..."):
		e = &ast.Comma3Expr{}
	case p.accept("not"):
		e = &ast.UnaryNotOpExpr{Expr: p.operation(unaryPrecedence)}
	case p.accept("-"):
		e = &ast.UnaryMinusOpExpr{Expr: p.operation(unaryPrecedence)}
	case p.accept("#"):
		e = &ast.UnaryLenOpExpr{Expr: p.operation(unaryPrecedence)}
	case p.kind == "{":
		e = p.table()
	case p.accept("function"):
		return p.function(p.line, nil)
	default:
		e, _ = p.suffixed()
		return e
	}
	return at(p.lastLine, e)
}

// suffixed parses a name or parentheses and the indexes and calls that follow.
func (p *parser) suffixed() (e ast.Expr, assignable bool) {
	switch line := p.line; {
	case p.kind == tokenName:
		e, assignable = at(line, &ast.IdentExpr{Value: p.name()}), true
	case p.accept("("):
		e = p.expression()
		setSingleValue(e, true)
		p.expectClosing(")", "(", line)
	default:
		p.syntaxError("unexpected symbol")
	}
	for {
		switch {
		case p.accept("."):
			e, assignable = p.field(e), true
		case p.accept("["):
			key := p.expression()
			p.expect("]")
			e, assignable = at(p.lastLine, &ast.AttrGetExpr{Object: e, Key: key}), true
		case p.accept(":"):
			e, assignable = p.arguments(&ast.FuncCallExpr{Receiver: e, Method: p.name()}), false
		case p.kind == "(" || p.kind == "{" || p.kind == tokenString:
			e, assignable = p.arguments(&ast.FuncCallExpr{Func: e}), false
		default:
			return e, assignable
		}
	}
}

func (p *parser) fieldName() ast.Expr {
	line := p.line
	return at(line, &ast.StringExpr{Value: p.name()})
}

func (p *parser) field(object ast.Expr) ast.Expr {
	key := p.fieldName()
	return at(key.Line(), &ast.AttrGetExpr{Object: object, Key: key})
}

func (p *parser) arguments(call *ast.FuncCallExpr) ast.Expr {
	line := p.line
	switch p.kind {
	case "{", tokenString:
		call.Args = []ast.Expr{p.operand()}
	case "(":
		if line != p.lastLine {
			p.syntaxError("ambiguous syntax (function call x new statement)")
		}
		if p.next(); p.kind != ")" {
			call.Args = p.expressions()
		}
		p.expectClosing(")", "(", line)
	default:
		p.syntaxError("function arguments expected")
	}
	return at(line, call)
}

func (p *parser) table() ast.Expr {
	line, table := p.line, &ast.TableExpr{}
	p.expect("{")
	for more := true; more && p.kind != "}"; more = p.accept(",") || p.accept(";") {
		var key ast.Expr
		if p.accept("[") {
			key = p.expression()
			p.expect("]")
			p.expect("=")
		} else if ahead := p.lexer; p.kind == tokenName {
			if ahead.next(); ahead.kind == "=" {
				key = p.fieldName()
				p.next()
			}
		}
		table.Fields = append(table.Fields, &ast.Field{Key: key, Value: p.expression()})
	}
	p.expectClosing("}", "{", line)
	return table
}

// setSingleValue adds or removes the parentheses around a call or "...".
func setSingleValue(e ast.Expr, single bool) {
	switch e := e.(type) {
	case *ast.FuncCallExpr:
		e.AdjustRet = single
	case *ast.Comma3Expr:
		e.AdjustRet = single
	}
}

func isMultiValue(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.FuncCallExpr:
		return !e.AdjustRet
	case *ast.Comma3Expr:
		return !e.AdjustRet
	}
	return false
}
