package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
)

const declarations = `
type Ctx struct{ Args []string; Env Env }
func (*Ctx) Bind(db int) {}
type Env interface{ Replica() bool }
type Flags uint32
type Sealed interface{ seal() }
func (Flags) seal() {}
`

// export writes a module with the given files, and reads its API as .ci/release does.
func export(t *testing.T, tool string, files map[string]string) *apidiff.Module {
	dir := t.TempDir()
	files["go.mod"] = "module m\ngo 1.27.0"
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write := exec.Command(tool, "-m", "-w", "api", "m")
	write.Dir = dir
	if out, err := write.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	module, err := readModule(filepath.Join(dir, "api"))
	if err != nil {
		t.Fatal(err)
	}
	return module
}

// A type that moves behind an alias is unchanged, and every change to its members is still found.
func TestTypesBehindAliasesStayFrozen(t *testing.T) {
	path, err := exec.Command("go", "tool", "-n", "apidiff").Output()
	if err != nil {
		t.Fatal(err)
	}
	tool := strings.TrimSpace(string(path))
	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"Args []string;", "", "incompatible: ./command.Ctx.Args: removed"},
		{"Args []string", "Args []int", "incompatible: ./command.Ctx.Args: changed from []string to []int"},
		{"func (*Ctx) Bind(db int) {}", "", "incompatible: ./command.(*Ctx).Bind: removed"},
		{"db int", "db uint", "incompatible: ./command.(*Ctx).Bind: changed from func(int) to func(uint)"},
		{"Replica() bool", "Replica() bool; Role()", "incompatible: ./command.Env.Role: added"},
		{"Flags uint32", "Flags uint8", "incompatible: ./command.Flags: changed from uint32 to uint8"},
		{"func (Flags) seal() {}", "", "incompatible: ./command.Flags: no longer implements ./command.Sealed"},
		{"type Flags", "func (*Ctx) More() {}\ntype Flags", "compatible: ./command.(*Ctx).More: added"},
		{"type Flags", "func More() {}\ntype Flags", ""},
	} {
		before := export(t, tool, map[string]string{
			"command/c.go": "package command" + declarations,
			"server/s.go":  `package server; import "m/command"; func Run(*command.Ctx) {}`,
		})
		after := export(t, tool, map[string]string{
			"internal/core/c.go": "package core" + strings.Replace(declarations, c.from, c.to, 1),
			"command/c.go": `package command; import "m/internal/core"
				type (Ctx = core.Ctx; Env = core.Env; Flags = core.Flags; Sealed = core.Sealed)`,
			"server/s.go": `package server; import "m/internal/core"; func Run(*core.Ctx) {}`,
		})
		if got := strings.Join(compare(before, after), "\n"); got != c.want {
			t.Errorf("%q replaced by %q:\nwant %s\ngot  %s", c.from, c.to, c.want, got)
		}
	}
}
