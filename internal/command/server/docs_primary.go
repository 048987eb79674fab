package server

import "clusternode/internal/command/core"

func init() { core.Document("server", primaryDocs) }

var primaryDocs = map[string]core.DocEntry{
	"psync":    {Since: "2.8.0", Complexity: core.NoComplexity, Summary: "Used by a replica to request a partial or full resynchronization.", Args: "replicationid offset:int"},
	"sync":     {Since: "1.0.0", Complexity: core.NoComplexity, Summary: "Used by a replica to request a full resynchronization."},
	"replconf": {Since: "3.0.0", Summary: "Used between a replica and its primary to exchange capabilities and offsets.", Sys: true},
	"role":     {Since: "2.8.12", Summary: "The replication role of the node, with its primary or its replicas."},
	"wait":     {Since: "3.0.0", Group: "generic", Summary: "Blocks until replicas acknowledge the connection's previous writes.", Args: "numreplicas:int timeout:int"},
	"waitaof":  {Since: "7.2.0", Group: "generic", Summary: "Blocks until the connection's previous writes are fsynced to the AOF of the node or its replicas.", Args: "numlocal:int numreplicas:int timeout:int"},
}
