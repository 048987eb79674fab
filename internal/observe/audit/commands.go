package audit

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/command/core"
	servercmd "clusternode/internal/command/server"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
	"clusternode/internal/tenant"
)

// The limits are in bytes, after escaping.
const (
	maxWord      = 160
	maxArguments = 600
)

// rule says how the calls of a command are recorded.
type rule struct {
	kind overview.EventKind
	// shown returns the arguments after the command's name that an event may show. If it is nil, none are shown.
	shown func(spec *core.Spec, args [][]byte) [][]byte
	inDB  bool // the command applies to the selected database
}

var (
	indexRule      = rule{kind: overview.EventIndex, shown: allArguments, inDB: true}
	indexTermsRule = rule{kind: overview.EventIndex, shown: first(1), inDB: true} // the terms are data
)

// rules has the recorded commands by their full names. A command whose first argument selects an action has a rule for
// each action that changes something, and none of its own.
var rules = map[string]rule{
	"flushall":          {kind: overview.EventFlush, shown: allArguments},
	"flushdb":           {kind: overview.EventFlush, shown: allArguments, inDB: true},
	"swapdb":            {kind: overview.EventFlush, shown: allArguments},
	"trimslots":         {kind: overview.EventFlush, shown: allArguments},
	"cluster|flushslot": {kind: overview.EventFlush, shown: allArguments},
	"function|flush":    {kind: overview.EventFlush, shown: allArguments},
	"script|flush":      {kind: overview.EventFlush, shown: allArguments},

	"function|load":    {kind: overview.EventFunction}, // code may contain secrets; the reply has the library's name
	"function|restore": {kind: overview.EventFunction},
	"function|delete":  {kind: overview.EventFunction, shown: allArguments},

	"acl|setuser":          {kind: overview.EventUser, shown: withoutPasswordRules},
	"acl|deluser":          {kind: overview.EventUser, shown: withoutPasswordRules},
	"acl|load":             {kind: overview.EventUser},
	"cluster|shared adopt": {kind: overview.EventUser, shown: withoutPasswordRules},

	"config|set":               {kind: overview.EventSetting, shown: withoutSecretValues},
	"ft.config|set":            {kind: overview.EventSetting, shown: allArguments},
	"cluster|config set":       {kind: overview.EventSetting, shown: withoutSecretValues},
	"cluster|config unset":     {kind: overview.EventSetting, shown: allArguments},
	"cluster|shared recover":   {kind: overview.EventSetting, shown: first(1)},
	"cluster|shared restore":   {kind: overview.EventRestore, shown: first(1)},
	"cluster|region switch":    {kind: overview.EventSetting, shown: allArguments},
	"cluster|region promote":   {kind: overview.EventSetting, shown: allArguments},
	"cluster|region detach":    {kind: overview.EventSetting, shown: allArguments},
	"cluster|region attach":    {kind: overview.EventSetting, shown: allArguments},
	"cluster|region off":       {kind: overview.EventSetting, shown: allArguments},
	"cluster|voters set":       {kind: overview.EventSetting, shown: allArguments},
	"cluster|voters remove":    {kind: overview.EventSetting, shown: allArguments},
	"cluster|voters force":     {kind: overview.EventSetting, shown: allArguments},
	"cluster|autopilot pause":  {kind: overview.EventSetting, shown: allArguments},
	"cluster|autopilot resume": {kind: overview.EventSetting, shown: allArguments},
	"cluster|autopilot scale":  {kind: overview.EventSetting, shown: allArguments},

	"cluster|tenant add":          {kind: overview.EventTenant, shown: withoutTenantSecrets},
	"cluster|tenant set":          {kind: overview.EventTenant, shown: withoutTenantSecrets},
	"cluster|tenant rotate":       {kind: overview.EventTenant, shown: first(2)},
	"cluster|tenant retire":       {kind: overview.EventTenant, shown: first(2)},
	"cluster|tenant lock":         {kind: overview.EventTenant, shown: first(2)},
	"cluster|tenant remove":       {kind: overview.EventTenant, shown: allArguments},
	"cluster|tenant setfunctions": {kind: overview.EventTenant, shown: first(2)},
	"cluster|tenant disable":      {kind: overview.EventTenant, shown: first(1)},

	"ft.create": indexRule, "ft._createifnx": indexRule, "ft.internal_update": indexRule,
	"ft.alter": indexRule, "ft._alterifnx": indexRule,
	"ft.dropindex": indexRule, "ft._dropindexifx": indexRule,
	"ft.drop": indexRule, "ft._dropifx": indexRule,
	"ft.aliasadd": indexRule, "ft._aliasaddifnx": indexRule,
	"ft.aliasdel": indexRule, "ft._aliasdelifx": indexRule,
	"ft.aliasupdate": indexRule,
	"ft.synupdate":   indexTermsRule,
	"ft.dictadd":     indexTermsRule,
	"ft.dictdel":     indexTermsRule,
}

// hasRules reports whether some calls of a command are recorded.
func hasRules(spec *core.Spec) bool {
	for name := range rules {
		if name, _, _ = strings.Cut(name, " "); name == spec.FullName() {
			return true
		}
	}
	return false
}

// ruleFor reports false for a call that changes nothing.
func ruleFor(spec *core.Spec, args [][]byte) (rule, bool) {
	if r, ok := rules[spec.FullName()]; ok {
		return r, true
	}
	if len(args) < 3 || len(args[2]) > maxWord {
		return rule{}, false
	}
	name := spec.FullName() + " " + strings.ToLower(string(args[2]))
	isDryRun := func(arg []byte) bool { return bytes.EqualFold(arg, []byte("dryrun")) }
	if name == "cluster|autopilot scale" && slices.ContainsFunc(args, isDryRun) {
		return rule{}, false
	}
	r, ok := rules[name]
	return r, ok
}

func allArguments(spec *core.Spec, args [][]byte) [][]byte {
	if spec.Parent() != nil {
		return args[2:]
	}
	return args[1:]
}

func first(n int) func(*core.Spec, [][]byte) [][]byte {
	return func(spec *core.Spec, args [][]byte) [][]byte {
		all := allArguments(spec, args)
		return all[:min(n, len(all))]
	}
}

// withoutPasswordRules also hides a user name that looks like such a rule, because the real name was probably forgotten.
func withoutPasswordRules(spec *core.Spec, args [][]byte) [][]byte {
	shown := slices.Clone(allArguments(spec, args))
	for i, word := range shown {
		if len(word) > 0 && strings.IndexByte("><#!", word[0]) >= 0 {
			shown[i] = append([]byte{word[0]}, safetext.Redacted...)
		}
	}
	return shown
}

func withoutSecretValues(spec *core.Spec, args [][]byte) [][]byte {
	return allArguments(spec, servercmd.Redact(spec, args))
}

// withoutTenantSecrets shows only the values of the options that are known to be no secret.
func withoutTenantSecrets(spec *core.Spec, args [][]byte) [][]byte {
	const firstOption = 2 // after the action and the name
	shown := slices.Clone(allArguments(spec, args))
	for i := firstOption; i+1 < len(shown); i++ {
		option := strings.ToLower(string(shown[i]))
		if option == "sharded" { // it has no value
			continue
		}
		i++
		others := []string{"slot", "adopt", "id", tenant.ManagedBy}
		if !slices.Contains(others, option) && !slices.Contains(tenant.SettingNames, option) {
			shown[i] = []byte(safetext.Redacted)
		}
	}
	return shown
}

// commandName is the original name, also after rename-command.
func commandName(spec *core.Spec) string {
	return strings.ToUpper(strings.ReplaceAll(spec.FullName(), "|", " "))
}

// joinArguments returns printable text of bounded length, with a space before each argument.
func joinArguments(args [][]byte) string {
	var text strings.Builder
	for i, arg := range args {
		word := printable(arg)
		if text.Len()+len(word) > maxArguments {
			text.WriteString(" ... (" + strconv.Itoa(len(args)-i) + " more)")
			break
		}
		text.WriteString(" " + word)
	}
	return text.String()
}

// printable returns a client's text as one word of bounded length. The word is quoted unless it is plain ASCII.
func printable(text []byte) string {
	text = withoutURLSecrets(text)
	needsQuotes := func(r rune) bool { return r <= ' ' || r > '~' || r == '"' }
	for limit := maxWord; ; limit = limit * 3 / 4 {
		word := string(text[:min(len(text), limit)])
		if word == "" || strings.ContainsFunc(word, needsQuotes) {
			word = strconv.Quote(word)
		}
		switch {
		case len(word) > maxWord:
		case len(text) > limit:
			return word + "..."
		default:
			return word
		}
	}
}

// withoutURLSecrets removes the user information and the query of a URL. It does not parse the URL, because an unescaped
// password may contain any character.
func withoutURLSecrets(text []byte) []byte {
	scheme, rest, isURL := bytes.Cut(text, []byte("://"))
	if !isURL {
		return text
	}
	var user, query []byte
	if at := bytes.LastIndexByte(rest, '@'); at >= 0 {
		if bytes.ContainsRune(rest[:at], '?') { // the @ may be in the query, or the ? in the password
			return slices.Concat(scheme, []byte("://"+safetext.Redacted))
		}
		user = []byte(safetext.Redacted)
		rest = rest[at:]
	}
	if at := bytes.IndexByte(rest, '?'); at >= 0 {
		query = []byte("?" + safetext.Redacted)
		rest = rest[:at]
	}
	return slices.Concat(scheme, []byte("://"), user, rest, query)
}
