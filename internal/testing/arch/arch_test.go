package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	module     = "clusternode"
	moduleRoot = "../../.."
)

// leastStory is how many bytes a package comment has at least; a title alone tells nobody where to start.
const leastStory = 300

// pkg is one folder of Go files.
type pkg struct {
	path  string // below the module
	files []*ast.File
	names []string // of the files, in the same order
}

// packages returns every package of the module, without its tests. Callers must not change them.
func packages(t *testing.T) []*pkg {
	all, err := parseOnce()
	require.NoError(t, err)
	require.Greater(t, len(all), 5)
	return all
}

var (
	fset      = token.NewFileSet()
	parseOnce = sync.OnceValues(func() ([]*pkg, error) { return parseTree(moduleRoot) })
)

func parseTree(root string) ([]*pkg, error) {
	byPath := map[string]*pkg{}
	err := filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata") && file != root {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return nil
		}
		rel, err := filepath.Rel(root, file)
		if err != nil {
			return err
		}
		f, err := parser.ParseFile(fset, file, nil, parser.ParseComments)
		if os.IsNotExist(err) {
			return nil // an editor's file that came and went
		}
		if err != nil {
			return err
		}
		dir := path.Dir(filepath.ToSlash(rel))
		if byPath[dir] == nil {
			byPath[dir] = &pkg{path: dir}
		}
		byPath[dir].files = append(byPath[dir].files, f)
		byPath[dir].names = append(byPath[dir].names, path.Base(rel))
		return nil
	})
	var out []*pkg
	for _, p := range byPath {
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b *pkg) int { return strings.Compare(a.path, b.path) })
	return out, err
}

// imports lists what the package imports: paths below the module as they are, others with their full name.
func (p *pkg) imports() []string {
	var out []string
	for _, f := range p.files {
		for _, im := range f.Imports {
			out = append(out, strings.Trim(im.Path.Value, `"`))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// ownImports lists the imports from this module, by their path below it.
func (p *pkg) ownImports() (own []string) {
	for _, im := range p.imports() {
		if below, ours := strings.CutPrefix(im, module+"/"); ours {
			own = append(own, below)
		}
	}
	return own
}

// layer is the row of a package in layers, and -1 for any other.
func layer(pkgPath string) int {
	return slices.IndexFunc(layers, func(row []string) bool { return slices.Contains(row, pkgPath) })
}

// ceiling is the lowest layer that a package must not depend on, or -1 if no rule covers it.
func ceiling(pkgPath string) int {
	for dir := pkgPath; dir != "."; dir = path.Dir(dir) {
		if above, ok := staysBelow[dir]; ok && layer(pkgPath) < 0 {
			return layer(above)
		}
		if own := layer(dir); own >= 0 {
			return own
		}
	}
	return -1
}

// upwardChain returns a chain of imports that leads from a package to its ceiling or above, or nil.
func upwardChain(graph map[string][]string, from string) []string {
	limit, seen := ceiling(from), map[string]bool{}
	for queue := [][]string{{from}}; len(queue) > 0; queue = queue[1:] {
		for _, im := range graph[queue[0][len(queue[0])-1]] {
			if seen[im] || isTool(im) {
				continue
			}
			seen[im] = true
			chain := append(slices.Clone(queue[0]), im)
			if layer(im) >= limit {
				return chain
			}
			queue = append(queue, chain)
		}
	}
	return nil
}

// within reports whether a package path is root or lies below it.
func within(pkgPath, root string) bool { return strings.HasPrefix(pkgPath+"/", root+"/") }

func isTool(pkgPath string) bool {
	return slices.ContainsFunc(tools, func(tool string) bool { return within(pkgPath, tool) })
}

// importBan returns the rule that forbids an import, or "" if it is allowed.
func importBan(pkgPath, im string) string {
	var longest string
	for root := range soleImporters {
		if within(im, root) && len(root) > len(longest) {
			longest = root
		}
	}
	if user := soleImporters[longest]; user != "" && !within(pkgPath, user) {
		return "only " + user + " may import it"
	}
	below, ours := strings.CutPrefix(im, module+"/")
	if !ours {
		return ""
	}
	if isTool(below) && !slices.Contains(toolUsers, pkgPath) {
		return "it is for tests and measurements"
	}
	if isFamily(pkgPath) && isFamily(below) && familyImports[path.Base(pkgPath)] != path.Base(below) {
		return "a family imports no other; move what they share to internal/command/core"
	}
	return ""
}

// isFamily reports whether a package is a family of commands.
func isFamily(pkgPath string) bool {
	dir, name := path.Split(pkgPath)
	return dir == "internal/command/" && !slices.Contains([]string{"core", "families", "errtext"}, name)
}

func TestImportsGoDown(t *testing.T) {
	graph := map[string][]string{}
	for _, p := range packages(t) {
		graph[p.path] = p.ownImports()
	}
	for _, p := range packages(t) {
		if ceiling(p.path) < 0 {
			t.Errorf("%s has no place in layers.go", p.path)
			continue
		}
		if chain := upwardChain(graph, p.path); chain != nil && !isTool(p.path) {
			t.Errorf("%s: imports go down only, see layers.go", strings.Join(chain, " imports "))
		}
		for _, im := range p.imports() {
			if ban := importBan(p.path, im); ban != "" {
				t.Errorf("%s imports %s: %s", p.path, im, ban)
			}
		}
	}
}

// A rule with a misspelled or outdated path would never fire.
func TestEveryRuleCanFire(t *testing.T) {
	imports := map[string][]string{}
	for _, p := range packages(t) {
		imports[p.path] = p.imports()
	}
	for _, dir := range slices.Concat(tools, slices.Concat(layers...), slices.Collect(maps.Keys(staysBelow))) {
		require.True(t, slices.ContainsFunc(slices.Collect(maps.Keys(imports)), func(p string) bool { return within(p, dir) }), dir)
	}
	for _, name := range slices.Concat(toolUsers, pure) {
		require.Contains(t, imports, name, "layers.go names a package that does not exist")
	}
	for root, user := range soleImporters {
		at := slices.IndexFunc(imports[user], func(im string) bool { return within(im, root) })
		require.GreaterOrEqual(t, at, 0, "%s does not import %s", user, root)
		require.NotEmpty(t, importBan("server", imports[user][at]), root)
	}
	for _, c := range [][2]string{
		{"server", "github.com/prometheus/common/expfmt"},
		{"server", "clusternode/internal/testing/chaos"},
		{"internal/command/hash", "clusternode/internal/command/strings"},
		{"server", "clusternode/internal/testing/chaos/sub"},
	} {
		require.NotEmpty(t, importBan(c[0], c[1]), "%s imports %s", c[0], c[1])
	}
}

func TestUpwardImportsAreFound(t *testing.T) {
	for _, chain := range [][]string{
		{"keyspace", "server"},
		{"keyspace", "cluster"},
		{"keyspace", "internal/new", "cluster"},
		{"cluster", "gossip"},
		{"gossip", "internal/command/core"},
		{"internal/encoding/glob", "resp"},
		{"internal/new", "server"},
		{"replication/new", "server"},
		{"internal/admin/new", "internal/admin/replay", "server"},
	} {
		graph := map[string][]string{}
		for i, im := range chain[1:] {
			graph[chain[i]] = []string{im}
		}
		require.Equal(t, chain, upwardChain(graph, chain[0]))
	}
	require.Equal(t, -1, ceiling("utils"))
}

func TestPurePackagesDoNotAct(t *testing.T) {
	for _, p := range packages(t) {
		if !slices.Contains(pure, p.path) {
			continue
		}
		for _, im := range p.imports() {
			if impure(im) {
				t.Errorf("%s imports %s", p.path, im)
			}
		}
		for i, f := range p.files {
			for _, call := range impureUses(f) {
				t.Errorf("%s/%s uses %s: time and seeds come in as arguments", p.path, p.names[i], call)
			}
		}
	}
}

// impure says whether an import reaches outside the process; net/netip only names addresses.
func impure(im string) bool {
	switch im {
	case "net/netip":
		return false
	case "math/rand", "crypto/rand", "io/ioutil":
		return true
	}
	return slices.ContainsFunc(impureRoots, func(root string) bool { return within(im, root) })
}

// impureUses finds uses of the clock and of the global random source.
func impureUses(f *ast.File) []string {
	local := map[string]string{} // name in the file -> import path
	for _, im := range f.Imports {
		full := strings.Trim(im.Path.Value, `"`)
		name := path.Base(full)
		if full == "math/rand/v2" {
			name = "rand"
		}
		if im.Name != nil {
			name = im.Name.Name
		}
		local[name] = full
	}
	var found []string
	ast.Inspect(f, func(n ast.Node) bool {
		sel, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		id, ok := sel.X.(*ast.Ident)
		if !ok || id.Obj != nil { // a variable of that name shadows the import
			return true
		}
		switch local[id.Name] {
		case "time":
			if slices.Contains(clockCalls, sel.Sel.Name) {
				found = append(found, "time."+sel.Sel.Name)
			}
		case "math/rand/v2":
			if !slices.Contains(seededRand, sel.Sel.Name) {
				found = append(found, "rand."+sel.Sel.Name)
			}
		}
		return true
	})
	return found
}

func TestEveryPackageHasItsStory(t *testing.T) {
	for _, p := range packages(t) {
		at := slices.Index(p.names, "doc.go")
		if at < 0 {
			t.Errorf("%s has no doc.go", p.path)
			continue
		}
		doc := p.files[at].Doc.Text()
		name := path.Base(p.path)
		if !strings.HasPrefix(doc, "Package "+name+" ") && !strings.HasPrefix(doc, "Command "+name+" ") {
			t.Errorf("%s/doc.go begins neither with \"Package %s\" nor \"Command %s\"", p.path, name, name)
		}
		if len(doc) < leastStory {
			t.Errorf("%s/doc.go tells its story in %d bytes, less than %d", p.path, len(doc), leastStory)
		}
	}
}

func TestPackageNamesSayWhatTheyAre(t *testing.T) {
	for _, p := range packages(t) {
		for part := range strings.SplitSeq(p.path, "/") {
			if slices.Contains(badNames, part) {
				t.Errorf("%s: %q says nothing", p.path, part)
			}
		}
	}
}

// TestTheTestItself plants what the checks have to find.
func TestTheTestItself(t *testing.T) {
	f, err := parser.ParseFile(token.NewFileSet(), "x.go", `package x
import ("time"; clock "time"; "math/rand/v2")
var a = time.Now
var b = clock.Since
var c = rand.IntN(3)
var d = rand.New(rand.NewPCG(1, 2))
var e time.Duration
func g(time struct{ Now int }) int { return time.Now }
`, 0)
	require.NoError(t, err)
	require.Equal(t, []string{"time.Now", "time.Since", "rand.IntN"}, impureUses(f))
	for _, im := range []string{"net", "net/http", "os", "os/exec", "math/rand", "crypto/rand", "log/syslog", "golang.org/x/sys/unix", "clusternode/internal/vfs"} {
		require.True(t, impure(im), im)
	}
	for _, im := range []string{"net/netip", "math/rand/v2", "time", "errors", "clusternode/slots"} {
		require.False(t, impure(im), im)
	}
}
