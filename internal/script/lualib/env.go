package lualib

import (
	"slices"
	"time"

	"clusternode/internal/script/lua"
)

// maxStack is Lua's limit on the arguments plus results of a library function.
const maxStack = 8000

// Env is the state that the library keeps for one runtime. The zero value is ready for use.
type Env struct {
	patterns map[string]*pattern
	random   generator
}

// Host is the host of a runtime that uses this library.
type Host interface {
	lua.Host
	Stdlib() *Env
}

func envOf(L *lua.State) *Env { return L.Host().(Host).Stdlib() }

// Reset must be called after each script. It returns a runtime on which
// math.randomseed was called to the random sequence that all runtimes share.
func (e *Env) Reset() { e.random.release() }

// Isolate separates the next script from the shared random sequence, until Reset.
func (e *Env) Isolate() { e.random.isolated = true }

var (
	stringLibrary = newStringLibrary()
	// StringMeta is the metatable of strings.
	StringMeta = lua.Record(lua.Field{Name: "__index", Value: stringLibrary.Value()}).Freeze(nil)

	globals = slices.Concat(baseFunctions(), controlFunctions(), []lua.Field{
		{Name: "string", Value: stringLibrary.Value()},
		Library("table", tableFunctions()),
		Library("math", mathFields()),
		Library("os", []lua.Field{Function("clock", osClock)}),
		Library("coroutine", coroutineFunctions()),
		{Name: "_VERSION", Value: lua.String("Lua 5.1")},
	})
)

// Globals returns the global variables of the library, except _G.
func Globals() []lua.Field { return slices.Clone(globals) }

// Function returns the entry of a library table for a function.
func Function(name string, call lua.GoFunction) lua.Field {
	return lua.Field{Name: name, Value: lua.Builtin(call)}
}

// Library returns the global variable for a read-only table.
func Library(name string, fields []lua.Field) lua.Field {
	return lua.Field{Name: name, Value: lua.Record(fields...).Freeze(nil).Value()}
}

// withAlias adds a second name for a field.
func withAlias(fields []lua.Field, alias, name string) []lua.Field {
	i := slices.IndexFunc(fields, func(f lua.Field) bool { return f.Name == name })
	return append(fields, lua.Field{Name: alias, Value: fields[i].Value})
}

var processStart = time.Now()

// osClock returns elapsed time. Scripts use it to time themselves, and the CPU
// time of the process would include the work of other threads.
func osClock(L *lua.State) int {
	return L.Return(lua.Number(float64(time.Since(processStart).Microseconds()) / 1e6))
}
