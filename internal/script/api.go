package script

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/config"
	"clusternode/internal/script/lua"
	"clusternode/internal/script/lualib"
	"clusternode/internal/script/luanum"
	"clusternode/internal/tenant"
	"clusternode/resp"
)

// The index of each name is the value of the constant.
var (
	logLevels = []string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"}
	replModes = []string{"REPL_NONE", "REPL_AOF", "REPL_REPLICA", "REPL_ALL"}
)

// The table "redis" for the top-level code of a library, for FCALL and for EVAL. The additions of EVAL behave as they do
// in Redis outside a debugging session.
var (
	loadAPI     = newLoadAPI(config.Version)
	functionAPI = lua.Record(functionFields(config.Version)...).Freeze(nil)
	evalAPI     = newEvalAPI(config.Version)
	tenantAPI   = newEvalAPI(tenant.Version)
)

func newLoadAPI(version string) *lua.Table {
	return lua.Record(append(commonFields(version), lualib.Function("register_function", registerFunction))...).Freeze(strict)
}

func newEvalAPI(version string) *lua.Table {
	return lua.Record(append(functionFields(version),
		lualib.Function("replicate_commands", func(L *lua.State) int { return L.Return(lua.True) }),
		lualib.Function("breakpoint", func(L *lua.State) int { return L.Return(lua.False) }),
		lualib.Function("debug", func(*lua.State) int { return 0 }),
	)...).Freeze(nil)
}

func constants(names []string) (fields []lua.Field) {
	for i, name := range names {
		fields = append(fields, lua.Field{Name: name, Value: lua.Int(i)})
	}
	return fields
}

func commonFields(versionText string) []lua.Field {
	version := 0
	for part := range strings.SplitSeq(versionText, ".") {
		n, _ := strconv.Atoi(part)
		version = version<<8 | n
	}
	return append(constants(logLevels),
		lualib.Function("log", redisLog),
		lua.Field{Name: "REDIS_VERSION", Value: lua.String(versionText)},
		lua.Field{Name: "REDIS_VERSION_NUM", Value: lua.Int(version)})
}

func functionFields(version string) []lua.Field {
	return slices.Concat([]lua.Field{
		lualib.Function("call", redisCall),
		lualib.Function("pcall", redisPcall),
		lualib.Function("setresp", setResp),
		lualib.Function("sha1hex", sha1hex),
		lualib.Function("error_reply", errorReply),
		lualib.Function("status_reply", statusReply),
		lualib.Function("set_repl", setRepl),
		lualib.Function("acl_check_cmd", aclCheckCmd),
		{Name: "REPL_SLAVE", Value: lua.Int(slices.Index(replModes, "REPL_REPLICA"))},
	}, constants(replModes), commonFields(version))
}

// maxNumberText is an upper bound for the length of a number as an argument.
const maxNumberText = 32

// commandArguments copies the arguments of the running built-in into reused buffers.
func (v *vm) commandArguments(L *lua.State) ([][]byte, error) {
	values, size := L.Args(), 0
	for _, value := range values {
		if s, ok := value.Text(); ok {
			size += len(s)
		} else if size += maxNumberText; value.Type() != lua.TypeNumber {
			return nil, replyError("ERR Lua redis lib command arguments must be strings or integers")
		}
	}
	switch {
	case len(values) == 0:
		return nil, replyError("ERR Please specify at least one argument for this redis lib call")
	case size > MemoryLimit(v.tenant):
		return nil, replyError("ERR Lua redis lib command arguments are too large")
	}
	L.Work(size / 16)
	text, command := slices.Grow(v.scratch[:0], size+1), v.command[:0]
	for _, value := range values {
		start := len(text)
		if s, ok := value.Text(); ok {
			text = append(text, s...)
		} else {
			f, _ := value.Number()
			text = appendArgument(text, f)
		}
		command = append(command, text[start:len(text):len(text)])
	}
	v.scratch, v.command = text, command
	return command, nil
}

// maxUnpolledWork is the work that may precede a command without a poll. The host reads its clock at a poll and after a
// command, so that much of the script's time can count as that of the next command.
const maxUnpolledWork = 256

func appendArgument(text []byte, f float64) []byte {
	switch {
	case f == 0:
		return append(text, '0') // without a sign
	case math.IsNaN(f):
		return luanum.Append(text, f)
	}
	return resp.AppendDouble(text, f) // every digit, unlike tostring
}

func callCommand(L *lua.State) (result lua.Value, failed bool) {
	v := vmOf(L)
	command, err := v.commandArguments(L)
	if err != nil {
		return errorTable(L, err.Error()).Value(), true
	}
	L.Checkpoint(maxUnpolledWork)
	v.rt.InHost = true
	reply, abort := v.host.Call(command, v.proto)
	v.rt.InHost = false
	if abort != nil {
		L.Abort(abort)
	}
	if L.ResultsIgnored() && reply[0] != '-' {
		return lua.Nil, false
	}
	r := replyReader{L, reply}
	return r.value(), reply[0] == '-'
}

func redisCall(L *lua.State) int {
	result, failed := callCommand(L)
	if failed {
		L.Raise(result)
	}
	return L.Return(result)
}

func redisPcall(L *lua.State) int {
	result, _ := callCommand(L)
	return L.Return(result)
}

// integerArgument returns the first argument, or 0 if it is not a number.
func integerArgument(L *lua.State) (n int, ok bool) {
	f, ok := L.ToNumber(L.Get(1))
	if !ok {
		return 0, false
	}
	return int(luanum.ToInt64(f)), true
}

func setResp(L *lua.State) int {
	if L.Top() != 1 {
		raiseReply(L, "ERR redis.setresp() requires one argument.")
	}
	proto, _ := integerArgument(L)
	if proto != 2 && proto != 3 {
		raiseReply(L, "ERR RESP version must be 2 or 3.")
	}
	vmOf(L).proto = proto
	return 0
}

func setRepl(L *lua.State) int {
	if L.Top() != 1 {
		raiseReply(L, "ERR redis.set_repl() requires one argument.")
	}
	mask, _ := integerArgument(L)
	if mask < 0 || mask >= len(replModes) {
		raiseReply(L, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
	}
	raiseOn(L, vmOf(L).host.SetRepl(mask))
	return 0
}

func aclCheckCmd(L *lua.State) int {
	command, err := vmOf(L).commandArguments(L)
	raiseOn(L, err)
	allowed, err := vmOf(L).host.CheckCommand(command)
	raiseOn(L, err)
	return L.Return(lua.Bool(allowed))
}

func sha1hex(L *lua.State) int {
	if L.Top() != 1 {
		raiseReply(L, "ERR wrong number of arguments")
	}
	s, _ := L.Get(1).ToString()
	L.Work(len(s))
	return L.Return(L.Copy(sha1Hex(s)))
}

const wrongReplyArguments = "ERR wrong number or type of arguments"

func errorReply(L *lua.State) int {
	text, ok := L.Get(1).Text()
	if !ok || L.Top() != 1 {
		text = wrongReplyArguments
	}
	return L.Return(errorTable(L, strings.TrimPrefix(text, "-")).Value())
}

func statusReply(L *lua.State) int {
	if L.Top() != 1 || L.Get(1).Type() != lua.TypeString {
		return L.Return(errorTable(L, wrongReplyArguments).Value())
	}
	return L.Return(tableWith(L, keyOK, L.Get(1)).Value())
}

func redisLog(L *lua.State) int {
	level, ok := integerArgument(L)
	switch {
	case L.Top() < 2:
		raiseReply(L, "ERR redis.log() requires two arguments or more.")
	case !ok:
		raiseReply(L, "ERR First argument must be a number (log level).")
	case level < 0 || level >= len(logLevels):
		raiseReply(L, "ERR Invalid debug level.")
	}
	var words []string
	size := 0
	for _, value := range L.Args()[1:] {
		if word, ok := value.ToString(); ok {
			words, size = append(words, word), size+len(word)+1
		}
	}
	L.Reserve(size)
	vmOf(L).host.Log(level, strings.Join(words, " "))
	return 0
}
