package hyperloglog

import "clusternode/internal/command/core"

func init() { core.Document("hyperloglog", hyperLogLogDocs) }

// hyperLogLogDocs documents Specs.
var hyperLogLogDocs = map[string]core.DocEntry{
	"pfadd":      {Since: "2.8.9", Complexity: "O(N), N the elements", Summary: "Adds elements to a HyperLogLog, creating it if needed.", Args: "key:key0 [element...]"},
	"pfcount":    {Since: "2.8.9", Complexity: "O(N), N the keys", Summary: "The estimated cardinality of the union of HyperLogLogs.", Args: "key:key0..."},
	"pfdebug":    {Since: "2.8.9", Complexity: "N/A", Summary: "Inspects the internal representation of a HyperLogLog.", Sys: true, Args: "subcommand key:key0"},
	"pfmerge":    {Since: "2.8.9", Complexity: "O(N), N the keys", Summary: "Merges HyperLogLogs into a destination key.", Args: "destkey:key0 [sourcekey:key1...]"},
	"pfselftest": {Since: "2.8.9", Complexity: "N/A", Summary: "Tests HyperLogLogs.", Sys: true},
}
