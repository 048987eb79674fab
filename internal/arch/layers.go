package arch

// layers lists the packages by their path below the module, the ones that import nothing first. A name with a slash at its
// end stands for everything below it that is not listed itself.
var layers = [][]string{
	{"internal/"},
	{"slots", "resp", "arena"},
	{"config", "migration", "object", "metrics", "internal/admin/client"},
	{"internal/autopilot", "internal/netx/pausing", "internal/datatype", "internal/observe/health", "internal/netx/listen", "internal/netx/outlimit", "internal/netx/tlsstate"},
	{"keyspace", "pubsub", "tracking", "cluster", "rdb", "internal/datatype/json/document"},
	{"aof", "replication", "gossip", "internal/sentinel/monitor", "internal/script", "internal/script/locks", "internal/observe/watchdog", "internal/admin/dumpconv", "internal/datatype/json/jsonpath"},
	{"command", "internal/datasafety/retained", "internal/admin/topology", "internal/sentinel", "replication/replstate", "gossip/member", "internal/admin/filecheck"},
	{"internal/proxy", "internal/admin/monitor", "internal/admin/scale", "internal/admin/configure", "internal/admin/rolling", "internal/admin/compare", "internal/datatype/", "internal/acl", "internal/script/store", "internal/observe/latency", "internal/observe/hotkeys", "internal/observe/meminfo", "internal/observe/web", "internal/snapshot", "internal/admin/backup", "internal/admin/datasync"},
	{"internal/datatype/all", "internal/appendonly", "internal/sharedstate/sharing", "internal/netx/openfiles", "replication/failover"},
	{"migration/transfer", "replication/primary", "replication/replica"},
	{"server"},
	{"internal/admin/replay"},
	{"cli", "internal/admin/local"},
	{"clustertest"},
	{"cmd/", "bench/load"},
	{"bench"},
}

// tools are parts of internal that run servers, or tests of them, and that nothing of the server imports.
var tools = []string{"internal/testing", "internal/arch"}

// toolUsers may import tools outside of tests.
var toolUsers = []string{"clustertest", "bench", "internal/testing/difftest", "internal/testing/clients", "internal/testing/talks", "internal/testing/chaos"}

// pure packages neither reach outside nor know the time.
var pure = []string{"slots", "cluster", "migration", "object", "internal/sentinel/monitor", "internal/autopilot", "internal/sharedstate", "internal/datasafety/discard"}

// impureRoots are the packages that do I/O, including everything below them. Pure packages must not import them.
var impureRoots = []string{"net", "os", "plugin", "syscall", "log", "golang.org/x/sys", "golang.org/x/net",
	"clusternode/internal/vfs", "clusternode/internal/redislog", "clusternode/internal/sys/daemon"}

// badNames say nothing of what a package is.
var badNames = []string{"util", "utils", "common", "helper", "helpers", "misc", "base", "shared", "lib", "manager", "types"}

// soleImporters names the only package that, with its subpackages, may import a path or anything below it.
var soleImporters = map[string]string{
	"github.com/hashicorp/memberlist":   "gossip",
	"go.etcd.io/raft/v3":                "internal/sharedstate/raftdoc",
	"github.com/prometheus":             "metrics",
	"github.com/sigurn/crc16":           "slots",
	"github.com/anishathalye/porcupine": "internal/testing/chaos",
}

// clockCalls are functions of package time that read the clock or wait for it.
var clockCalls = []string{"Now", "Since", "Until", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker", "Sleep"}

// seededRand are names of math/rand/v2 that do not touch the global source.
var seededRand = []string{"New", "NewPCG", "NewChaCha8", "NewZipf", "Rand", "Source", "PCG", "ChaCha8", "Zipf"}
