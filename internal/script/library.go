package script

import (
	"bytes"
	"strings"
	"time"

	"clusternode/internal/script/luacompile"
	"clusternode/internal/script/lualib"
	"clusternode/resp"

	lua "github.com/yuin/gopher-lua"
)

// Library is a loaded function library. Callers must not change its fields.
type Library struct {
	Name      string
	Code      []byte     // including the shebang
	Functions []*Program // in the order of registration

	vm *vm
}

// VMBytes estimates the memory of the library's Lua state when it was last
// measured. It may be called while a function runs.
func (l *Library) VMBytes() int64 { return max(idleVMSize, l.vm.memory.measured.Load()) }

// functionCode is the executable of a function.
type functionCode struct {
	vm       *vm
	callback *lua.LFunction
}

func (c functionCode) run(name string, h Host, keys, args [][]byte, w *resp.Writer) {
	v := c.vm
	keyTable := v.fill(v.root.CreateTable(len(keys), 0), keys)
	argTable := v.fill(v.root.CreateTable(len(args), 0), args)
	v.execute(name, h, w, c.callback, keyTable, argTable)
}

// LoadLibrary compiles a copy of code and runs it to collect its functions. The
// run fails after timeout, unless that is 0. log receives the output of
// redis.log and may be nil. An error is a complete error reply.
func LoadLibrary(code []byte, timeout time.Duration, log func(level int, message string)) (*Library, error) {
	name, source, err := parseLibraryHeader(string(code))
	if err != nil {
		return nil, err
	}
	proto, err := luacompile.Compile(source, "@user_function", operators, func() {})
	if err != nil {
		return nil, replyError("ERR Error compiling function: " + err.Error())
	}
	v := newVM()
	library := &Library{Name: name, Code: bytes.Clone(code), vm: v}
	r := &registrar{vm: v, library: library, names: map[string]bool{}}
	api := v.setFunctions(v.commonAPI(), map[string]lua.LGFunction{"register_function": r.register})
	v.makeStrict(api)
	v.setAPI(v.env, api)

	v.host = loadHost{time.Now(), timeout, log}
	t := v.takeThread()
	if failure := t.protect(func() {
		t.Push(t.NewFunctionFromProto(proto))
		t.Call(0, 0)
		v.enforceMemoryLimit(0)
	}); failure != nil {
		return nil, replyError("ERR Error registering functions: " + errorText(failure))
	}
	if len(library.Functions) == 0 {
		return nil, replyError("ERR No functions registered")
	}
	r.library = nil
	v.returnThread(t)
	v.finish()
	v.openSandbox(v.functionAPI(), nil)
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

// registrar implements redis.register_function.
type registrar struct {
	*vm
	library *Library        // nil once it is loaded
	names   map[string]bool // case-sensitive as in Redis, although FCALL is not
}

func (r *registrar) require(ok bool, message string) {
	if !ok {
		r.raiseReply("ERR " + message)
	}
}

func (r *registrar) register(L *lua.LState) int {
	r.require(r.library != nil, "redis.register_function can only be called on FUNCTION LOAD command")
	r.require(L.GetTop() == 1 || L.GetTop() == 2, "wrong number of arguments to redis.register_function")
	p := &Program{Flags: Declared, Library: r.library}
	var callback *lua.LFunction
	if L.GetTop() == 1 {
		t, ok := L.Get(1).(*lua.LTable)
		r.require(ok, "calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments).")
		callback = r.namedArguments(lualib.Contents(t), p)
	} else {
		var ok bool
		p.Name, ok = lualib.ToString(L.Get(1))
		r.require(ok, "first argument to redis.register_function must be a string")
		callback, ok = L.Get(2).(*lua.LFunction)
		r.require(ok, "second argument to redis.register_function must be a function")
	}
	if !validName(p.Name) {
		r.raiseOn(errInvalidName)
	}
	r.require(!r.names[p.Name], "Function already exists in the library")
	r.names[p.Name] = true
	p.code = functionCode{r.vm, callback}
	r.callbacks = append(r.callbacks, callback)
	r.library.Functions = append(r.library.Functions, p)
	return 0
}

// namedArguments reads the table form of the arguments into p and returns the callback.
func (r *registrar) namedArguments(t *lua.LTable, p *Program) (callback *lua.LFunction) {
	named := false
	for key, value := t.Next(lua.LNil); key != lua.LNil; key, value = t.Next(key) {
		name, ok := lualib.ToString(key)
		r.require(ok, "named argument key given to redis.register_function is not a string")
		switch strings.ToLower(name) {
		case "function_name":
			p.Name, named = lualib.ToString(value)
			r.require(named, "function_name argument given to redis.register_function must be a string")
		case "description":
			description, ok := lualib.ToString(value)
			r.require(ok, "description argument given to redis.register_function must be a string")
			p.Description = &description
		case "callback":
			callback, ok = value.(*lua.LFunction)
			r.require(ok, "callback argument given to redis.register_function must be a function")
		case "flags":
			flags, ok := value.(*lua.LTable)
			r.require(ok, "flags argument to redis.register_function must be a table representing function flags")
			for i := 1; lualib.GetInt(flags, i) != lua.LNil; i++ {
				flag, _ := lualib.ToString(lualib.GetInt(flags, i))
				r.require(p.Flags.add(strings.ToLower(flag)), "unknown flag given")
			}
		default:
			r.raiseReply("ERR unknown argument given to redis.register_function")
		}
	}
	r.require(named, "redis.register_function must get a function name argument")
	r.require(callback != nil, "redis.register_function must get a callback argument")
	return callback
}
