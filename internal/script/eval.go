package script

import (
	"runtime"
	"sync"
	"sync/atomic"

	"clusternode/internal/script/luacompile"
	"clusternode/resp"

	lua "github.com/yuin/gopher-lua"
)

// evalCode is the executable of an EVAL script.
type evalCode struct{ proto *lua.FunctionProto }

func compileScript(source string) (code executable, size int, err error) {
	proto, err := luacompile.Compile(source, "@user_script", operators, func() {})
	if err != nil {
		return nil, 0, err
	}
	return evalCode{proto}, luacompile.Size(proto), nil
}

// evalVM is a vm for scripts. No value of a script outlives its call, so the
// objects that every call needs are reused.
type evalVM struct {
	*vm
	chunk      lua.LFunction
	keys, args reusableTable
}

var evalPool = sync.Pool{New: func() any { return newEvalVM() }}

// evalVMs counts those that have not been garbage collected.
var evalVMs atomic.Int64

func newEvalVM() *evalVM {
	v := &evalVM{vm: newVM()}
	v.chunk.Env = v.env
	v.headers = make([]string, 0, smallStringsPerCall)
	v.keys.init(v.root)
	v.args.init(v.root)
	v.openSandbox(v.evalAPI(), map[string]*lua.LTable{"KEYS": &v.keys.table, "ARGV": &v.args.table})
	v.tables.limit = pooledTables // only now, because the tables of the sandbox persist
	evalVMs.Add(1)
	runtime.AddCleanup(v, func(n *atomic.Int64) { n.Add(-1) }, &evalVMs)
	return v
}

func (c evalCode) run(name string, h Host, keys, args [][]byte, w *resp.Writer) {
	v := evalPool.Get().(*evalVM)
	v.memory.release()
	v.chunk.Proto = c.proto
	v.fill(&v.keys.table, keys)
	v.fill(&v.args.table, args)
	v.execute(name, h, w, &v.chunk)
	v.keys.reset()
	v.args.reset()
	v.codecs.Reset()
	v.recycle()
	v.tables.recycle()
	evalPool.Put(v)
}

// reusableTable is a table that can be emptied without allocating.
type reusableTable struct{ table, empty lua.LTable }

func (t *reusableTable) init(L *lua.LState) {
	t.empty = *L.CreateTable(16, 0)
	t.table = t.empty
}

func (t *reusableTable) reset() {
	array := tableFields(&t.empty).array
	array = array[:cap(array)]
	for i := 0; i < len(array) && array[i] != nil; i++ {
		array[i] = nil
	}
	t.table = t.empty
}
