package arch

import (
	"errors"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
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

// check skips function bodies if info is nil.
func (c *checker) check(path string, files []*ast.File, info *types.Info) *types.Package {
	config := types.Config{Importer: c, IgnoreFuncBodies: info == nil, Error: func(error) {}}
	p, _ := config.Check(path, fset, files, info) // the skipped imports cause errors
	return p
}

func (c *checker) Import(path string) (*types.Package, error) {
	below, ours := strings.CutPrefix(path, module+"/")
	if !ours {
		return nil, errors.ErrUnsupported
	}
	if c.imported[path] == nil {
		c.imported[path] = c.check(path, c.files(below), nil)
	}
	return c.imported[path], nil
}

// typed is a package with resolved function bodies.
type typed struct {
	files []*ast.File
	scope *types.Scope
	info  *types.Info
}

func (c *checker) resolve(files []*ast.File) *typed {
	info := &types.Info{Defs: map[*ast.Ident]types.Object{}, Selections: map[*ast.SelectorExpr]*types.Selection{}}
	return &typed{files, c.check("measured", files, info).Scope(), info}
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

// selectsFrom reports whether a selection names a member of target, directly or through embedding.
func selectsFrom(sel *types.Selection, target types.Type) bool {
	t, path := deref(sel.Recv()), sel.Index()
	for ; t != target && len(path) > 1; path = path[1:] {
		t = deref(t.Underlying().(*types.Struct).Field(path[0]).Type())
	}
	return t == target
}

// measure also returns the file that uses the most members.
func (p *typed) measure(t *testing.T, name string) (c coupling, widest string) {
	require.NotNil(t, p.scope.Lookup(name), name)
	target := p.scope.Lookup(name).Type()
	c.fields = countFields(target)
	for _, file := range p.files {
		members := map[types.Object]bool{}
		for _, decl := range file.Decls {
			depends := false
			ast.Inspect(decl, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.Ident:
					if v, ok := p.info.Defs[n].(*types.Var); ok && !v.IsField() && deref(v.Type()) == target {
						depends = true
					}
				case *ast.SelectorExpr:
					if sel := p.info.Selections[n]; sel != nil && selectsFrom(sel, target) {
						depends, members[sel.Obj()] = true, true
					}
				}
				return true
			})
			if gen, ok := decl.(*ast.GenDecl); depends && (!ok || gen.Tok != token.TYPE) { // a variable may hold functions
				c.functions++
			}
		}
		if len(members) > c.membersPerFile {
			c.membersPerFile, widest = len(members), filepath.Base(fset.Position(file.Pos()).Filename)
		}
	}
	return c, widest
}

func TestCouplingOfCentralTypes(t *testing.T) {
	testrun.Tier2(t)
	c, resolved := newChecker(t), map[string]*typed{}
	for _, row := range centralTypes {
		if resolved[row.pkg] == nil {
			resolved[row.pkg] = c.resolve(c.files(row.pkg))
		}
		name := row.pkg + "." + row.name
		got, widest := resolved[row.pkg].measure(t, row.name)
		t.Logf("%s: %+v in %s", name, got, widest)
		assert.Positive(t, got.membersPerFile, name)
		assert.LessOrEqual(t, got.fields, row.limit.fields, "fields of %s; see coupling.go", name)
		assert.LessOrEqual(t, got.functions, row.limit.functions, "functions that depend on %s; see coupling.go", name)
		assert.LessOrEqual(t, got.membersPerFile, row.limit.membersPerFile, "members of %s in %s; see coupling.go", name, widest)
	}
}

func TestCouplingOfPackages(t *testing.T) {
	testrun.Tier2(t)
	c, hosts := newChecker(t), 0
	for _, p := range c.all {
		if isTool(p.path) {
			continue
		}
		limit := maxImports
		if p.path == "server" {
			limit = maxServerImports
		}
		assert.LessOrEqual(t, len(p.ownImports()), limit, "imports of %s; see coupling.go", p.path)

		declared, err := c.Import(module + "/" + p.path)
		require.NoError(t, err)
		for _, name := range declared.Scope().Names() {
			if host, ok := declared.Scope().Lookup(name).Type().Underlying().(*types.Interface); ok && strings.HasSuffix(strings.ToLower(name), "host") {
				hosts++
				assert.LessOrEqual(t, host.NumMethods(), maxHostMethods, "methods of %s.%s; see coupling.go", p.path, name)
			}
		}
	}
	require.Positive(t, hosts)
}

func TestCouplingCannotBeHidden(t *testing.T) {
	for _, source := range []string{
		`type T struct{ a, b int }; func (t *T) sum() int { return t.a + t.b }`,
		`type T struct{ a, b int }; func sum(t *T) int { return t.a + t.b }`,
		`type T struct{ a, b int }; type U = T; var sum = func(t *U) int { return t.a + t.b }`,
		`type T struct{ a, b int }; type host struct{ t *T }; func (h host) sum() int { return h.t.a + h.t.b }`,
		`type T struct{ a, b int }; type host struct{ *T }; func (h host) sum() int { return h.a + h.b }`,
		`type T struct{ *part }; type part struct{ a, b int }; func (t *T) sum() int { return t.a + t.b }`,
		`import "clusternode/slots"; type T struct{ slots.Range }; func (t *T) one() bool { return t.First == t.Last }`,
	} {
		file, err := parser.ParseFile(fset, "x.go", "package x; "+source+"; func unrelated() {}", 0)
		require.NoError(t, err)
		got, _ := newChecker(t).resolve([]*ast.File{file}).measure(t, "T")
		assert.Equal(t, coupling{fields: 2, functions: 1, membersPerFile: 2}, got, source)
	}
}
