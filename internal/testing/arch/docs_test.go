package arch

import (
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"unicode"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

const readmeLimit = 8000 // bytes

// page is a parsed Markdown file.
type page struct {
	links   []string // destinations of links and images
	code    []string // contents of code spans
	anchors map[string]bool
}

func parsePage(source []byte) page {
	p := page{anchors: map[string]bool{}}
	doc := goldmark.New(goldmark.WithExtensions(extension.Table)).Parser().Parse(text.NewReader(source))
	ast.Walk(doc, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Link:
			p.links = append(p.links, string(n.Destination))
		case *ast.Image:
			p.links = append(p.links, string(n.Destination))
		case *ast.CodeSpan:
			if t, ok := n.FirstChild().(*ast.Text); ok {
				p.code = append(p.code, string(t.Value(source)))
			}
		case *ast.Heading:
			base := anchor(n, source)
			name := base
			for i := 1; p.anchors[name]; i++ {
				name = fmt.Sprintf("%s-%d", base, i)
			}
			p.anchors[name] = true
		}
		return ast.WalkContinue, nil
	})
	return p
}

// anchor returns the fragment that GitHub gives a heading.
func anchor(n ast.Node, source []byte) string {
	var s string
	if t, ok := n.(*ast.Text); ok {
		s = strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
				return unicode.ToLower(r)
			}
			return -1
		}, string(t.Value(source)))
	}
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		s += anchor(child, source)
	}
	return s
}

// readPages parses all Markdown files, except those in hidden directories and installed packages.
func readPages(t *testing.T, root fs.FS) map[string]page {
	pages := map[string]page{}
	require.NoError(t, fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && name != "." && (d.Name()[0] == '.' || d.Name() == "node_modules" || d.Name() == "vendor") {
			return fs.SkipDir
		}
		if d.IsDir() || path.Ext(name) != ".md" {
			return nil
		}
		source, err := fs.ReadFile(root, name)
		pages[name] = parsePage(source)
		return err
	}))
	require.Contains(t, pages, "README.md")
	return pages
}

// brokenLinks lists the relative links whose file or heading does not exist.
func brokenLinks(root fs.FS, pages map[string]page) []string {
	var broken []string
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		for _, link := range pages[name].links {
			if !resolves(root, pages, name, link) {
				broken = append(broken, name+": "+link)
			}
		}
	}
	return broken
}

func resolves(root fs.FS, pages map[string]page, from, link string) bool {
	u, err := url.Parse(link)
	if err != nil {
		return false
	}
	if u.IsAbs() {
		return true
	}
	target := from
	if u.Path != "" {
		target = path.Join(path.Dir(from), u.Path)
	}
	if _, err := fs.Stat(root, target); err != nil {
		return false
	}
	return u.Fragment == "" || pages[target].anchors[u.Fragment]
}

// relativePath matches a path or glob pattern with at least one directory.
var relativePath = regexp.MustCompile(`^[\w.-]+(/[\w.*-]+)+$`)

// missingPaths lists the code spans that name a source path that does not exist. A source path is a Go file, or
// anything below a directory of the module's root.
func missingPaths(root fs.FS, pages map[string]page) []string {
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		for _, code := range pages[name].code {
			top, _, _ := strings.Cut(code, "/")
			if !relativePath.MatchString(code) || top == "dist" || top == "bin" { // both hold build output
				continue
			}
			if info, err := fs.Stat(root, top); (err != nil || !info.IsDir()) && path.Ext(code) != ".go" {
				continue
			}
			matches, _ := fs.Glob(root, code) // relativePath admits no malformed pattern
			// Tests often stay behind when code moves, so they match only a pattern that asks for tests.
			if !strings.HasSuffix(code, "_test.go") {
				matches = slices.DeleteFunc(matches, func(m string) bool { return strings.HasSuffix(m, "_test.go") })
			}
			if len(matches) == 0 {
				missing = append(missing, name+": "+code)
			}
		}
	}
	return missing
}

// unlistedPages lists the pages under docs/ that their index does not link to. The index is
// ARCHITECTURE.md for docs/internals/, and docs/README.md for all others. The README links to that.
func unlistedPages(pages map[string]page) []string {
	var unlisted []string
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		index, link := "docs/README.md", strings.TrimPrefix(name, "docs/")
		switch {
		case name == index:
			index, link = "README.md", name
		case within(name, "docs/internals"):
			index, link = "ARCHITECTURE.md", name
		}
		if within(name, "docs") && !slices.Contains(pages[index].links, link) {
			unlisted = append(unlisted, index+" does not list "+name)
		}
	}
	return unlisted
}

func moduleFS(t *testing.T) fs.FS {
	root, err := testserver.ModuleRoot()
	require.NoError(t, err)
	return os.DirFS(root)
}

func TestDocsLinksResolve(t *testing.T) {
	root := moduleFS(t)
	require.Empty(t, brokenLinks(root, readPages(t, root)))
}

func TestDocsSourcePathsExist(t *testing.T) {
	root := moduleFS(t)
	require.Empty(t, missingPaths(root, readPages(t, root)))
}

func TestDocsPathCheckFindsFaults(t *testing.T) {
	root := fstest.MapFS{
		"README.md":   {Data: []byte("`a/b.go` `a/b*.go` `a/c_test.go` `crypto/tls` `dist/x` `doc.go` `a/gone` `gone/b.go` `a/c*.go` `binary/pkg`\n")},
		"a/b.go":      {},
		"a/c_test.go": {},
		"binary":      {}, // go build names its output like the module
		"dist/y":      {},
	}
	require.Equal(t, []string{"README.md: a/gone", "README.md: gone/b.go", "README.md: a/c*.go"}, missingPaths(root, readPages(t, root)))
}

func TestDocsAreListed(t *testing.T) {
	require.Empty(t, unlistedPages(readPages(t, moduleFS(t))))
}

func TestDocsReadmeIsShort(t *testing.T) {
	readme, err := fs.ReadFile(moduleFS(t), "README.md")
	require.NoError(t, err)
	require.Less(t, len(readme), readmeLimit, "move details from README.md to a page under docs/")
}

func TestDocsChecksFindFaults(t *testing.T) {
	root := fstest.MapFS{
		"README.md": {Data: []byte("# Top\n[a](docs/a.md) [b](docs/a.md#the-dir-v12) [c](docs/a.md#twice-1) [d](#top) [e](https://example.com/x)\n" +
			"`[code](no.md)` [f](docs/gone.md) [g](docs/a.md#comment) ![h](gone.svg) [i](#bottom)\n")},
		"docs/a.md":           {Data: []byte("## The `dir`, v1.2\n## Twice\n## Twice\n```\n# comment\n```\n| x |\n| - |\n| [up](../README.md) [out](../../x) |\n")},
		"docs/README.md":      {Data: []byte("[a](a.md)\n")},
		"docs/b.md":           {},
		"docs/internals/c.md": {},
	}
	pages := readPages(t, root)
	require.Equal(t, []string{"README.md: docs/gone.md", "README.md: docs/a.md#comment", "README.md: gone.svg", "README.md: #bottom", "docs/a.md: ../../x"},
		brokenLinks(root, pages))
	require.Equal(t, []string{"README.md does not list docs/README.md", "docs/README.md does not list docs/b.md",
		"ARCHITECTURE.md does not list docs/internals/c.md"}, unlistedPages(pages))
}
