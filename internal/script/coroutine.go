package script

import (
	"slices"

	"clusternode/internal/script/luacompile"
	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// coroutine is the state of a thread made by coroutine.create or coroutine.wrap.
type coroutine struct {
	body     *lua.LFunction
	transfer []lua.LValue // values passed between resume and yield
	dead     bool
}

// coroutineGlue confines gopher-lua to the one case that it handles correctly:
// a yield that is not a tail call and passes no values in either direction.
const coroutineGlue = `
local start, finish, suspend, receive = ...
local function main() finish(start()(receive())) end
local function yield(...) suspend(...) return receive() end
return main, yield`

// coroutineLibrary is the coroutine table of one vm.
type coroutineLibrary struct {
	*vm
	main *lua.LFunction // the outermost function of every coroutine
}

func (v *vm) openCoroutines() *lua.LTable {
	proto, err := luacompile.Compile(coroutineGlue, builtinChunk, operators, func() {})
	if err != nil {
		panic(err)
	}
	L := v.root
	L.Push(L.NewFunctionFromProto(proto))
	for _, f := range []lua.LGFunction{startCoroutine, finishCoroutine, suspendCoroutine, receiveValues} {
		L.Push(L.NewFunction(f))
	}
	L.Call(4, 2)
	defer L.Pop(2)
	c := coroutineLibrary{v, L.ToFunction(-2)}
	return v.setFunctions(v.tableWith("yield", L.Get(-1)), map[string]lua.LGFunction{
		"create": c.create, "resume": c.resume, "running": c.running, "status": c.status, "wrap": c.wrap,
	})
}

func startCoroutine(L *lua.LState) int {
	L.Panic = onError // the first Resume replaced it
	return push(L, threadOf(L).coroutine.body)
}

func finishCoroutine(L *lua.LState) int {
	co := threadOf(L).coroutine
	co.transfer, co.dead = slices.Clone(arguments(L)), true
	return 0
}

func suspendCoroutine(L *lua.LState) int {
	co := threadOf(L).coroutine
	possible := co != nil
	for f := currentFrame(L).Parent; possible && f != nil; f = f.Parent {
		possible = !f.Fn.IsG && f.instruction().Op() == lua.OP_CALL
	}
	if !possible {
		raise(L, "attempt to yield across metamethod/C-call boundary")
	}
	co.transfer = slices.Clone(arguments(L))
	return L.Yield()
}

func receiveValues(L *lua.LState) int { return threadOf(L).coroutine.deliver(L) }

// deliver pushes the transferred values on L and returns their number.
func (co *coroutine) deliver(L *lua.LState) int {
	values := co.transfer
	co.transfer = nil
	for _, value := range values {
		L.Push(value)
	}
	return len(values)
}

func (c coroutineLibrary) create(L *lua.LState) int {
	body, ok := L.Get(1).(*lua.LFunction)
	if !ok || body.IsG || luacompile.ChunkName(body.Proto) == builtinChunk {
		lualib.ArgError(L, 1, "Lua function expected")
	}
	t := c.newThread()
	t.coroutine = &coroutine{body: body}
	return push(L, t.LState)
}

func checkCoroutine(L *lua.LState) *thread {
	state, ok := L.Get(1).(*lua.LState)
	if !ok {
		lualib.ArgError(L, 1, "coroutine expected")
	}
	return threadOf(state)
}

// innermost returns the running coroutine, or nil.
func (c coroutineLibrary) innermost() *thread {
	t := c.current
	for t != nil && t.coroutine == nil {
		t = t.caller
	}
	return t
}

func (c coroutineLibrary) running(L *lua.LState) int {
	if t := c.innermost(); t != nil {
		return push(L, t.LState)
	}
	return push(L, lua.LNil)
}

func (c coroutineLibrary) statusOf(t *thread) lua.LString {
	switch {
	case t.coroutine.dead:
		return "dead"
	case t.caller == nil:
		return "suspended"
	case t == c.innermost():
		return "running"
	}
	return "normal"
}

func (c coroutineLibrary) status(L *lua.LState) int { return push(L, c.statusOf(checkCoroutine(L))) }

// switchTo runs t until it yields or ends. It returns the error value, or nil.
func (c coroutineLibrary) switchTo(L *lua.LState, t *thread, values []lua.LValue) lua.LValue {
	if status := c.statusOf(t); status != "suspended" {
		return "cannot resume " + status + " coroutine"
	}
	t.coroutine.transfer = slices.Clone(values)
	failure := t.protect(func() {
		// Resume turns every panic into an error. Restore it for protect.
		_, err, _ := L.Resume(t.LState, c.main)
		if e, ok := err.(*lua.ApiError); ok && e.Object == lua.LString(callStackOverflow) {
			panic(callStackOverflow)
		} else if err != nil {
			panic(err)
		}
	})
	if failure != nil {
		t.coroutine.dead = true
	}
	c.stopOn(c.abort)
	return failure
}

func (c coroutineLibrary) resume(L *lua.LState) int {
	t := checkCoroutine(L)
	if failure := c.switchTo(L, t, arguments(L)[1:]); failure != nil {
		return pushFailure(L, failure)
	}
	L.Push(lua.LTrue)
	return 1 + t.coroutine.deliver(L)
}

func (c coroutineLibrary) wrap(L *lua.LState) int {
	c.create(L)
	return push(L, L.NewClosure(c.resumeWrapped, L.Get(-1)))
}

func (c coroutineLibrary) resumeWrapped(L *lua.LState) int {
	t := threadOf(L.ToThread(lua.UpvalueIndex(1)))
	if failure := c.switchTo(L, t, arguments(L)); failure != nil {
		raiseAt(L, failure, 1)
	}
	return t.coroutine.deliver(L)
}
