package cli

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// adviceCase puts real nodes into a state, and follows the advice for it. The cases are in advised_cases_test.go.
type adviceCase struct {
	name string
	// commands are what must be advised, in order. $0 is the address of the first node, and * is any word.
	commands []string
	run      func(*patient)
}

// patient is the cluster of one case.
type patient struct {
	*votingNodes
	pending []string          // the commands that have not run yet
	fillIn  map[string]string // values for placeholders such as DIR, one line for each use
	entry   int               // the node that check asks
}

const patientKeys = 30

// add starts nodes. The primaries vote, unless the directives say otherwise.
func (p *patient) add(count int, directives string) {
	p.start(count, strings.Fields("--cluster-voters 0 --cluster-node-timeout 1000 --cluster-allow-replica-migration no "+directives)...)
}

// form creates a cluster with keys. The primaries come first, and all replicas belong to node 0.
func (p *patient) form(primaries, replicas int, directives string) {
	p.add(primaries+replicas, directives)
	require.NoError(p.t, testserver.Form(testserver.Shards(primaries), p.nodes...))
	for i := range p.nodes {
		if i >= primaries {
			require.NoError(p.t, testserver.Replicate(p.nodes[i], p.nodes[0]))
			poll.Until(p.t, func() bool { // after an earlier crash, the replica counts as never synchronized
				conf, err := os.ReadFile(filepath.Join(p.nodes[i].Dir, "nodes.conf"))
				return err == nil && bytes.Contains(conf, []byte("myself,slave")) &&
					!bytes.Contains(conf, []byte("node-foreign"))
			}, "the replica saves that its data is its primary's")
		}
		if strings.Contains(directives, fixedVoters) {
			p.await(i, "INFO cluster", `(?s)cluster_voters_state:on.*cluster_voter_ids:\w+,\w+,\w+`)
		}
		if strings.Contains(directives, synchronous) {
			p.await(i, "INFO replication", `cluster_durability:sync\s+in_sync_member:1`)
		}
	}
	p.fill()
}

// fill writes the keys, and waits until the replicas have them.
func (p *patient) fill() {
	for i := range patientKeys {
		p.route("SET", strconv.Itoa(i), "v")
	}
	p.check(func(r checkResult) bool {
		keys := map[string]int{}
		for _, n := range r.Nodes {
			keys[n.ID] = n.Keys
		}
		behind := slices.ContainsFunc(r.Nodes, func(n topology.NodeReport) bool { return n.Primary != "" && n.Keys != keys[n.Primary] })
		return len(r.Problems) == 0 && !behind && !slices.Contains(kindsOf(r.Warnings), "replica-not-in-sync")
	})
}

func (p *patient) requireKeys() {
	for i := range patientKeys {
		require.Equal(p.t, "v", p.route("GET", strconv.Itoa(i)), "key %d", i)
	}
}

// route waits until the owner of a key has run a command.
func (p *patient) route(command ...string) string {
	p.t.Helper()
	var reply testserver.Value
	poll.Until(p.t, func() bool {
		var err error
		if reply, err = p.nodes[p.entry].Do(command...); err != nil && strings.HasPrefix(reply.Str, "MOVED") {
			reply, err = testserver.Do(strings.Fields(reply.Str)[2], command...)
		}
		return err == nil
	}, command)
	return reply.Str
}

func (p *patient) do(node int, commands string) string {
	p.t.Helper()
	return doAll(p.t, p.nodes[node], commands).Str
}

func (p *patient) id(node int) string { return p.do(node, "CLUSTER MYID") }

// await waits until the reply to a command matches a regular expression.
func (p *patient) await(node int, command, pattern string) {
	p.t.Helper()
	poll.Until(p.t, func() bool {
		reply, _ := p.nodes[node].Do(strings.Fields(command)...)
		return regexp.MustCompile(pattern).MatchString(reply.Str)
	}, pattern)
}

func (p *patient) check(ok func(checkResult) bool) {
	p.t.Helper()
	awaitCheck(p.t, p.nodes[p.entry].Addr, ok)
}

var redisCLI = regexp.MustCompile(`redis-cli -h (\S+) -p (\d+)`)

// commandsIn returns the commands of a text. One for a single node begins with that node's address.
func commandsIn(text string) []string {
	return recommended(redisCLI.ReplaceAllString(text, "clusternode cluster $1:$2"))
}

// advice waits until check advises a command for a kind of problem, and returns the first such text.
func (p *patient) advice(kind string) (text string) {
	p.t.Helper()
	p.check(func(r checkResult) bool {
		return slices.ContainsFunc(slices.Concat(r.Problems, r.Warnings), func(found topology.Problem) bool {
			text = found.Text
			return string(found.Kind) == kind && len(commandsIn(text)) > 0
		})
	})
	return text
}

// follow runs what check advises for a kind of problem, and returns the output.
func (p *patient) follow(kind string) string {
	p.t.Helper()
	return p.obey(p.advice(kind))
}

// cure is follow for advice that must end the problem.
func (p *patient) cure(kind string) {
	p.t.Helper()
	p.follow(kind)
	p.check(func(r checkResult) bool {
		return !slices.ContainsFunc(slices.Concat(r.Problems, r.Warnings), func(found topology.Problem) bool { return string(found.Kind) == kind })
	})
}

// obey runs the commands of a text, and returns the output of the last one up to the problems that remain.
func (p *patient) obey(text string) (out string) {
	p.t.Helper()
	require.NotEmpty(p.t, commandsIn(text), text)
	for _, command := range commandsIn(text) {
		out = p.execute(command)
	}
	return out
}

func (p *patient) execute(command string) string {
	p.t.Helper()
	require.NotEmpty(p.t, p.pending, command)
	want := regexp.QuoteMeta(strings.Join(p.words(p.pending[0]), " "))
	require.Regexp(p.t, "^"+strings.ReplaceAll(want, `\*`, `\S+`)+"$", command)
	p.pending = p.pending[1:]
	words := strings.Fields(command)
	for i, word := range words {
		if value, ok := p.fillIn[word]; ok {
			words[i], p.fillIn[word], _ = strings.Cut(value, "\n")
		}
	}
	if lookupSubcommand(words[0]) == nil {
		reply, err := testserver.Do(words[0], words[1:]...)
		require.NoError(p.t, err, command)
		return reply.Str
	}
	got := runWith(p.t, "yes\n", nil, words...)
	if leftOver := words[0] == "fix" && strings.HasSuffix(got.err, " found\n"); !leftOver { // such as the lost nodes
		require.Zero(p.t, got.status, "%s: %v", command, got)
	}
	out, _, _ := strings.Cut(got.out, "[ERR]")
	return out
}

// literalWords returns the words of the string literals and local constants in some expressions.
func literalWords(constants map[string]ast.Expr, exprs ...ast.Expr) (words []string) {
	for _, e := range exprs {
		ast.Inspect(e, func(n ast.Node) bool {
			if name, ok := n.(*ast.Ident); ok && constants[name.Name] != nil {
				words = append(words, literalWords(nil, constants[name.Name])...)
			}
			if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
				words = append(words, regexp.MustCompile(`[\w:-]{2,}`).FindAllString(lit.Value, -1)...)
			}
			return true
		})
	}
	return words
}

// TestEveryAdvisedCommandHasACase finds the commands in the source of the health checks.
func TestEveryAdvisedCommandHasACase(t *testing.T) {
	covered := []string{
		// These change nothing.
		"check", "autopilot status", "INFO persistence", "INFO replication", "CLUSTER NODES", "CLUSTER SHARED STATUS",
		"INFO archive", "call CONFIG GET archive-", "SLOWLOG GET", "INFO tenants", "CLUSTER TENANT GETFUNCTIONS NAME",
		// server/tenant_lifecycle_test.go runs these.
		"CONFIG SET requirepass PASSWORD", "CLUSTER TENANT SET maxmemory BYTES", "CLUSTER TENANT ADD NAME ADOPT",
		// region_integration_test.go runs these.
		"region list", "region switch NAME", "region promote", "region detach", "region off",
		// These are for a primary of release 0.5.0, and internal/admin/topology/advice_test.go checks them.
		"CLUSTER FORGET", "voters remove",
		// profile_test.go runs this.
		"call --one-node",
		// server/lost_writes_test.go runs this.
		"REPLICAOF NO ONE",
		// server/lost_slots_test.go runs this.
		"CONFIG SET retain-replaced-files no",
		// internal/testing/voters/copies_test.go runs these.
		"CLUSTER ACCEPTROLLBACK", "CLUSTER FAILOVER TAKEOVER",
		// internal/testing/searchtest/valkey_test.go runs this.
		"CONFIG RESETSTAT",
	}
	for _, c := range adviceCases {
		covered = append(covered, c.commands...)
	}
	found := 0
	for _, dir := range []string{"admin/topology", "admin/monitor", "observe/health"} {
		names, err := filepath.Glob("../internal/" + dir + "/*.go")
		require.NoError(t, err)
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			for _, words := range advisedIn(t, name) {
				found++
				hasAll := func(command string) bool {
					return !slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(strings.Fields(command), word) })
				}
				if !slices.ContainsFunc(covered, hasAll) {
					t.Errorf("%s advises %q: add a case to adviceCases that runs it", name, strings.Join(words, " "))
				}
			}
		}
	}
	require.Greater(t, found, 40, "the functions that format commands may have been renamed")
}

// advisedIn returns the constant words of each command that a source file advises.
func advisedIn(t *testing.T, name string) (commands [][]string) {
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
	require.NoError(t, err)
	constants := map[string]ast.Expr{}
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
			constants[spec.Names[0].Name] = spec.Values[0]
		}
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		var words []string
		switch function := types.ExprString(call.Fun); strings.TrimPrefix(filepath.Ext("."+function), ".") {
		case "Command", "CommandLine", "nodeCommand", "SettingCommand":
			words = literalWords(constants, call.Args...)
		case "add":
			if file.Name.Name == "health" {
				words = literalWords(constants, call.Args[1])
			}
		}
		if len(words) > 0 {
			commands = append(commands, words)
		}
		return true
	})
	return commands
}
