package arch

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// removesData matches the calls that empty or replace a keyspace, a database or a partition.
var removesData = regexp.MustCompile(`(^|\.)((ks|KS|Keyspace)\.Install|FlushAll|FlushDB|(p|part|Part\(.*\))\.Clear)$`)

// needNoVerdict are the functions that remove data without discard.Decide, and why they may.
var needNoVerdict = map[string]string{
	"internal/command/server.flush":     "FLUSHALL and FLUSHDB",
	"internal/command/core.FlushTenant": "a tenant's FLUSHALL and FLUSHDB",
	"internal/command/core.flushPart":   "the same during an import",
	"server.reloadAOF":                  "DEBUG LOADAOF",
	"internal/snapshot.Reload":          "DEBUG RELOAD",
	"internal/snapshot.clear":           "the keys of a trial are fillers",
	"server.loadDump":                   "the keyspace is empty at the start",
	"server.LoadRDB":                    "the keyspace is empty at the start",
}

// callsByFunction lists the calls of each function in the order of the source. Methods with one name share an entry.
func callsByFunction(p *pkg) map[string][]string {
	calls := map[string][]string{}
	for _, file := range p.files {
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok {
				ast.Inspect(f, func(n ast.Node) bool {
					if call, ok := n.(*ast.CallExpr); ok {
						calls[f.Name.Name] = append(calls[f.Name.Name], types.ExprString(call.Fun))
					}
					return true
				})
			}
		}
	}
	return calls
}

func calleeName(call string) string { return call[strings.LastIndexByte(call, '.')+1:] }

// asks reports whether one of the calls is discard.Decide, or reaches it through at most depth functions.
func asks(all map[string][]string, calls []string, depth int) bool {
	return slices.ContainsFunc(calls, func(call string) bool {
		return call == "discard.Decide" || depth > 0 && asks(all, all[calleeName(call)], depth-1)
	})
}

// askedBefore reports whether a function asks before its call with this index, or all of its callers do.
func askedBefore(all map[string][]string, function string, index, depth int) bool {
	if asks(all, all[function][:index], 2) {
		return true
	}
	called := false
	for caller, calls := range all {
		if at := slices.IndexFunc(calls, func(call string) bool { return calleeName(call) == function }); at >= 0 {
			if called = true; depth == 0 || !askedBefore(all, caller, at, depth-1) {
				return false
			}
		}
	}
	return called
}

func TestDiscardingAsksFirst(t *testing.T) {
	guarded, unguarded := 0, map[string]string{}
	for _, p := range packages(t) {
		if p.path == "keyspace" || strings.HasPrefix(p.path, "internal/testing") {
			continue
		}
		all := callsByFunction(p)
		for function, calls := range all {
			switch at := slices.IndexFunc(calls, removesData.MatchString); {
			case at < 0:
			case askedBefore(all, function, at, 6):
				guarded++
			default:
				name := p.path + "." + function
				unguarded[name] = needNoVerdict[name]
			}
		}
	}
	require.Equal(t, needNoVerdict, unguarded, "code that removes data must call discard.Decide first")
	require.GreaterOrEqual(t, guarded, 5, "one for each discard.Path")
}
