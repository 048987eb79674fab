package core

// TipsAllNodes are the tips of commands that a client may send to every node.
var TipsAllNodes = []string{"request_policy:all_nodes", "response_policy:all_succeeded"}

// These are the flags that most administrative subcommands, and all HELP subcommands, have.
const (
	ConfigFlags = Admin | NoScript | Loading | Stale
	HelpFlags   = Loading | Stale
)

// TipsAllShards are the tips of commands that a client may send to every shard.
var TipsAllShards = []string{"request_policy:all_shards", "response_policy:all_succeeded"}

// TipsNondeterministic is the tip of commands whose reply can differ although the data is the same.
var TipsNondeterministic = []string{"nondeterministic_output"}
