package arch

import (
	"errors"
	"go/ast"
	"go/build"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// checker resolves the module's own types from source, as on Linux. It skips all other imports,
// which would need a build, so it misses a value that passes through a type such as atomic.Pointer.
type checker struct {
	all      []*pkg
	imported map[string]*types.Package
}

func newChecker(t *testing.T) *checker { return &checker{packages(t), map[string]*types.Package{}} }

func (c *checker) files(pkgPath string) (files []*ast.File) {
	linux := build.Default
	linux.GOOS, linux.GOARCH = "linux", "amd64"
	for _, p := range c.all {
		if p.path != pkgPath {
			continue
		}
		for i, name := range p.names {
			if ok, _ := linux.MatchFile(filepath.Join(moduleRoot, p.path), name); ok {
				files = append(files, p.files[i])
			}
		}
	}
	return files
}

func (c *checker) Import(path string) (*types.Package, error) {
	below, ours := strings.CutPrefix(path, module+"/")
	if !ours {
		return nil, errors.ErrUnsupported
	}
	if c.imported[path] == nil {
		config := types.Config{Importer: c, IgnoreFuncBodies: true, Error: func(error) {}}
		c.imported[path], _ = config.Check(path, fset, c.files(below), nil) // the skipped imports cause errors
	}
	return c.imported[path], nil
}

func deref(t types.Type) types.Type {
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		t = p.Elem()
	}
	return types.Unalias(t)
}

func countFields(t types.Type, outer ...types.Type) (n int) {
	s, ok := t.Underlying().(*types.Struct)
	if !ok || slices.Contains(outer, t) {
		return 1
	}
	for f := range s.Fields() {
		if f.Embedded() {
			n += countFields(deref(f.Type()), append(outer, t)...)
		} else if f.Name() != "_" {
			n++
		}
	}
	return n
}

func TestFieldsOfCentralTypes(t *testing.T) {
	testrun.Tier2(t)
	c := newChecker(t)
	for _, row := range centralTypes {
		declared, err := c.Import(module + "/" + row.pkg)
		require.NoError(t, err)
		central := declared.Scope().Lookup(row.name)
		require.NotNil(t, central, "%s.%s", row.pkg, row.name)
		assert.LessOrEqual(t, countFields(central.Type()), row.fields, "fields of %s.%s; see limits.go", row.pkg, row.name)
	}
}

func TestHostInterfacesAreNarrow(t *testing.T) {
	testrun.Tier2(t)
	c, hosts := newChecker(t), 0
	for _, p := range c.all {
		if isTool(p.path) {
			continue
		}
		declared, err := c.Import(module + "/" + p.path)
		require.NoError(t, err)
		for _, name := range declared.Scope().Names() {
			host, isInterface := declared.Scope().Lookup(name).Type().Underlying().(*types.Interface)
			if isInterface && strings.HasSuffix(strings.ToLower(name), "host") {
				hosts++
				assert.LessOrEqual(t, host.NumMethods(), maxHostMethods, "methods of %s.%s; see limits.go", p.path, name)
			}
		}
	}
	require.Positive(t, hosts)
}
