package script

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/config"
	"clusternode/internal/script/lualib"
	"clusternode/resp"

	lua "github.com/yuin/gopher-lua"
)

// The index of each name is the value of the constant.
var (
	logLevels = []string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"}
	replModes = []string{"REPL_NONE", "REPL_AOF", "REPL_REPLICA", "REPL_ALL"}
)

// commonAPI returns the part of the redis table that is always available.
func (v *vm) commonAPI() *lua.LTable {
	api := v.tableWith("log", v.root.NewFunction(v.log))
	for level, name := range logLevels {
		api.RawSetString(name, lua.LNumber(level))
	}
	version := 0
	for part := range strings.SplitSeq(config.Version, ".") {
		n, _ := strconv.Atoi(part)
		version = version<<8 | n
	}
	api.RawSetString("REDIS_VERSION", lua.LString(config.Version))
	api.RawSetString("REDIS_VERSION_NUM", lua.LNumber(version))
	return api
}

// functionAPI returns the redis table of FCALL.
func (v *vm) functionAPI() *lua.LTable {
	api := v.commonAPI()
	for mask, name := range replModes {
		api.RawSetString(name, lua.LNumber(mask))
	}
	api.RawSetString("REPL_SLAVE", api.RawGetString("REPL_REPLICA"))
	return v.setFunctions(api, map[string]lua.LGFunction{
		"call":          v.redisCall,
		"pcall":         v.redisPcall,
		"setresp":       v.setResp,
		"sha1hex":       v.sha1hex,
		"error_reply":   v.errorReply,
		"status_reply":  v.statusReply,
		"set_repl":      v.setRepl,
		"acl_check_cmd": v.aclCheckCmd,
	})
}

// evalAPI returns the redis table of EVAL. Its additions behave as they do in
// Redis outside a debugging session.
func (v *vm) evalAPI() *lua.LTable {
	return v.setFunctions(v.functionAPI(), map[string]lua.LGFunction{
		"replicate_commands": func(L *lua.LState) int { return push(L, lua.LTrue) },
		"breakpoint":         func(L *lua.LState) int { return push(L, lua.LFalse) },
		"debug":              func(*lua.LState) int { return 0 },
	})
}

// errorTable returns {err = text}. A single word gets the code ERR.
func (v *vm) errorTable(text string) *lua.LTable {
	code, message, ok := strings.Cut(untilNUL(text), " ")
	if !ok {
		code, message = "ERR", code
	}
	return v.tableWith("err", lua.LString(code+" "+strings.Trim(message, "\r\n")))
}

// raiseReply raises an error reply, whose text starts with its code.
func (v *vm) raiseReply(text string) { v.current.Error(v.errorTable(text), 0) }

func (v *vm) raiseOn(err error) {
	if err != nil {
		v.raiseReply(err.Error())
	}
}

// commandArguments copies the arguments of the running built-in into reused buffers.
func (v *vm) commandArguments(L *lua.LState) ([][]byte, error) {
	values := arguments(L)
	size, ok := textSize(values)
	switch {
	case len(values) == 0:
		return nil, replyError("ERR Please specify at least one argument for this redis lib call")
	case !ok:
		return nil, replyError("ERR Lua redis lib command arguments must be strings or integers")
	case size > memoryLimit:
		return nil, replyError("ERR Lua redis lib command arguments are too large")
	}
	text, command := slices.Grow(v.scratch[:0], size+1), v.command[:0]
	for _, value := range values {
		start := len(text)
		switch value := value.(type) {
		case lua.LString:
			text = append(text, value...)
		case lua.LNumber:
			f := float64(value)
			if math.IsNaN(f) {
				text = lualib.AppendNumber(text, f)
			} else if f == 0 {
				text = append(text, '0') // without a sign
			} else {
				text = resp.AppendDouble(text, f) // every digit, unlike tostring
			}
		}
		command = append(command, text[start:len(text):len(text)])
	}
	v.scratch, v.command = text, command
	return command, nil
}

func (v *vm) callCommand(L *lua.LState) (result lua.LValue, failed bool) {
	command, err := v.commandArguments(L)
	if err != nil {
		return v.errorTable(err.Error()), true
	}
	v.inHost = true
	reply, abort := v.host.Call(command, v.proto)
	v.inHost = false
	v.stopOn(abort)
	if currentFrame(L).NRet == 0 && reply[0] != '-' {
		return lua.LNil, false // the script discards the result
	}
	r := replyReader{v, reply}
	return r.value(), reply[0] == '-'
}

func (v *vm) redisCall(L *lua.LState) int {
	result, failed := v.callCommand(L)
	if failed {
		L.Error(result, 0)
	}
	return push(L, result)
}

func (v *vm) redisPcall(L *lua.LState) int {
	result, _ := v.callCommand(L)
	return push(L, result)
}

// integerArgument returns the first argument, or 0 if it is not a number.
func integerArgument(L *lua.LState) (n int, ok bool) {
	f, ok := lualib.ToNumber(L.Get(1))
	if !ok {
		return 0, false
	}
	return int(lualib.ToInt64(f)), true
}

func (v *vm) setResp(L *lua.LState) int {
	if L.GetTop() != 1 {
		v.raiseReply("ERR redis.setresp() requires one argument.")
	}
	proto, _ := integerArgument(L)
	if proto != 2 && proto != 3 {
		v.raiseReply("ERR RESP version must be 2 or 3.")
	}
	v.proto = proto
	return 0
}

func (v *vm) setRepl(L *lua.LState) int {
	if L.GetTop() != 1 {
		v.raiseReply("ERR redis.set_repl() requires one argument.")
	}
	mask, _ := integerArgument(L)
	if mask < 0 || mask >= len(replModes) {
		v.raiseReply("ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
	}
	v.raiseOn(v.host.SetRepl(mask))
	return 0
}

func (v *vm) aclCheckCmd(L *lua.LState) int {
	command, err := v.commandArguments(L)
	v.raiseOn(err)
	allowed, err := v.host.CheckCommand(command)
	v.raiseOn(err)
	return push(L, lua.LBool(allowed))
}

func (v *vm) sha1hex(L *lua.LState) int {
	if L.GetTop() != 1 {
		v.raiseReply("ERR wrong number of arguments")
	}
	s, _ := lualib.ToString(L.Get(1))
	v.reserve(len(s))
	return push(L, lua.LString(sha1Hex(s)))
}

const wrongReplyArguments = "ERR wrong number or type of arguments"

func (v *vm) errorReply(L *lua.LState) int {
	text, ok := L.Get(1).(lua.LString)
	if !ok || L.GetTop() != 1 {
		text = wrongReplyArguments
	}
	v.reserve(len(text))
	return push(L, v.errorTable(strings.TrimPrefix(string(text), "-")))
}

func (v *vm) statusReply(L *lua.LState) int {
	if L.GetTop() != 1 || L.Get(1).Type() != lua.LTString {
		return push(L, v.errorTable(wrongReplyArguments))
	}
	return push(L, v.tableWith("ok", L.Get(1)))
}

func (v *vm) log(L *lua.LState) int {
	level, ok := integerArgument(L)
	switch {
	case L.GetTop() < 2:
		v.raiseReply("ERR redis.log() requires two arguments or more.")
	case !ok:
		v.raiseReply("ERR First argument must be a number (log level).")
	case level < 0 || level >= len(logLevels):
		v.raiseReply("ERR Invalid debug level.")
	}
	var words []string
	for _, value := range arguments(L)[1:] {
		if word, ok := lualib.ToString(value); ok {
			v.reserve(len(word))
			words = append(words, word)
		}
	}
	v.host.Log(level, strings.Join(words, " "))
	return 0
}
