package sentinel

import "clusternode/internal/command/core"

const perReplica = "O(N), N the replicas"

func init() { core.Document("sentinel", sentinelDocs) }

// sentinelDocs documents sentinelSpec.
var sentinelDocs = map[string]core.DocEntry{
	"sentinel":          {Since: "2.8.4", Complexity: "Depends on the subcommand.", Summary: "Queries and configures a sentinel."},
	"sentinel|ckquorum": {Since: "2.8.4", Complexity: core.NoComplexity, Summary: "Checks whether enough sentinels are reachable to fail over a primary.", Args: "master-name"},
	"sentinel|config": {Since: "6.2.0", Complexity: "O(N), N the parameters", Summary: "Reads or changes the global parameters of the sentinel.",
		History: []string{"7.2.0 several parameters in one call"}, Args: "action(SET=set{parameter value}...|GET=parameter...)"},
	"sentinel|debug": {Since: "7.0.0", Complexity: "O(N), N the parameters", Summary: "Reads or changes the timers of the sentinel.", Args: "[data{parameter value}...]"},
	"sentinel|failover": {Since: "2.8.4", Complexity: core.NoComplexity, Summary: "Starts a failover. COORDINATED pauses the primary first, so that no write is lost.",
		Args: "master-name [COORDINATED]"},
	"sentinel|flushconfig":             {Since: "2.8.4", Summary: "Saves the state of the sentinel in its configuration file."},
	"sentinel|get-master-addr-by-name": {Since: "2.8.4", Summary: "Returns the current host and port of a primary.", Args: "master-name"},
	"sentinel|help":                    {Since: "6.2.0", Summary: "Lists the subcommands."},
	"sentinel|info-cache":              {Since: "3.2.0", Complexity: "O(N), N the instances", Summary: "Returns the latest INFO replies of primaries and their replicas.", Args: "nodename..."},
	"sentinel|is-master-down-by-addr": {Since: "2.8.4", Summary: "Tells another sentinel whether a primary is down, and votes if it asks for that.",
		Args: "ip port:int current-epoch:int runid"},
	"sentinel|master":          {Since: "2.8.4", Summary: "Returns the state and the settings of a primary.", Args: "master-name"},
	"sentinel|masters":         {Since: "2.8.4", Complexity: "O(N), N the primaries", Summary: "Returns the state and the settings of all primaries."},
	"sentinel|monitor":         {Since: "2.8.4", Summary: "Adds a primary to monitor.", Args: "name ip port:int quorum:int"},
	"sentinel|myid":            {Since: "6.2.0", Summary: "Returns the ID of the sentinel."},
	"sentinel|pending-scripts": {Since: "2.8.4", Complexity: core.NoComplexity, Summary: "Lists the scripts that are running or queued."},
	"sentinel|remove":          {Since: "2.8.4", Summary: "Stops monitoring a primary and forgets it.", Args: "master-name"},
	"sentinel|replicas":        {Since: "5.0.0", Complexity: perReplica, Summary: "Returns the state of the replicas of a primary.", Args: "master-name"},
	"sentinel|reset":           {Since: "2.8.4", Complexity: "O(N), N the primaries", Summary: "Forgets the replicas, sentinels and failovers of the matching primaries.", Args: "pattern:pattern"},
	"sentinel|sentinels":       {Since: "2.8.4", Complexity: "O(N), N the sentinels", Summary: "Returns the state of the other sentinels of a primary.", Args: "master-name"},
	"sentinel|set":             {Since: "2.8.4", Summary: "Changes the settings of a primary.", Args: "master-name data{option value}..."},
	"sentinel|simulate-failure": {Since: "3.2.0", Complexity: core.NoComplexity, Summary: "Makes the sentinel exit during its next failover, for tests.",
		Args: "[mode(CRASH-AFTER-ELECTION|CRASH-AFTER-PROMOTION|HELP)...]"},
	"sentinel|slaves": {Since: "2.8.0", Complexity: perReplica, Summary: "Returns the state of the replicas of a primary.",
		Deprecated: "5.0.0 `SENTINEL REPLICAS`", Args: "master-name"},
}
