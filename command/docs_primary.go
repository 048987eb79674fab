package command

var primaryDocs = map[string]doc{
	"psync":    {since: "2.8.0", complexity: noComplexity, summary: "Used by a replica to request a partial or full resynchronization.", args: "replicationid offset:int"},
	"sync":     {since: "1.0.0", complexity: noComplexity, summary: "Used by a replica to request a full resynchronization."},
	"replconf": {since: "3.0.0", summary: "Used between a replica and its primary to exchange capabilities and offsets.", sys: true},
	"role":     {since: "2.8.12", summary: "The replication role of the node, with its primary or its replicas."},
	"wait":     {since: "3.0.0", group: "generic", summary: "Blocks until replicas acknowledge the connection's previous writes.", args: "numreplicas:int timeout:int"},
	"waitaof":  {since: "7.2.0", group: "generic", summary: "Blocks until the connection's previous writes are fsynced to the AOF of the node or its replicas.", args: "numlocal:int numreplicas:int timeout:int"},
}
