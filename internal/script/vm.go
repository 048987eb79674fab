package script

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"clusternode/internal/script/lua"
	"clusternode/internal/script/luacodec"
	"clusternode/internal/script/lualib"
	"clusternode/resp"
)

const (
	// maxIdleBuffer is the largest buffer that a vm keeps between calls.
	maxIdleBuffer = 64 << 10
	// idleVMSize estimates the bytes of a vm in the pool.
	idleVMSize = 42 << 10
)

// vm runs one program at a time.
type vm struct {
	rt     lua.Runtime
	stdlib lualib.Env
	codecs luacodec.Env
	eval   evalState

	// The current call.
	host      Host
	tenant    bool
	proto     int        // RESP version for redis.call
	copying   bool       // the keys and arguments, which the host may change once it is called
	registrar *registrar // while a library is being loaded

	// Reused buffers.
	command [][]byte
	scratch []byte
}

var vmPool = sync.Pool{New: func() any { return newVM() }}

// vmCount counts the vms that have not been garbage collected.
var vmCount atomic.Int64

func newVM() *vm {
	reserveBallast()
	v := &vm{}
	v.rt.Host = v
	v.rt.SetStringMeta(lualib.StringMeta)
	v.eval.init()
	vmCount.Add(1)
	runtime.AddCleanup(v, func(n *atomic.Int64) { n.Add(-1) }, &vmCount)
	return v
}

func takeVM(h Host) *vm {
	v := vmPool.Get().(*vm)
	v.host, v.proto, v.copying, v.tenant = h, 2, false, false
	return v
}

// release forgets the current call and returns v to the pool.
func (v *vm) release() {
	v.host, v.registrar, v.rt.Memory, v.codecs.JSON = nil, nil, nil, nil
	v.rt.Reserver = nil
	v.stdlib.Reset()
	if cap(v.scratch) > maxIdleBuffer || cap(v.command) > maxIdleBuffer/24 {
		v.scratch, v.command = nil, nil
	}
	vmPool.Put(v)
}

// vmOf returns the vm that runs a thread.
func vmOf(L *lua.State) *vm { return L.Host().(*vm) }

// Poll implements lua.Host.
func (v *vm) Poll() error {
	if v.copying {
		return nil
	}
	return v.host.Poll()
}

// Stdlib implements lualib.Host.
func (v *vm) Stdlib() *lualib.Env { return &v.stdlib }

// Codecs implements luacodec.Host.
func (v *vm) Codecs() *luacodec.Env { return &v.codecs }

// execute calls the function that prepare pushes with its arguments, and appends the result or the error to w.
func (v *vm) execute(name string, w *resp.Writer, prepare func(L *lua.State)) {
	start := -1
	if v.tenant {
		v.rt.Reserver, _ = v.host.(lua.Reserver)
	}
	failure := v.rt.Run(func(L *lua.State) {
		v.copying = true
		prepare(L)
		v.copying = false
		L.Call(L.Top()-1, 1)
		start = len(w.Buf)
		r := replyWriter{L: L, w: w, proto: v.proto, start: start, limit: v.maxReply(), dropped: w.Dropped}
		r.value(L.Get(1), 0)
	})
	if failure == nil {
		return
	}
	text := v.errorText(failure)
	if observer, ok := v.host.(AbortObserver); ok && failure.Abort != nil {
		text = observer.Aborted(text)
	}
	text += " script: " + name
	if failure.Source != "" {
		text += fmt.Sprintf(", on %s:%d.", failure.Source, failure.Line)
	}
	if start >= 0 {
		w.Buf = w.Buf[:start]
	}
	w.Error(text)
}

// fill stores copies of values in the empty table t.
func fill(L *lua.State, t *lua.Table, values [][]byte) {
	t.Expect(L, len(values))
	for i, value := range values {
		t.SetInt(L, i+1, L.NewString(value))
	}
}

// tableWith returns the table {[key] = value}.
func tableWith(L *lua.State, key, value lua.Value) *lua.Table {
	t := L.NewTable(0, 1)
	t.Set(L, key, value)
	return t
}
