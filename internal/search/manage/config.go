package manage

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/encoding/glob"
)

// option is the name that FT.CONFIG has for a directive.
type option struct{ name, directive string }

var options = []option{
	{"BM25STD_TANH_FACTOR", "search-bm25std-tanh-factor"},
	{"CURSOR_MAX_IDLE", "search-cursor-max-idle"},
	{"CURSOR_READ_SIZE", "search-cursor-read-size"},
	{"DEFAULT_DIALECT", "search-default-dialect"},
	{"DEFAULT_SCORER", "search-default-scorer"},
	{"INDEX_CURSOR_LIMIT", "search-index-cursor-limit"},
	{"MAXAGGREGATERESULTS", "search-max-aggregate-results"},
	{"MAXEXPANSIONS", "search-max-prefix-expansions"},
	{"MAXPREFIXEXPANSIONS", "search-max-prefix-expansions"},
	{"MAXSEARCHRESULTS", "search-max-search-results"},
	{"MAX_AGGREGATE_GROUPS", "search-max-aggregate-groups"},
	{"MINPREFIX", "search-min-prefix"},
	{"MULTI_TEXT_SLOP", "search-multi-text-slop"},
	{"ON_OOM", "search-on-oom"},
	{"ON_TIMEOUT", "search-on-timeout"},
	{"TIMEOUT", "search-timeout"},
}

func configGet(x *core.Ctx) {
	writeOptions(x, 1, func(o option) { x.W.BulkString(o.value(x)) })
}

// writeOptions writes the options that match the command's pattern. In RESP2, write adds that many elements to each.
func writeOptions(x *core.Ctx, elements int, write func(option)) {
	pattern := []byte(strings.ToUpper(string(x.Args[2])))
	found := slices.DeleteFunc(slices.Clone(options), func(o option) bool { return !glob.Match(pattern, []byte(o.name)) })
	if x.W.Proto == 3 {
		x.W.Map(len(found))
	} else {
		x.W.Array(len(found))
	}
	for _, o := range found {
		if x.W.Proto != 3 {
			x.W.Array(1 + elements)
		}
		x.W.BulkString(o.name)
		write(o)
	}
}

func (o option) value(x *core.Ctx) string {
	value := x.Env.Config.Get(o.directive)[0].Value
	if value == "-1" && strings.HasSuffix(o.name, "RESULTS") {
		return "unlimited"
	}
	return value
}

// refusal words an error of CONFIG SET as the FT.CONFIG of Redis does.
func (o option) refusal(err error) string {
	_, cause, _ := strings.Cut(err.Error(), " - argument ")
	switch {
	case strings.HasPrefix(cause, "must be between"):
		return "Value is outside acceptable bounds: " + o.name + " " + cause
	case strings.HasPrefix(cause, "couldn't be parsed"):
		return "Could not convert argument to expected type: " + o.name + " " + cause
	case strings.HasSuffix(err.Error(), "immutable config"):
		return "Not modifiable at runtime: set " + o.directive + " and restart the node"
	}
	return err.Error()
}

func configSet(x *core.Ctx) {
	i := slices.IndexFunc(options, func(o option) bool { return strings.EqualFold(o.name, string(x.Args[2])) })
	if i < 0 {
		x.W.Error(fmt.Sprintf("ERR The search option %.100q is not supported. FT.CONFIG GET * lists the options", x.Args[2]))
		return
	}
	value := string(x.Args[3])
	if value == "unlimited" && strings.HasSuffix(options[i].name, "RESULTS") {
		value = "-1"
	}
	switch err := x.Env.Config.Set(x, []config.Pair{{Name: options[i].directive, Value: value}}); err {
	case nil, config.ErrLoading:
		reply(x, err)
	default:
		x.W.Error("ERR " + options[i].refusal(err))
	}
}

func configHelp(x *core.Ctx) {
	if len(x.Args) > 2 {
		describeConfig(x)
		return
	}
	lines := []string{
		"GET <pattern>",
		"    Return the options that match the pattern, and their values.",
		"HELP <pattern>",
		"    Describe the options that match the pattern.",
		"SET <option> <value>",
		"    Change an option of this node. Each stands for a directive:",
	}
	for _, o := range options {
		lines = append(lines, "    * "+o.name+": "+o.directive)
	}
	x.W.Help("FT.CONFIG", lines)
}

func describeConfig(x *core.Ctx) {
	writeOptions(x, 4, func(o option) {
		if x.W.Proto == 3 {
			x.W.Map(2)
		}
		x.W.SimpleString("Description")
		x.W.BulkString(config.Describe(o.directive))
		x.W.SimpleString("Value")
		x.W.BulkString(o.value(x))
	})
}
