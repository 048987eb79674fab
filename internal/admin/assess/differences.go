package assess

// difference is a documented difference from Redis. A test checks that its page still has the quote.
type difference struct {
	names []string // of commands or types
	text  string
	page  string
	quote string
}

const compatibilityPage = "docs/reference/compatibility.md"

// commandDifferences must not name a command that this program's tools send, because it would be taken for the application's.
var commandDifferences = []difference{
	{
		[]string{"eval", "evalsha", "eval_ro", "evalsha_ro"},
		"Cached scripts are not copied, so clients must load them again after NOSCRIPT. Lua differs in details, such as the order of pairs, and a tenant's scripts have a time limit.",
		"docs/develop/scripting.md", "visit fields in insertion order",
	},
	{
		[]string{"fcall", "fcall_ro"},
		"A tenant's functions have limits on their time, size and memory, and run one at a time.",
		"docs/develop/tenants.md", "one function of a tenant runs at a time",
	},
	{
		[]string{"script|debug"},
		"SCRIPT DEBUG YES and SYNC return an error.",
		"docs/develop/scripting.md", "SCRIPT DEBUG YES and SYNC",
	},
	{
		[]string{"srandmember", "hrandfield", "zrandmember"},
		"A negative count of SRANDMEMBER, HRANDFIELD and ZRANDMEMBER is limited.",
		compatibilityPage, "A negative count is [limited]",
	},
	{
		[]string{"hexpire", "hpexpire", "hexpireat", "hpexpireat", "hsetex", "hgetex"},
		"The hash field TTL commands have the errors, events and time limit of Redis 8.0.",
		compatibilityPage, "the errors, events and time limit of Redis 8.0",
	},
	{
		[]string{"ft.search", "ft.aggregate", "ft.hybrid"},
		"Search queries differ in scores, in the order of ties, and in a few options that are refused.",
		"docs/develop/search.md", "Queries refuse these by name",
	},
}

// typeDifferences are keyed by the replies of TYPE.
var typeDifferences = []difference{
	{
		[]string{"ReJSON-RL"},
		"JSON differs in the order of members after a deletion, in the rounding of floats, and in error texts.",
		"docs/develop/json.md", "Order of members after a deletion",
	},
	{
		[]string{"TSDB-TYPE"},
		"Time series differ in how late samples and deletions affect compaction.",
		"docs/develop/time-series.md", "lose a compacted sample",
	},
	{
		[]string{"TDIS-TYPE", "TopK-TYPE"},
		"The estimates of t-digest and top-k keys differ within their error.",
		"docs/develop/data-types.md", "differ within the sketch's error",
	},
	{
		[]string{"vectorset"},
		"Vector sets have another graph, so an approximate search may miss other elements.",
		"docs/develop/data-types.md", "The graph differs",
	},
}
