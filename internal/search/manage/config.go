package manage

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/command"
	"clusternode/config"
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
	{"ON_OOM", "search-on-oom"},
	{"ON_TIMEOUT", "search-on-timeout"},
	{"TIMEOUT", "search-timeout"},
}

func configGet(x *command.Ctx) {
	pattern := []byte(strings.ToUpper(string(x.Args[2])))
	found := slices.DeleteFunc(slices.Clone(options), func(o option) bool { return !glob.Match(pattern, []byte(o.name)) })
	if x.W.Proto == 3 {
		x.W.Map(len(found))
	} else {
		x.W.Array(len(found))
	}
	for _, o := range found {
		if x.W.Proto != 3 {
			x.W.Array(2)
		}
		x.W.BulkString(o.name)
		value := x.Env.Config.Get(o.directive)[0].Value
		if value == "-1" && strings.HasSuffix(o.name, "RESULTS") {
			value = "unlimited"
		}
		x.W.BulkString(value)
	}
}

func configSet(x *command.Ctx) {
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
		x.W.Error("ERR " + err.Error())
	}
}

func configHelp(x *command.Ctx) {
	lines := []string{
		"GET <pattern>",
		"    Return the options that match the pattern, and their values.",
		"SET <option> <value>",
		"    Change an option of this node. Each stands for a directive:",
	}
	for _, o := range options {
		lines = append(lines, "    * "+o.name+": "+o.directive)
	}
	x.W.Help("FT.CONFIG", lines)
}
