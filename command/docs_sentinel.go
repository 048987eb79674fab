package command

const perReplica = "O(N), N the replicas"

// sentinelDocs documents sentinelSpec.
var sentinelDocs = map[string]doc{
	"sentinel":          {since: "2.8.4", complexity: "Depends on the subcommand.", summary: "Queries and configures a sentinel."},
	"sentinel|ckquorum": {since: "2.8.4", complexity: noComplexity, summary: "Checks whether enough sentinels are reachable to fail over a primary.", args: "master-name"},
	"sentinel|config": {since: "6.2.0", complexity: "O(N), N the parameters", summary: "Reads or changes the global parameters of the sentinel.",
		history: []string{"7.2.0 several parameters in one call"}, args: "action(SET=set{parameter value}...|GET=parameter...)"},
	"sentinel|debug": {since: "7.0.0", complexity: "O(N), N the parameters", summary: "Reads or changes the timers of the sentinel.", args: "[data{parameter value}...]"},
	"sentinel|failover": {since: "2.8.4", complexity: noComplexity, summary: "Starts a failover. COORDINATED pauses the primary first, so that no write is lost.",
		args: "master-name [COORDINATED]"},
	"sentinel|flushconfig":             {since: "2.8.4", summary: "Saves the state of the sentinel in its configuration file."},
	"sentinel|get-master-addr-by-name": {since: "2.8.4", summary: "Returns the current host and port of a primary.", args: "master-name"},
	"sentinel|help":                    {since: "6.2.0", summary: "Lists the subcommands."},
	"sentinel|info-cache":              {since: "3.2.0", complexity: "O(N), N the instances", summary: "Returns the latest INFO replies of primaries and their replicas.", args: "nodename..."},
	"sentinel|is-master-down-by-addr": {since: "2.8.4", summary: "Tells another sentinel whether a primary is down, and votes if it asks for that.",
		args: "ip port:int current-epoch:int runid"},
	"sentinel|master":          {since: "2.8.4", summary: "Returns the state and the settings of a primary.", args: "master-name"},
	"sentinel|masters":         {since: "2.8.4", complexity: "O(N), N the primaries", summary: "Returns the state and the settings of all primaries."},
	"sentinel|monitor":         {since: "2.8.4", summary: "Adds a primary to monitor.", args: "name ip port:int quorum:int"},
	"sentinel|myid":            {since: "6.2.0", summary: "Returns the ID of the sentinel."},
	"sentinel|pending-scripts": {since: "2.8.4", complexity: noComplexity, summary: "Lists the scripts that are running or queued."},
	"sentinel|remove":          {since: "2.8.4", summary: "Stops monitoring a primary and forgets it.", args: "master-name"},
	"sentinel|replicas":        {since: "5.0.0", complexity: perReplica, summary: "Returns the state of the replicas of a primary.", args: "master-name"},
	"sentinel|reset":           {since: "2.8.4", complexity: "O(N), N the primaries", summary: "Forgets the replicas, sentinels and failovers of the matching primaries.", args: "pattern:pattern"},
	"sentinel|sentinels":       {since: "2.8.4", complexity: "O(N), N the sentinels", summary: "Returns the state of the other sentinels of a primary.", args: "master-name"},
	"sentinel|set":             {since: "2.8.4", summary: "Changes the settings of a primary.", args: "master-name data{option value}..."},
	"sentinel|simulate-failure": {since: "3.2.0", complexity: noComplexity, summary: "Makes the sentinel exit during its next failover, for tests.",
		args: "[mode(CRASH-AFTER-ELECTION|CRASH-AFTER-PROMOTION|HELP)...]"},
	"sentinel|slaves": {since: "2.8.0", complexity: perReplica, summary: "Returns the state of the replicas of a primary.",
		deprecated: "5.0.0 `SENTINEL REPLICAS`", args: "master-name"},
}
