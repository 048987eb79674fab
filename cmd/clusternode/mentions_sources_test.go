package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// passage is text that users read: a string of the product's code, or a line of another file.
type passage struct {
	at, text string
	message  bool // it is from the code, where names are not marked with backquotes
	code     bool // it is a line of a script or of a code block
}

// unread are the folders that have no text for users.
var unread = []string{"testdata", "node_modules", "vendor", "dist", "bin", "bench", "testing"}

func readPassages(t *testing.T, root fs.FS) (all []passage) {
	require.NoError(t, fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if name != "." && (d.Name()[0] == '.' || slices.Contains(unread, d.Name())) {
				return fs.SkipDir
			}
			return nil
		}
		isCode := path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go")
		isText := slices.Contains([]string{".md", ".yml", ".yaml", ".tpl", ".txt", ".conf", ".service", ".js", ".html"}, path.Ext(name))
		if !isCode && !isText || strings.Contains(name, ".min.") {
			return nil
		}
		source, err := fs.ReadFile(root, name)
		if isCode {
			all = append(all, goPassages(t, name, source)...)
		} else {
			all = append(all, linePassages(name, string(source))...)
		}
		return err
	}))
	return all
}

var continuedLine = regexp.MustCompile(`\\\n\s*`)

func linePassages(name, source string) (all []passage) {
	fenced, code, pending := false, false, ""
	for i, line := range strings.Split(source, "\n") {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			fenced = !fenced
			code = fenced && !strings.HasSuffix(line, "```text") // That marks output.
			continue
		}
		if start, continues := strings.CutSuffix(line, `\`); continues {
			pending += start
			continue
		}
		at := fmt.Sprint(name, ":", i+1)
		all = append(all, passage{at: at, text: pending + line, code: code, message: path.Ext(name) != ".md"})
		pending = ""
	}
	return all
}

// goPassages returns the string literals, and the command lines that package topology is asked to format.
func goPassages(t *testing.T, name string, source []byte) (all []passage) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	require.NoError(t, err)
	add := func(n ast.Node, text string) {
		all = append(all, passage{at: fmt.Sprint(name, ":", files.Position(n.Pos()).Line), text: continuedLine.ReplaceAllString(text, ""), message: true})
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ImportSpec:
			return false
		case *ast.BasicLit:
			if text, ok := stringOf(n); ok {
				add(n, text)
			}
		case *ast.CallExpr:
			if words := advisedWords(n); words != nil {
				add(n, "`clusternode cluster "+strings.Join(words, " ")+"`")
			}
		}
		return true
	})
	return all
}

func stringOf(e ast.Expr) (string, bool) {
	literal, ok := e.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return "", false
	}
	text, err := strconv.Unquote(literal.Value)
	return text, err == nil
}

// advisedWords returns the constant arguments of topology.CommandLine or View.Command, from the subcommand on.
func advisedWords(call *ast.CallExpr) (words []string) {
	args := call.Args
	switch function := fmt.Sprint(call.Fun); {
	case strings.Contains(function, "CommandLine") && len(args) > 1:
		args = args[1:]
	case !strings.HasSuffix(function, " Command}") || strings.Contains(function, "exec") || len(args) == 0:
		return nil
	}
	if _, ok := stringOf(args[0]); !ok {
		return nil
	}
	for _, arg := range args {
		if word, ok := stringOf(arg); ok {
			words = append(words, word)
		}
	}
	return words
}
