package arch

// centralTypes limits the fields of the types that tend to attract every new feature. The fields of embedded structs
// count too. When a limit is reached, give a job its own type, and pass that instead.
var centralTypes = []struct {
	pkg, name string
	fields    int
}{
	{"server", "Server", 42},
	{"server", "worker", 32},
	{"server", "conn", 64},
	{"cli", "session", 15},
	{"internal/access/proxy", "session", 52},
	{"cluster", "Machine", 50},
	{"cluster", "core", 28},
}

// maxHostMethods limits each interface whose name ends in Host, including embedded methods. Code that
// leaves package server must not take the whole server with it.
const maxHostMethods = 14
