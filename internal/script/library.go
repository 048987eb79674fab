package script

import (
	"bytes"
	"strings"
	"sync"
	"time"

	"clusternode/resp"

	"clusternode/internal/script/lua"
	"clusternode/internal/script/luacodec"
	"clusternode/internal/script/luacompile"
	"clusternode/internal/script/luaflow"
)

// Library is a loaded function library. Callers must not change its fields.
type Library struct {
	Name      string
	Code      []byte     // including the shebang
	Functions []*Program // in the order of registration

	memory lua.Memory // its roots are the functions
	json   luacodec.JSONSettings
	tenant *tenantLibrary // nil unless the library is a tenant's

	calls func() ([]luaflow.Call, bool) // nil for a tenant's, whose functions cannot leave their slot
}

// VMBytes estimates the memory of the library's code and data when it was last
// measured. It may be called while a function runs.
func (l *Library) VMBytes() int64 { return l.memory.Measured() }

// takeVM returns a vm that runs code of the library.
func (l *Library) takeVM(h Host, globals *lua.Table) *vm {
	v := takeVM(h)
	v.rt.Globals, v.rt.Memory, v.rt.TextBlocks, v.codecs.JSON = globals, &l.memory, 0, &l.json
	if l.tenant != nil {
		v.tenant = true
		v.stdlib.Isolate()
	}
	return v
}

// functionCode is the executable of a function.
type functionCode struct {
	library *Library
	root    int // the index of the callback in the roots of the library's memory
}

func (c functionCode) calls() ([]luaflow.Call, bool) {
	if c.library.calls == nil {
		return nil, false
	}
	return c.library.calls()
}

func (c functionCode) run(name string, h Host, keys, args [][]byte, w *resp.Writer) {
	if c.library.tenant != nil {
		c.runForTenant(name, h, keys, args, w)
		return
	}
	v := c.library.takeVM(h, functionGlobals)
	c.call(v, name, keys, args, w)
	v.release()
}

func (c functionCode) call(v *vm, name string, keys, args [][]byte, w *resp.Writer) {
	v.execute(name, w, func(L *lua.State) {
		L.Push(c.library.memory.Roots[c.root])
		for _, values := range [...][][]byte{keys, args} {
			t := L.NewList(len(values))
			L.Push(t.Value())
			fill(L, t, values)
		}
	})
}

// LoadLibrary compiles a copy of code and runs it to collect its functions. The
// run fails after timeout, unless that is 0. log receives the output of
// redis.log and may be nil. An error is a complete error reply.
func LoadLibrary(code []byte, timeout time.Duration, log func(level int, message string)) (*Library, error) {
	return loadLibrary(code, loadHost{time.Now(), timeout, log}, nil)
}

func loadLibrary(code []byte, h Host, t *tenantLibrary) (*Library, error) {
	limit, globals := memoryLimit, loadGlobals
	if t != nil {
		limit, globals = tenantRetainedLimit, tenantLoadGlobals
	}
	name, source, err := parseLibraryHeader(string(code))
	if err != nil {
		return nil, err
	}
	main, err := luacompile.Compile(source, luacompile.Options{ChunkName: "@user_function", MaxSize: limit})
	if err != nil {
		return nil, replyError("ERR Error compiling function: " + err.Error())
	}
	library := &Library{Name: name, Code: bytes.Clone(code), json: luacodec.DefaultJSONSettings, tenant: t}
	library.memory.Limit = limit
	if t == nil {
		library.calls = sync.OnceValues(func() ([]luaflow.Call, bool) { return luaflow.Calls(main) })
	}
	v := library.takeVM(h, globals)
	v.registrar = &registrar{library: library, names: map[string]bool{}}
	failure := v.rt.Run(func(L *lua.State) {
		L.Push(L.Load(main))
		L.Call(0, 0)
		L.EnforceLimit(0)
	})
	defer v.release()
	if failure != nil {
		return nil, replyError("ERR Error registering functions: " + v.errorText(failure))
	}
	if len(library.Functions) == 0 {
		return nil, replyError("ERR No functions registered")
	}
	return library, nil
}

// errInvalidName is also what Redis says about the name of a function.
const errInvalidName = replyError("ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long")

func validName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(c rune) bool {
		return c != '_' && (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z')
	})
}

// parseLibraryHeader reads the "#!lua name=..." line.
func parseLibraryHeader(code string) (name, source string, err error) {
	if !strings.HasPrefix(code, "#!") {
		return "", "", replyError("ERR Missing library metadata")
	}
	words, source, _ := splitShebang(code)
	if len(words) == 0 {
		return "", "", replyError("ERR Invalid library metadata")
	}
	for i, word := range words[1:] {
		key, value, ok := strings.Cut(word, "=")
		if !ok || !strings.EqualFold(key, "name") {
			return "", "", replyError("ERR Invalid metadata value given: " + word)
		}
		if i > 0 {
			return "", "", replyError("ERR Invalid metadata value, name argument was given multiple times")
		}
		name = value
	}
	switch engine := strings.TrimPrefix(words[0], "#!"); {
	case len(words) == 1:
		return "", "", replyError("ERR Library name was not given")
	case !validName(name):
		return "", "", errInvalidName
	case !strings.EqualFold(engine, "lua"):
		return "", "", replyError("ERR Engine '" + engine + "' not found")
	}
	return name, source, nil
}

// loadHost is the Host of a library that is being loaded.
type loadHost struct {
	start   time.Time
	timeout time.Duration
	log     func(level int, message string)
}

const errLoading = replyError("ERR Commands are not available while a library is loading")

func (loadHost) Call([][]byte, int) ([]byte, error)  { return nil, errLoading }
func (loadHost) SetRepl(int) error                   { return errLoading }
func (loadHost) CheckCommand([][]byte) (bool, error) { return false, errLoading }

func (h loadHost) Poll() error {
	if h.timeout > 0 && time.Since(h.start) > h.timeout {
		return replyError("ERR FUNCTION LOAD timeout")
	}
	return nil
}

func (h loadHost) Log(level int, message string) {
	if h.log != nil {
		h.log(level, message)
	}
}
