package luacompile

import (
	"errors"
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/ast"
)

// Limits of Lua 5.1.
const (
	maxSyntaxLevels = 200
	maxLocals       = 200
	maxUpvalues     = 60
)

// Limits that bound the time, memory and stack that lua.Compile needs.
const (
	maxTokens    = 2_000_000
	maxFunctions = 10_000
	// maxNames counts the distinct global and method names of a chunk.
	maxNames = 2_000
	// maxTreeDepth also counts chains, such as those of elseif or "+".
	maxTreeDepth = 2_000
	// maxFoldSteps bounds constant folding, which revisits an arithmetic operator
	// for each one above it.
	maxFoldSteps = 20_000_000
	// maxLoopTokens keeps backward jumps in range, which lua.Compile does not check.
	maxLoopTokens = 30_000
)

const (
	tooDeep    = "chunk has too many syntax levels"
	tooComplex = "function or expression too complex"
)

// Runtime describes what compiled code expects from the state that runs it.
// The functions become constants of the code, so all states share them.
//
// The code cannot change a global: every such assignment goes to a name that
// does not exist, and so reaches __newindex of the environment.
type Runtime struct {
	// Libraries are read-only global tables. The code reads "library.field" as
	// one global of that name.
	Libraries []string

	Concat, Length, Modulo, Power *lua.LFunction
	// ForNumber(value, role) converts an operand of a numeric for loop.
	ForNumber *lua.LFunction
	// Identity returns its arguments.
	Identity *lua.LFunction
	// Append(table, n, ...) stores the values from index n+1 on and returns table.
	Append *lua.LFunction
}

// compileError is the panic value that ends a compilation.
type compileError struct {
	line    int
	message string
}

func fail(line int, format string, args ...any) {
	panic(compileError{line, fmt.Sprintf(format, args...)})
}

// Compile compiles source. The chunk name follows Lua's convention, as in
// "@user_script". poll is called often and may panic to interrupt the work.
func Compile(source, chunkName string, rt *Runtime, poll func()) (proto *lua.FunctionProto, err error) {
	chunkName, _, _ = strings.Cut(chunkName, "\x00")
	defer func() {
		switch e := recover().(type) {
		case nil:
		case compileError:
			err = fmt.Errorf("%s:%d: %s", shortName(chunkName, 80), e.line, e.message)
		default:
			panic(e)
		}
	}()
	chunk := &ast.FunctionExpr{ParList: &ast.ParList{}, Stmts: parse(source, poll)}
	r := repairer{rt: rt, names: map[string]bool{}}
	r.function(chunk)
	proto, err = lua.Compile(chunk.Stmts, shortName(chunkName, 60))
	if e, ok := errors.AsType[*lua.CompileError](err); ok {
		fail(max(e.Line, 1), tooComplex)
	}
	if err != nil {
		return nil, err
	}
	proto.IsVarArg = lua.VarArgIsVarArg // a chunk has no "arg" table
	link(proto, r.sites, chunkName)
	return proto, nil
}

// shortName abbreviates a chunk name as Lua does for a buffer of the given size.
func shortName(name string, size int) string {
	if literal, ok := strings.CutPrefix(name, "="); ok {
		return literal[:min(len(literal), size-1)]
	}
	if file, ok := strings.CutPrefix(name, "@"); ok {
		if excess := len(file) - (size - 8); excess > 0 {
			return "..." + file[excess:]
		}
		return file
	}
	shown := name[:min(len(name), size-17)]
	if i := strings.IndexAny(shown, "\r\n"); i >= 0 {
		shown = shown[:i]
	}
	if len(shown) < len(name) {
		shown += "..."
	}
	return `[string "` + shown + `"]`
}
