// Command apicheck compares two versions of a module's Go API, as written by apidiff -m -w. It prints one line per
// change, which starts with "incompatible: " or "compatible: ".
//
// It is apidiff with one addition. apidiff looks at one package at a time, so it calls a type changed if a public
// package replaces it with an alias of an internal type, although every program still compiles. It also does not
// look at the fields and methods behind such an alias. apicheck compares these types as if the public package
// declared them, so their members stay frozen.
//
// It has a module of its own, which keeps its dependencies out of the product's.
package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"go/token"
	"go/types"
	"io/fs"
	"log"
	"os"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: apicheck OLD NEW")
	}
	before, err := readModule(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	after, err := readModule(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	for _, line := range compare(before, after) {
		fmt.Println(line)
	}
}

func compare(before, after *apidiff.Module) (lines []string) {
	adoptAliases(before)
	adoptAliases(after)
	for _, change := range apidiff.ModuleChanges(before, after).Changes {
		kind := "incompatible: "
		if change.Compatible {
			kind = "compatible: "
		}
		lines = append(lines, kind+change.Message)
	}
	return lines
}

func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }

// readModule reads the public packages from a ZIP archive, which has the export data of each package in PATH.x.
func readModule(file string) (*apidiff.Module, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", file, err)
	}
	defer archive.Close()
	name, err := fs.ReadFile(archive, "module")
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", file, err)
	}
	module := &apidiff.Module{Path: string(name)}
	for _, entry := range archive.File {
		path, isPackage := strings.CutSuffix(entry.Name, ".x")
		if !isPackage || isInternal(path) {
			continue
		}
		data, err := fs.ReadFile(archive, entry.Name)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", file, err)
		}
		pkg, err := gcexportdata.Read(bytes.NewReader(data), token.NewFileSet(), map[string]*types.Package{}, path)
		if err != nil {
			return nil, fmt.Errorf("reading %s in %s: %w", path, file, err)
		}
		module.Packages = append(module.Packages, pkg)
	}
	return module, nil
}

// typeName identifies a declaration by its import path and name.
type typeName struct{ path, name string }

// adoptAliases gives each internal type that has a public alias the package and the name of that alias.
func adoptAliases(module *apidiff.Module) {
	aliases := map[typeName]*types.TypeName{}
	for _, pkg := range module.Packages {
		for _, name := range pkg.Scope().Names() {
			alias, isType := pkg.Scope().Lookup(name).(*types.TypeName)
			if !isType || !alias.Exported() || !alias.IsAlias() {
				continue
			}
			named, isNamed := types.Unalias(alias.Type()).(*types.Named)
			if isNamed && named.Obj().Pkg() != nil && isInternal(named.Obj().Pkg().Path()) {
				aliases[typeName{named.Obj().Pkg().Path(), named.Obj().Name()}] = alias
			}
		}
	}
	// Each package has its own copy of the declarations that it refers to.
	for _, pkg := range module.Packages {
		for _, imported := range pkg.Imports() {
			for _, name := range imported.Scope().Names() {
				declared, isType := imported.Scope().Lookup(name).(*types.TypeName)
				if alias := aliases[typeName{imported.Path(), name}]; isType && alias != nil {
					adopt(declared, alias)
				}
			}
		}
	}
}

// adopt moves a declaration to the package of its alias. It also moves the methods, because the package is part of
// their identity and of their name in a report.
func adopt(declared, alias *types.TypeName) {
	*declared = *types.NewTypeName(declared.Pos(), alias.Pkg(), alias.Name(), declared.Type())
	named := declared.Type().(*types.Named)
	methods := named.Methods()
	if iface, isInterface := named.Underlying().(*types.Interface); isInterface {
		methods = iface.ExplicitMethods()
	}
	for method := range methods {
		*method = *types.NewFunc(method.Pos(), alias.Pkg(), method.Name(), method.Signature())
	}
}
