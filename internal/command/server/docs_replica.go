package server

import "clusternode/internal/command/core"

const primaryArgs = "args(host-port{host port:int}|no-one{NO ONE})"

func init() { core.Document("server", replicaDocs) }

var replicaDocs = map[string]core.DocEntry{
	"replicaof": {Since: "5.0.0", Summary: "Makes the node a replica of another server, or promotes it to primary.", Args: primaryArgs},
	"slaveof":   {Since: "1.0.0", Summary: "Makes the node a replica of another server, or promotes it to primary.", Deprecated: "5.0.0 `REPLICAOF`", Args: primaryArgs},
	"failover":  {Since: "6.2.0", Summary: "Starts a manual failover from this primary to one of its replicas.", Args: "[TO=target{host port:int [FORCE]}] [ABORT] [TIMEOUT=milliseconds:int]"},
}
