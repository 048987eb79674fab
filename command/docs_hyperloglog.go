package command

// hyperLogLogDocs documents HyperLogLogSpecs.
var hyperLogLogDocs = map[string]doc{
	"pfadd":      {since: "2.8.9", complexity: "O(N), N the elements", summary: "Adds elements to a HyperLogLog, creating it if needed.", args: "key:key0 [element...]"},
	"pfcount":    {since: "2.8.9", complexity: "O(N), N the keys", summary: "The estimated cardinality of the union of HyperLogLogs.", args: "key:key0..."},
	"pfdebug":    {since: "2.8.9", complexity: "N/A", summary: "Inspects the internal representation of a HyperLogLog.", sys: true, args: "subcommand key:key0"},
	"pfmerge":    {since: "2.8.9", complexity: "O(N), N the keys", summary: "Merges HyperLogLogs into a destination key.", args: "destkey:key0 [sourcekey:key1...]"},
	"pfselftest": {since: "2.8.9", complexity: "N/A", summary: "Tests HyperLogLogs.", sys: true},
}
