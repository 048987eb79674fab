package luacompile

import (
	"slices"
	"strconv"

	"github.com/yuin/gopher-lua/ast"
)

// repairer rewrites a syntax tree. The names that it introduces are in
// parentheses, so a script cannot refer to them.
type repairer struct {
	rt        *Runtime
	scope     *scope
	sites     []site
	names     map[string]bool // globals and methods
	depth     int
	functions int
	foldSteps int
}

func (r *repairer) descend(line int) {
	if r.depth++; r.depth > maxTreeDepth {
		fail(line, tooDeep)
	}
}

func (r *repairer) function(f *ast.FunctionExpr) {
	r.countFunction(f.Line())
	r.scope = &scope{parent: r.scope, line: f.Line()}
	r.scope.declare(f.Line(), f.ParList.Names...)
	if f.ParList.HasVargs {
		r.scope.declare(f.Line(), "arg")
	}
	r.statements(f.Stmts)
	r.scope = r.scope.parent
}

func (r *repairer) countFunction(line int) {
	if r.functions++; r.functions > maxFunctions {
		fail(line, "chunk has more than %d functions", maxFunctions)
	}
}

func (r *repairer) block(block []ast.Stmt) {
	outer := len(r.scope.locals)
	r.statements(block)
	r.scope.locals = r.scope.locals[:outer]
}

func (r *repairer) statements(list []ast.Stmt) {
	for i, s := range list {
		r.descend(s.Line())
		list[i] = r.statement(s)
		r.depth--
	}
}

func (r *repairer) statement(s ast.Stmt) ast.Stmt {
	line := s.Line()
	switch s := s.(type) {
	case *ast.AssignStmt:
		return r.assignment(s)
	case *ast.LocalAssignStmt:
		if isLocalFunction(s) {
			r.scope.declare(line, s.Names...)
			r.expressions(s.Exprs)
		} else {
			r.expressions(s.Exprs)
			r.scope.declare(line, s.Names...)
		}
	case *ast.FuncCallStmt:
		s.Expr = r.expression(s.Expr)
	case *ast.ReturnStmt:
		r.expressions(s.Exprs)
	case *ast.DoBlockStmt:
		r.block(s.Stmts)
	case *ast.IfStmt:
		s.Condition = r.condition(s.Condition)
		r.block(s.Then)
		r.block(s.Else)
	case *ast.BreakStmt:
		loop := &r.scope.loop
		for _, v := range r.scope.locals[loop.firstLocal:] {
			loop.breaksCaptured = loop.breaksCaptured || v.captured
		}
	case *ast.WhileStmt:
		s.Condition = r.condition(s.Condition)
		s.Stmts = r.loopBody(line, nil, s.Stmts, nil)
	case *ast.RepeatStmt:
		s.Stmts = padLoop(line, r.loopBody(line, nil, s.Stmts, &s.Condition))
	case *ast.NumberForStmt:
		s.Init = r.forOperand(line, s.Init, "initial value")
		s.Limit = r.forOperand(line, s.Limit, "limit")
		if s.Step != nil {
			s.Step = r.forOperand(line, s.Step, "step")
		}
		s.Stmts = r.loopBody(line, []string{s.Name}, s.Stmts, nil)
	case *ast.GenericForStmt:
		r.expressions(s.Exprs)
		// gopher-lua sets all three control values only from a single call.
		if len(s.Exprs) > 1 || !isMultiValue(s.Exprs[0]) {
			s.Exprs = []ast.Expr{r.runtimeCall(line, r.rt.Identity, s.Exprs...)}
			setSingleValue(s.Exprs[0], false)
		}
		s.Stmts = padLoop(line, r.loopBody(line, s.Names, s.Stmts, nil))
	}
	return s
}

// forOperand adds the conversion of a string to a number, which gopher-lua lacks.
func (r *repairer) forOperand(line int, e ast.Expr, role string) ast.Expr {
	switch e.(type) {
	case *ast.NumberExpr, *ast.UnaryLenOpExpr:
		return r.expression(e)
	}
	return r.runtimeCall(line, r.rt.ForNumber, r.expression(e), at(line, &ast.StringExpr{Value: role}))
}

// loopBody repairs the body of a loop with the given variables. until is the
// condition of a repeat loop, which sees the locals of the body.
func (r *repairer) loopBody(line int, variables []string, body []ast.Stmt, until *ast.Expr) []ast.Stmt {
	s := r.scope
	outer := s.loop
	s.loop = loopScope{firstLocal: len(s.locals)}
	s.declare(line, variables...)
	r.statements(body)
	if until != nil {
		*until = r.expression(*until)
	}
	// In gopher-lua, break closes the upvalues of nested blocks only if the body
	// itself has a captured variable. A function that returns itself is one.
	if s.loop.breaksCaptured {
		r.countFunction(line)
		result := at(line, &ast.ReturnStmt{Exprs: []ast.Expr{identifier(line, "(close)")}})
		closure := at(line, &ast.FunctionExpr{ParList: &ast.ParList{}, Stmts: []ast.Stmt{result}})
		body = slices.Insert(body, 0, declaration(line, []string{"(close)"}, closure))
	}
	s.locals, s.loop = s.locals[:s.loop.firstLocal], outer
	return body
}

// padLoop makes sure that a loop body does not start with a jump: gopher-lua
// miscalculates a backward jump whose target is another jump.
func padLoop(line int, body []ast.Stmt) []ast.Stmt {
	if len(body) > 0 {
		switch body[0].(type) {
		case *ast.AssignStmt, *ast.FuncCallStmt, *ast.LocalAssignStmt, *ast.IfStmt:
			return body
		}
	}
	return slices.Insert(body, 0, declaration(line, []string{"(pad)"}))
}

// assignment leaves gopher-lua only the forms that it compiles correctly. It
// writes to a local while later values still need the old one ("a, b = b, a"),
// and can skip the write altogether ("a = t.x and y").
func (r *repairer) assignment(s *ast.AssignStmt) ast.Stmt {
	line := s.Line()
	for _, target := range s.Lhs {
		r.target(line, target)
	}
	r.expressions(s.Rhs)
	if len(s.Lhs) == 1 && len(s.Rhs) == 1 && !r.mayChangeKey(s.Lhs[0], s.Rhs[0]) {
		_, variable := s.Lhs[0].(*ast.IdentExpr)
		if _, logical := s.Rhs[0].(*ast.LogicalOpExpr); !variable || !logical {
			// In "a = (f())", gopher-lua would overwrite the locals after a.
			setSingleValue(s.Rhs[0], false)
			return s
		}
	}

	// Evaluate everything into temporaries, then assign from right to left.
	var names []string
	var values []ast.Expr
	temporary := func() ast.Expr {
		names = append(names, "("+strconv.Itoa(len(names))+")")
		return identifier(line, names[len(names)-1])
	}
	for i, target := range s.Lhs {
		field, ok := target.(*ast.AttrGetExpr)
		if !ok {
			continue
		}
		for _, operand := range []*ast.Expr{&field.Object, &field.Key} {
			if !r.isReadLate(*operand, s.Lhs[i+1:]) {
				values = append(values, *operand)
				*operand = temporary()
			}
		}
	}
	var block []ast.Stmt
	for _, target := range s.Lhs {
		block = append(block, assign(line, target, temporary()))
	}
	block = append(block, declaration(line, names, append(values, s.Rhs...)...))
	slices.Reverse(block)
	return at(line, &ast.DoBlockStmt{Stmts: block})
}

// mayChangeKey reports whether evaluating value could change the local that is
// the key of target, as in "t[i] = f()". gopher-lua would use the old key.
func (r *repairer) mayChangeKey(target, value ast.Expr) bool {
	switch value.(type) {
	case ast.ConstExpr, *ast.IdentExpr:
		return false
	}
	field, ok := target.(*ast.AttrGetExpr)
	return ok && r.isReadLate(field.Key, nil)
}

// isReadLate reports whether Lua reads the table or key e of a target after the
// values, which may change it. That holds for a local that no later target names.
func (r *repairer) isReadLate(e ast.Expr, later []ast.Expr) bool {
	name, ok := e.(*ast.IdentExpr)
	return ok && r.kind(name) == local && !slices.ContainsFunc(later, func(target ast.Expr) bool {
		other, ok := target.(*ast.IdentExpr)
		return ok && other.Value == name.Value
	})
}

// target repairs one left-hand side of an assignment on the given line.
func (r *repairer) target(line int, target ast.Expr) {
	target.SetLine(line)
	switch e := target.(type) {
	case *ast.IdentExpr:
		if r.kind(e) == global {
			e.Value = "(read-only)"
		}
	case *ast.AttrGetExpr:
		r.index(e)
		// gopher-lua would mistake the index of a constant for a register.
		switch e.Object.(type) {
		case ast.ConstExpr, *ast.ArithmeticOpExpr, *ast.UnaryMinusOpExpr:
			e.Object = r.runtimeCall(line, r.rt.Identity, e.Object)
		}
	}
}

func identifier(line int, name string) ast.Expr { return at(line, &ast.IdentExpr{Value: name}) }

func declaration(line int, names []string, values ...ast.Expr) ast.Stmt {
	return at(line, &ast.LocalAssignStmt{Names: names, Exprs: values})
}
