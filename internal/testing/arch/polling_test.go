package arch

import (
	"go/ast"
	"go/parser"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var testifyPolling = regexp.MustCompile(`\b(require|assert)\.Eventually`)

func TestTestsWaitWithPackagePoll(t *testing.T) {
	for _, p := range packages(t) {
		if p.path == "internal/testing/poll" {
			continue
		}
		pattern := "*_test.go"
		if isTool(p.path) || within(p.path, "bench") {
			pattern = "*.go"
		}
		files, err := filepath.Glob(filepath.Join(moduleRoot, p.path, pattern))
		require.NoError(t, err)
		for _, file := range files {
			source, err := os.ReadFile(file)
			require.NoError(t, err)
			assert.Empty(t, pollingHelpers(t, string(source)), "%s: use internal/testing/poll", file)
		}
	}
}

func TestPollingHelpersAreFound(t *testing.T) {
	require.Equal(t, []string{"until"}, pollingHelpers(t, `package p
		func until(done func() bool) { for !done() { time.Sleep(1) } }
		func load(write func()) { for { write(); time.Sleep(1) } }`))
	require.NotEmpty(t, pollingHelpers(t, "require."+"Eventually(t, done, 1, 1)"))
}

// pollingHelpers returns the uses of testify's polling, and the functions that sleep between calls of a condition
// that they receive as a parameter.
func pollingHelpers(t *testing.T, source string) (found []string) {
	if strings.Contains(source, ".Eventually") {
		found = testifyPolling.FindAllString(source, -1)
	}
	if !strings.Contains(source, "time.Sleep") {
		return found
	}
	file, err := parser.ParseFile(fset, "", source, parser.SkipObjectResolution)
	require.NoError(t, err)
	for _, decl := range file.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok {
			continue
		}
		for _, param := range f.Type.Params.List {
			if isCondition(param) && sleepsBetweenCalls(f, param.Names[0].Name) {
				found = append(found, f.Name.Name)
			}
		}
	}
	return found
}

var conditionType = regexp.MustCompile(`^func\(.*\) (bool|error|string)$`)

func isCondition(param *ast.Field) bool {
	return len(param.Names) > 0 && conditionType.MatchString(types.ExprString(param.Type))
}

func sleepsBetweenCalls(f *ast.FuncDecl, name string) bool {
	for n := range ast.Preorder(f) {
		switch n.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			if containsCall(n, name) && containsCall(n, "time.Sleep") {
				return true
			}
		}
	}
	return false
}

func containsCall(root ast.Node, name string) bool {
	for n := range ast.Preorder(root) {
		if call, ok := n.(*ast.CallExpr); ok && types.ExprString(call.Fun) == name {
			return true
		}
	}
	return false
}
