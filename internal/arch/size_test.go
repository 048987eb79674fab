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

func TestServerStaysSmall(t *testing.T) {
	root, err := testserver.ModuleRoot()
	require.NoError(t, err)
	all := packages(t)
	server := all[slices.IndexFunc(all, func(p *pkg) bool { return p.path == "server" })]
	lines, fields := 0, 0
	for i, file := range server.files {
		text, err := os.ReadFile(filepath.Join(root, server.path, server.names[i]))
		require.NoError(t, err)
		lines += bytes.Count(text, []byte("\n"))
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
