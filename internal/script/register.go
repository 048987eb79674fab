package script

import (
	"strings"

	"clusternode/internal/script/lua"
)

// registrar collects the functions of a library that is being loaded.
type registrar struct {
	library *Library
	names   map[string]bool // case-sensitive as in Redis, although FCALL is not
}

func demand(L *lua.State, ok bool, message string) {
	if !ok {
		raiseReply(L, "ERR "+message)
	}
}

// registerFunction implements redis.register_function.
func registerFunction(L *lua.State) int {
	r := vmOf(L).registrar
	demand(L, r != nil, "redis.register_function can only be called on FUNCTION LOAD command")
	demand(L, L.Top() == 1 || L.Top() == 2, "wrong number of arguments to redis.register_function")
	p := &Program{Flags: Declared, Library: r.library}
	var callback lua.Value
	if L.Top() == 1 {
		t := L.Get(1).Table()
		demand(L, t != nil, "calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments).")
		callback = namedArguments(L, t, p)
	} else {
		var ok bool
		p.Name, ok = L.Get(1).ToString()
		demand(L, ok, "first argument to redis.register_function must be a string")
		callback = L.Get(2)
		demand(L, callback.Function() != nil, "second argument to redis.register_function must be a function")
	}
	if !validName(p.Name) {
		raiseOn(L, errInvalidName)
	}
	demand(L, !r.names[p.Name], "Function already exists in the library")
	r.names[p.Name] = true
	if t := r.library.tenant; t != nil {
		raiseOn(L, t.countFunction(p))
	}
	p.code = functionCode{r.library, len(r.library.memory.Roots)}
	r.library.memory.Roots = append(r.library.memory.Roots, callback)
	r.library.Functions = append(r.library.Functions, p)
	return 0
}

// namedArguments reads the table form of the arguments into p and returns the callback.
func namedArguments(L *lua.State, t *lua.Table, p *Program) (callback lua.Value) {
	named := false
	for key, value := range t.All(L) {
		name, ok := key.ToString()
		demand(L, ok, "named argument key given to redis.register_function is not a string")
		switch strings.ToLower(name) {
		case "function_name":
			p.Name, named = value.ToString()
			demand(L, named, "function_name argument given to redis.register_function must be a string")
		case "description":
			description, ok := value.ToString()
			demand(L, ok, "description argument given to redis.register_function must be a string")
			p.Description = &description
		case "callback":
			callback = value
			demand(L, callback.Function() != nil, "callback argument given to redis.register_function must be a function")
		case "flags":
			flags := value.Table()
			demand(L, flags != nil, "flags argument to redis.register_function must be a table representing function flags")
			for i := 1; !flags.GetInt(i).IsNil(); i++ {
				flag, _ := flags.GetInt(i).ToString()
				demand(L, p.Flags.add(strings.ToLower(flag)), "unknown flag given")
			}
		default:
			raiseReply(L, "ERR unknown argument given to redis.register_function")
		}
	}
	demand(L, named, "redis.register_function must get a function name argument")
	demand(L, !callback.IsNil(), "redis.register_function must get a callback argument")
	return callback
}
