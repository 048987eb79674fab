package arch

// layers orders the main packages, from the lowest. Each may depend only on earlier rows, whether
// directly or through other packages. That also constrains every package that it imports.
var layers = [][]string{
	{"slots", "resp", "arena"},
	{"config", "migration", "object", "metrics"},
	{"keyspace", "pubsub", "tracking", "cluster", "rdb"},
	{"aof", "replication", "gossip"},
	{"internal/command/core"},
	{"server", "command"},
	{"cli"},
	{"clustertest"},
	{"cmd", "bench"},
}

// staysBelow applies to all other packages. It maps a folder to the lowest layer that its packages must not
// depend on. The innermost folder decides.
var staysBelow = map[string]string{
	"internal":              "server",
	"internal/sys":          "slots",
	"internal/encoding":     "slots",
	"internal/netx":         "keyspace",
	"internal/admin":        "internal/command/core",
	"internal/admin/assess": "cli", // runs a server
	"internal/admin/local":  "cli", // runs servers
	"internal/admin/replay": "cli", // runs a server
	"gossip":                "internal/command/core",
	"replication":           "server",
	"migration":             "server",
	"cmd":                   "cmd",
	"bench":                 "bench",
}

// tools are parts of internal that run servers, or tests of them, and that nothing of the server imports.
var tools = []string{"internal/testing"}

// toolUsers may import tools outside of tests.
var toolUsers = []string{"clustertest", "bench", "internal/testing/difftest", "internal/testing/clients", "internal/testing/talks", "internal/testing/chaos", "internal/testing/s3server", "internal/testing/testserver",
	"internal/testing/commandtest", "bench/internal/sweep"}

// familyImports lists the command families that build on another one. All others import no family.
var familyImports = map[string]string{"bitmap": "strings", "geo": "zset"}

// pure packages neither reach outside nor know the time.
var pure = []string{"slots", "cluster", "migration", "object", "internal/sentinel/monitor", "internal/autopilot",
	"internal/storage/archive/machine", "internal/sharedstate", "internal/datasafety/discard", "internal/datasafety/recency",
	"internal/datasafety/lineage", "internal/indexstate", "internal/region", "internal/control/successor"}

// impureRoots are the packages that do I/O, including everything below them. Pure packages must not import them.
var impureRoots = []string{"net", "os", "plugin", "syscall", "log", "golang.org/x/sys", "golang.org/x/net",
	"clusternode/internal/vfs", "clusternode/internal/redislog", "clusternode/internal/sys/daemon"}

// badNames say nothing of what a package is.
var badNames = []string{"util", "utils", "common", "helper", "helpers", "misc", "base", "shared", "lib", "manager", "types"}

// soleImporters names the only package that, with its subpackages, may import a path or anything below it.
// The longest path that matches decides.
var soleImporters = map[string]string{
	"github.com/hashicorp/memberlist":      "gossip",
	"go.etcd.io/raft/v3":                   "internal/sharedstate/raftdoc",
	"github.com/prometheus":                "metrics",
	"github.com/prometheus/procfs":         "internal/sys/preempt",
	"github.com/golang/geo":                "internal/search/shape",
	"github.com/peterstace/simplefeatures": "internal/search/shape",
	"github.com/sigurn/crc16":              "slots",
	"github.com/anishathalye/porcupine":    "internal/testing/chaos",
}

// clockCalls are functions of package time that read the clock or wait for it.
var clockCalls = []string{"Now", "Since", "Until", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker", "Sleep"}

// seededRand are names of math/rand/v2 that do not touch the global source.
var seededRand = []string{"New", "NewPCG", "NewChaCha8", "NewZipf", "Rand", "Source", "PCG", "ChaCha8", "Zipf"}
