package luacompile

import (
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/ast"
)

// maxInlineLiterals is how many literals of a function lua.Compile sees. It
// needs quadratic time for them, so link inserts the others.
const maxInlineLiterals = 1000

func (r *repairer) expressions(list []ast.Expr) {
	for i, e := range list {
		list[i] = r.expression(e)
	}
}

func (r *repairer) expression(e ast.Expr) ast.Expr {
	line := e.Line()
	r.descend(line)
	defer func() { r.depth-- }()
	switch e := e.(type) {
	case *ast.NumberExpr, *ast.StringExpr:
		return r.literal(e)
	case *ast.IdentExpr:
		if r.kind(e) == global {
			r.countName(line, e.Value)
		}
	case *ast.AttrGetExpr:
		if name := r.libraryField(e); name != "" {
			return r.expression(identifier(line, name))
		}
		r.index(e)
	case *ast.FuncCallExpr:
		r.call(e)
	case *ast.FunctionExpr:
		r.function(e)
	case *ast.TableExpr:
		return r.table(e)
	case *ast.LogicalOpExpr:
		e.Lhs, e.Rhs = r.condition(e.Lhs), r.expression(e.Rhs)
	case *ast.RelationalOpExpr:
		e.Lhs, e.Rhs = r.expression(e.Lhs), r.expression(e.Rhs)
	case *ast.StringConcatOpExpr:
		operands := []ast.Expr{e.Lhs, e.Rhs}
		for next, ok := e.Rhs.(*ast.StringConcatOpExpr); ok; next, ok = next.Rhs.(*ast.StringConcatOpExpr) {
			operands = append(operands[:len(operands)-1], next.Lhs, next.Rhs)
		}
		return r.operator(line, r.rt.Concat, operands...)
	case *ast.ArithmeticOpExpr:
		switch e.Operator {
		case "%":
			return r.operator(line, r.rt.Modulo, e.Lhs, e.Rhs)
		case "^":
			return r.operator(line, r.rt.Power, e.Lhs, e.Rhs)
		}
		if r.foldSteps += r.depth; r.foldSteps > maxFoldSteps {
			fail(line, tooComplex)
		}
		r.annotate(e, r.describe(e.Lhs), r.describe(e.Rhs))
		e.Lhs, e.Rhs = r.expression(e.Lhs), r.expression(e.Rhs)
	case *ast.UnaryMinusOpExpr:
		r.annotate(e, r.describe(e.Expr))
		e.Expr = r.expression(e.Expr)
	case *ast.UnaryNotOpExpr:
		e.Expr = r.condition(e.Expr)
	case *ast.UnaryLenOpExpr:
		return r.operator(line, r.rt.Length, e.Expr)
	}
	return e
}

// condition repairs an expression whose truth is tested. It hides a literal,
// which gopher-lua would compile to a bare jump or to nothing (see padLoop).
func (r *repairer) condition(e ast.Expr) ast.Expr {
	if _, ok := e.(ast.ConstExpr); ok {
		return r.constant(e.Line(), literalValue(e))
	}
	return r.expression(e)
}

func literalValue(e ast.Expr) lua.LValue {
	switch e := e.(type) {
	case *ast.StringExpr:
		return lua.LString(e.Value)
	case *ast.NumberExpr:
		f, _ := lualib.ParseNumber(e.Value) // checked by the lexer
		return lua.LNumber(f)
	case *ast.TrueExpr:
		return lua.LTrue
	case *ast.FalseExpr:
		return lua.LFalse
	}
	return lua.LNil
}

func (r *repairer) literal(e ast.Expr) ast.Expr {
	value := literalValue(e)
	if r.scope.literals++; r.scope.literals > maxInlineLiterals {
		return r.constant(e.Line(), value)
	}
	if f, ok := value.(lua.LNumber); ok {
		// gopher-lua reads numbers with Go's syntax, in which 010 is octal.
		return at(e.Line(), &ast.NumberExpr{Value: strconv.FormatFloat(float64(f), 'g', -1, 64)})
	}
	return e
}

func (r *repairer) kind(e *ast.IdentExpr) variableKind {
	_, kind := r.scope.resolve(e.Line(), e.Value)
	return kind
}

func (r *repairer) countName(line int, name string) {
	if r.names[name] = true; len(r.names) > maxNames {
		fail(line, "chunk has more than %d global and method names", maxNames)
	}
}

// libraryField returns "library.field" if e reads a field of a library.
func (r *repairer) libraryField(e *ast.AttrGetExpr) string {
	library, isName := e.Object.(*ast.IdentExpr)
	field, isString := e.Key.(*ast.StringExpr)
	if isName && isString && slices.Contains(r.rt.Libraries, library.Value) && r.kind(library) == global {
		return library.Value + "." + field.Value
	}
	return ""
}

func (r *repairer) index(e *ast.AttrGetExpr) {
	r.annotate(e, r.describe(e.Object))
	e.Object, e.Key = r.expression(e.Object), r.expression(e.Key)
}

func (r *repairer) call(e *ast.FuncCallExpr) {
	if e.Func != nil {
		r.annotate(e, r.describe(e.Func))
		e.Func = r.expression(e.Func)
	} else {
		r.countName(e.Line(), e.Method)
		r.annotate(e, "method '"+e.Method+"'", r.describe(e.Receiver))
		e.Receiver = r.expression(e.Receiver)
	}
	r.expressions(e.Args)
}

// table repairs a constructor. gopher-lua stores list items in batches, and
// misplaces them when a field or a call follows a full batch. In a constructor
// that has a full batch, the items therefore get explicit keys.
func (r *repairer) table(e *ast.TableExpr) ast.Expr {
	line, items := e.Line(), 0
	for _, field := range e.Fields {
		if field.Key == nil {
			items++
		} else {
			field.Key = r.expression(field.Key)
			setSingleValue(field.Value, true)
		}
		field.Value = r.expression(field.Value)
	}
	if items < lua.FieldsPerFlush {
		return e
	}
	index := lua.LNumber(0)
	for i, field := range e.Fields {
		if i == len(e.Fields)-1 && isMultiValue(field.Value) {
			e.Fields = e.Fields[:i]
			return r.runtimeCall(line, r.rt.Append, e, r.constant(line, index), field.Value)
		}
		if field.Key == nil {
			index++
			field.Key = r.constant(line, index)
		}
	}
	return e
}

// operator replaces an operator with a call of the function that implements it.
func (r *repairer) operator(line int, f *lua.LFunction, operands ...ast.Expr) ast.Expr {
	names := make([]string, len(operands))
	for i, e := range operands {
		names[i] = r.describe(e)
		setSingleValue(e, true)
	}
	r.expressions(operands)
	call := r.runtimeCall(line, f, operands...)
	r.annotate(call, names...)
	return call
}

// runtimeCall builds a call with one result from arguments that are already repaired.
func (r *repairer) runtimeCall(line int, f *lua.LFunction, args ...ast.Expr) ast.Expr {
	return at(line, &ast.FuncCallExpr{Func: r.constant(line, f), Args: args, AdjustRet: true})
}

// describe names an unrepaired expression for error messages, or returns "".
func (r *repairer) describe(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.IdentExpr:
		return string(r.kind(e)) + " '" + e.Value + "'"
	case *ast.AttrGetExpr:
		name := "?"
		if key, ok := e.Key.(*ast.StringExpr); ok {
			name, _, _ = strings.Cut(key.Value, operandSeparator)
		}
		return "field '" + name + "'"
	}
	return ""
}
