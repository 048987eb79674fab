package arch

import (
	"bytes"
	"go/ast"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// Limits of package server, without its tests. Work that needs no connection or worker belongs in a package of its own.
const (
	maxServerLines  = 17_000
	maxServerFields = 65
)

// maxCLILines limits package cli, without its tests. It has the options and output of the tools; their engines belong
// in internal/admin.
const maxCLILines = 6000

// measure returns a package and its number of lines.
func measure(t *testing.T, path string) (p *pkg, lines int) {
	root, err := testserver.ModuleRoot()
	require.NoError(t, err)
	all := packages(t)
	p = all[slices.IndexFunc(all, func(p *pkg) bool { return p.path == path })]
	for _, name := range p.names {
		text, err := os.ReadFile(filepath.Join(root, path, name))
		require.NoError(t, err)
		lines += bytes.Count(text, []byte("\n"))
	}
	return p, lines
}

func TestCLIStaysSmall(t *testing.T) {
	_, lines := measure(t, "cli")
	require.Positive(t, lines)
	require.LessOrEqual(t, lines, maxCLILines)
}

func TestServerStaysSmall(t *testing.T) {
	server, lines := measure(t, "server")
	fields := 0
	for _, file := range server.files {
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok && spec.Name.Name == "Server" {
				fields = spec.Type.(*ast.StructType).Fields.NumFields()
			}
			return true
		})
	}
	t.Logf("%d lines, %d fields", lines, fields)
	require.Positive(t, fields)
	require.LessOrEqual(t, lines, maxServerLines)
	require.LessOrEqual(t, fields, maxServerFields)
}
