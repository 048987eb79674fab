package command

const primaryArgs = "args(host-port{host port:int}|no-one{NO ONE})"

var replicaDocs = map[string]doc{
	"replicaof": {since: "5.0.0", summary: "Makes the node a replica of another server, or promotes it to primary.", args: primaryArgs},
	"slaveof":   {since: "1.0.0", summary: "Makes the node a replica of another server, or promotes it to primary.", deprecated: "5.0.0 `REPLICAOF`", args: primaryArgs},
	"failover":  {since: "6.2.0", summary: "Starts a manual failover from this primary to one of its replicas.", args: "[TO=target{host port:int [FORCE]}] [ABORT] [TIMEOUT=milliseconds:int]"},
}
