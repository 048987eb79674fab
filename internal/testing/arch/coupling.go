package arch

// coupling measures how much code depends on a struct type. Tests do not count.
type coupling struct {
	// fields includes the fields of embedded structs, also from other packages.
	fields int
	// functions are those in its package that receive the type or use one of its members. Turning a
	// method into a function, or reaching the type through a wrapper, does not lower the count.
	functions int
	// membersPerFile is the largest number of distinct fields and methods that one file uses.
	membersPerFile int
}

// centralTypes limits the types that tend to attract every new feature. When a limit is reached, give
// a job its own type, and pass that instead. `go test -v -run Coupling` prints the current values.
var centralTypes = []struct {
	pkg, name string
	limit     coupling
}{
	{"server", "Server", coupling{fields: 42, functions: 740, membersPerFile: 75}},
	{"server", "worker", coupling{fields: 32, functions: 350, membersPerFile: 84}},
	{"server", "conn", coupling{fields: 64, functions: 360, membersPerFile: 45}},
	{"cli", "session", coupling{fields: 15, functions: 100, membersPerFile: 22}},
	{"internal/access/proxy", "session", coupling{fields: 52, functions: 130, membersPerFile: 45}},
	{"cluster", "Machine", coupling{fields: 50, functions: 460, membersPerFile: 80}},
	{"cluster", "core", coupling{fields: 28, functions: 760, membersPerFile: 32}},
}

// maxHostMethods limits each interface whose name ends in Host, including embedded methods. Code that
// leaves package server must not take the whole server with it.
const maxHostMethods = 14

// These limit how many packages of the module one package imports. Package server connects the others.
const (
	maxImports       = 24
	maxServerImports = 63
)
