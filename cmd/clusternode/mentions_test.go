package main

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/command/families"
	"clusternode/internal/testing/testrun"
)

// foreignNames look like ours, but do not have to exist.
var foreignNames = []string{
	"CONFIG FILE", "cluster-bus-port", // in an error of Redis, and an argument of CLUSTER MEET
	"--memkeys", "--intrinsic-latency", // of redis-cli
	"--env-file", "--stop-timeout", "--delete-emptydir-data", "--no-hooks", "--reuse-values", "--reset-then-reuse-values", // of docker, kubectl and helm
	"BF.LOAD", "FT.DEBUG", "FT.SYNADD", "search-monitor-expiration", // named as unsupported
}

// product knows the names that exist.
type product struct {
	files    fs.FS
	root     *cobra.Command
	cluster  *cobra.Command
	options  map[string]bool            // of any subcommand
	literals map[string]bool            // strings of the code that are one word, such as the kinds of health findings
	commands map[string]map[string]bool // Redis commands in upper case, and their subcommands
}

func newProduct(files fs.FS, passages []passage) *product {
	p := &product{files: files, root: rootCommand(nil, nil), options: map[string]bool{}, literals: map[string]bool{}, commands: map[string]map[string]bool{}}
	p.cluster = child(p.root, "cluster")
	for _, c := range allCommands(p.root) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { p.options[f.Name] = true })
	}
	for _, text := range passages {
		if strings.Contains(text.at, ".go:") && !strings.Contains(text.text, " ") {
			p.literals[text.text] = true
		}
	}
	for _, spec := range slices.Concat(families.All()...) {
		name := strings.ToUpper(spec.Name)
		if p.commands[name] == nil {
			p.commands[name] = map[string]bool{}
		}
		for _, sub := range spec.Subs {
			p.commands[name][strings.ToUpper(sub.Name)] = true
		}
	}
	return p
}

func child(parent *cobra.Command, name string) *cobra.Command {
	for _, c := range parent.Commands() {
		if c.Name() == name {
			return c
		}
	}
	return nil
}

// isDirective includes the lines of a configuration file that are not settings.
func isDirective(name string) bool {
	return config.Lookup(name) != nil || slices.Contains([]string{"include", "user", "rename-command", "loadmodule", "sentinel"}, name)
}

const restOfCommand = `((?: +(?:'[^'\n]*'|"[^"\n]*"|[^\s'"|;&()#` + "`" + `]+))*)`

var (
	invocation   = regexp.MustCompile("(^\\s*|[`'\"]|[Rr]un:? |[Uu]se |sudo |\\s)clusternode" + restOfCommand)
	shortForm    = regexp.MustCompile("`(cluster [a-z-]+|[a-z-]+ (?:[a-z-]+ )?--[a-z-]+)" + restOfCommand + "`")
	otherProgram = regexp.MustCompile(`\b(helm|docker|kubectl) `) // whose release, container or image has our name
	quoted       = regexp.MustCompile(`'[^']*'|"[^"]*"`)
	lowerWord    = regexp.MustCompile(`^[a-z][a-z-]*[.,]?$`)
	optionWord   = regexp.MustCompile(`^--([a-z][a-z0-9-]*[a-z0-9])(=|[.,:]?$)`)
	anyOption    = regexp.MustCompile("(^|[\\s(`])--([a-z][a-z0-9-]*[a-z0-9])([^\\w*%-]|$)")
	settingName  = regexp.MustCompile("(^|[\\s(`'\"])((?:cluster|repl|replica|archive|aof|rdb|tls|proxy|search|dashboard|metrics|maxmemory|shutdown|acl|tenant)-[a-z0-9-]*[a-z0-9])([\\s,:;)`'\"]|\\.\\s|\\.?$)")
	configCall   = regexp.MustCompile(`CONFIG (?:SET|GET|UNSET) ([a-z]+(?:-[a-z0-9]+)+)([^\w*-]|$)`)
	redisCall    = regexp.MustCompile(`\b(CLUSTER|CONFIG|CLIENT|ACL|FUNCTION|SCRIPT|MEMORY|OBJECT|SLOWLOG|LATENCY|XINFO|XGROUP|PUBSUB) ([A-Z][A-Z-]*[A-Z])\b`)
	moduleCall   = regexp.MustCompile(`\b(?:FT|JSON|TS|BF|CF|CMS|TOPK|TDIGEST)\.[A-Z_]{2,}([^\w*]|$)`)
	documentPath = regexp.MustCompile(`\bdocs/[\w/-]+\.md`)
)

// unknownNames returns what a passage names although it does not exist.
func (p *product) unknownNames(text passage) (unknown []string) {
	unknown = slices.Concat(p.inCommandLines(text), p.unknownSettings(text), p.unknownCommands(text.text))
	for _, name := range documentPath.FindAllString(text.text, -1) {
		if _, err := fs.Stat(p.files, name); err != nil {
			unknown = append(unknown, name)
		}
	}
	return slices.DeleteFunc(unknown, func(name string) bool { return slices.Contains(foreignNames, name) })
}

func (p *product) inCommandLines(text passage) (unknown []string) {
	if strings.Contains(text.text, "clusternode ") {
		for _, m := range invocation.FindAllStringSubmatch(text.text, -1) {
			first, _, _ := strings.Cut(strings.TrimSpace(m[2]), " ")
			if otherProgram.MatchString(text.text) && child(p.root, first) == nil && child(p.cluster, first) == nil {
				continue
			}
			prose := !text.message && !text.code // The manual marks commands with backquotes.
			marked := m[1] == "`" || !prose && strings.TrimSpace(m[1]) != "" || text.code && strings.HasPrefix(text.text, m[0])
			unknown = append(unknown, p.inArguments(p.root, m[2], marked)...)
		}
	}
	if strings.Contains(text.text, "`") {
		for _, m := range shortForm.FindAllStringSubmatch(text.text, -1) {
			first, _, _ := strings.Cut(m[1], " ")
			if child(p.root, first) != nil {
				unknown = append(unknown, p.inArguments(p.root, m[1]+m[2], true)...)
			} else if child(p.cluster, first) != nil {
				unknown = append(unknown, p.inArguments(p.cluster, m[1]+m[2], true)...)
			}
		}
	}
	return unknown
}

// inArguments checks the words after a command. Unless they are marked as a command line, they may be prose.
func (p *product) inArguments(c *cobra.Command, line string, marked bool) (unknown []string) {
	words := strings.Fields(quoted.ReplaceAllString(line, "VALUE"))
	for c.HasSubCommands() && len(words) > 0 && lowerWord.MatchString(words[0]) {
		words[0] = strings.TrimRight(words[0], ".,")
		sub := child(c, words[0])
		if sub == nil {
			if marked || c == p.root && child(p.cluster, words[0]) != nil {
				return []string{c.CommandPath() + " " + words[0]}
			}
			return nil
		}
		c, words = sub, words[1:]
	}
	for _, word := range words {
		if m := optionWord.FindStringSubmatch(word); m != nil && !p.takes(c, m[1]) {
			unknown = append(unknown, c.CommandPath()+" --"+m[1])
		}
		if strings.HasSuffix(word, ".") || strings.HasSuffix(word, ",") { // The sentence goes on with something else.
			break
		}
	}
	return unknown
}

func (p *product) takes(c *cobra.Command, option string) bool {
	if c.Parent() == p.cluster {
		option = strings.TrimPrefix(option, "cluster-")
	}
	switch {
	case c.Flag(option) != nil:
		return true
	case c == p.cluster:
		return p.options[option]
	case c.Parent() == p.cluster:
		return option == "yes"
	}
	return (c == p.root || c.Name() == "local" || c.Name() == "init") && (isDirective(option) || option == "directive")
}

// unknownSettings checks directives, and options outside a command line. In the manual, these are in backquotes.
func (p *product) unknownSettings(text passage) (unknown []string) {
	if !strings.Contains(text.text, "-") {
		return nil
	}
	inCode := strings.Contains(text.at, ".go:")
	for _, m := range anyOption.FindAllStringSubmatch(text.text, -1) {
		name := m[2]
		known := p.options[name] || isDirective(name) || p.literals[strings.TrimPrefix(name, "cluster-")]
		if !known && (inCode || m[1] == "`") {
			unknown = append(unknown, "--"+name)
		}
	}
	for _, m := range settingName.FindAllStringSubmatch(text.text, -1) {
		name := m[2]
		marked := m[1] == "`" || text.message || text.code && strings.HasPrefix(text.text, name)
		if marked && !isDirective(name) && !p.options[name] && !p.literals[name] {
			unknown = append(unknown, name)
		}
	}
	for _, m := range configCall.FindAllStringSubmatch(text.text, -1) {
		if !isDirective(m[1]) && !strings.Contains(text.text, "SENTINEL "+strings.TrimSuffix(m[0], m[2])) {
			unknown = append(unknown, m[1])
		}
	}
	return unknown
}

func (p *product) unknownCommands(text string) (unknown []string) {
	if strings.ToLower(text) == text || strings.ToUpper(text) == text { // The latter is the heading of a table.
		return nil
	}
	for _, m := range redisCall.FindAllStringSubmatch(text, -1) {
		if !p.commands[m[1]][m[2]] {
			unknown = append(unknown, m[0])
		}
	}
	for _, m := range moduleCall.FindAllStringSubmatch(text, -1) {
		if name := strings.TrimSuffix(m[0], m[1]); p.commands[name] == nil {
			unknown = append(unknown, name)
		}
	}
	return unknown
}

func wrongMentions(t *testing.T, files fs.FS) (wrong []string) {
	passages := readPassages(t, files)
	p := newProduct(files, passages)
	for _, text := range passages {
		if !strings.ContainsAny(text.text, " `") {
			continue
		}
		for _, name := range p.unknownNames(text) {
			wrong = append(wrong, text.at+": "+name)
		}
	}
	return slices.Compact(wrong)
}

// TestMentionedNamesExist reads the messages, the help, the manual, the Helm chart and the alert rules.
func TestMentionedNamesExist(t *testing.T) {
	testrun.Tier2(t)
	if wrong := wrongMentions(t, os.DirFS("../..")); len(wrong) > 0 {
		t.Errorf("these names do not exist; correct them, or add them to foreignNames:\n%s", strings.Join(wrong, "\n"))
	}
}

func TestMentionCheckFindsFaults(t *testing.T) {
	files := fstest.MapFS{
		"a.go": {Data: []byte(`package a
var a = "export it with 'clusternode backup --tenant', as clusternode nodes do"
var b = "set cluster-enabled and cluster-bogus, add --yes or --bogus, or run CLUSTER BOGUS, CLUSTER INFO or FT.BOGUS. See docs/gone.md"
var c = v.Command("fix", "--shards")`)},
		"a.md":       {Data: []byte("`cluster bogus`, `restore --at now --drain`, `proxy-port`\n```sh\nclusternode check-rdb \\\n --fix\nclusternode --port 1\n```\n")},
		"alerts.yml": {Data: []byte("description: Run clusternode cluster repair, or CONFIG SET no-such 1.")},
	}
	require.Equal(t, []string{
		"a.go:2: clusternode backup", "a.go:3: --bogus", "a.go:3: cluster-bogus", "a.go:3: CLUSTER BOGUS", "a.go:3: FT.BOGUS", "a.go:3: docs/gone.md",
		"a.go:4: clusternode cluster fix --shards", "a.md:1: clusternode cluster bogus", "a.md:1: clusternode cluster restore --drain",
		"a.md:4: clusternode check-rdb --fix", "alerts.yml:1: clusternode cluster repair", "alerts.yml:1: no-such",
	}, wrongMentions(t, files))
}
