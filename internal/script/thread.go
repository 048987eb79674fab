package script

import (
	"fmt"
	"time"

	"clusternode/internal/script/lualib"

	lua "github.com/yuin/gopher-lua"
)

// maxIdleThreads is how many threads a vm keeps for reuse.
const maxIdleThreads = 4

// thread is a Lua stack. When gopher-lua raises an error, it detaches every
// closure on the stack from its local variables, even those of callers that
// catch the error. So each protected call gets its own thread.
//
// A thread is also the context.Context of its LState.
type thread struct {
	*lua.LState
	vm        *vm
	caller    *thread // set while the thread is active
	depth     int     // number of callers
	coroutine *coroutine
}

func (v *vm) newThread() *thread {
	L := lua.NewState(lua.Options{
		SkipOpenLibs:        true,
		CallStackSize:       maxCallDepth,
		MinimizeStackMemory: true,
		RegistrySize:        256,
		RegistryGrowStep:    8192,
		RegistryMaxSize:     maxStackValues,
	})
	t := &thread{LState: L, vm: v}
	L.G, L.Env, L.Panic = v.root.G, v.env, onError
	L.SetContext(t)
	v.charge(threadSize)
	return t
}

func threadOf(L *lua.LState) *thread { return L.Context().(*thread) }

// Done is the instruction hook: gopher-lua calls it before every instruction.
func (t *thread) Done() <-chan struct{} {
	v := t.vm
	if v.countdown--; v.countdown <= 0 {
		v.endInterval()
	}
	return nil
}

func (*thread) Deadline() (time.Time, bool) { return time.Time{}, false }
func (*thread) Err() error                  { return nil }
func (*thread) Value(any) any               { return nil }

func (v *vm) takeThread() *thread {
	n := len(v.idle) - 1
	if n < 0 {
		return v.newThread()
	}
	t := v.idle[n]
	v.idle[n], v.idle = nil, v.idle[:n]
	return t
}

func (v *vm) returnThread(t *thread) {
	if len(v.idle) < maxIdleThreads && len(registers(t.LState).array) < maxStackValues/16 {
		if currentFrame(t.LState) != nil {
			unwind(t.LState)
		}
		t.SetTop(0)
		if v.interval == shortPollInterval { // registers above the top may refer to large values
			clear(registers(t.LState).array)
		}
		v.idle = append(v.idle, t)
	}
}

// protect runs f with t as the current thread. It returns the error value that f
// raised, or nil.
func (t *thread) protect(f func()) (failure lua.LValue) {
	v := t.vm
	t.caller, t.depth = v.current, 0
	if t.caller != nil {
		t.depth = t.caller.depth + 1
	}
	v.current = t
	defer func() {
		if v.inHost {
			return // a bug in the server must not pass for a script error
		}
		switch e := recover().(type) {
		case nil:
		case *lua.ApiError:
			failure = e.Object
		default:
			failure = t.recovered(fmt.Sprint(e))
		}
		v.current, t.caller = t.caller, nil
	}()
	if t.depth >= maxIdleThreads {
		v.checkNesting()
	}
	f()
	return nil
}

// tryCall calls the first value with the others. If that succeeds, it pushes
// true and the results on L. Otherwise it returns the error value.
func (v *vm) tryCall(L *lua.LState, call ...lua.LValue) (results int, failure lua.LValue) {
	t := v.takeThread()
	failure = t.protect(func() {
		for _, value := range call {
			t.Push(value)
		}
		if call[0].Type() != lua.LTFunction && metamethod(call[0], "__call").Type() != lua.LTFunction {
			raise(t.LState, typeMessage("call", "", call[0].Type().String()))
		}
		t.Call(len(call)-1, lua.MultRet)
	})
	v.stopOn(v.abort)
	if failure != nil {
		v.returnThread(t)
		return 0, failure
	}
	results = t.GetTop()
	L.Push(lua.LTrue)
	t.XMoveTo(L, results)
	v.returnThread(t)
	return results + 1, nil
}

func pushFailure(L *lua.LState, failure lua.LValue) int {
	L.Push(lua.LFalse)
	L.Push(failure)
	return 2
}

func (v *vm) pcall(L *lua.LState) int {
	lualib.CheckAny(L, 1)
	results, failure := v.tryCall(L, arguments(L)...)
	if failure == nil {
		return results
	}
	// Redis unwraps error replies here, because they were strings before 7.0.
	if t, ok := failure.(*lua.LTable); ok {
		if text := L.GetField(t, "err"); lua.LVCanConvToString(text) {
			failure = text
		}
	}
	return pushFailure(L, failure)
}

func (v *vm) xpcall(L *lua.LState) int {
	handler := lualib.CheckAny(L, 2)
	results, failure := v.tryCall(L, L.Get(1))
	if failure == nil {
		return results
	}
	// An error in the handler is passed to the handler again.
	for i := 0; i < maxNestedThreads && handler.Type() == lua.LTFunction; i++ {
		top := L.GetTop()
		if _, failure = v.tryCall(L, handler, failure); failure == nil {
			return pushFailure(L, L.Get(top+2))
		}
		v.poll()
	}
	return pushFailure(L, lua.LString("error in error handling"))
}
