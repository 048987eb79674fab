package command

const scriptCallArgs = " numkeys:int [key:key0...] [arg...]"

// scriptDocs documents ScriptSpecs.
var scriptDocs = map[string]doc{
	"eval":             {since: "2.6.0", complexity: "depends on the script", summary: "Runs a Lua script.", args: "script" + scriptCallArgs},
	"eval_ro":          {since: "7.0.0", complexity: "depends on the script", summary: "Runs a Lua script that cannot write.", args: "script" + scriptCallArgs},
	"evalsha":          {since: "2.6.0", complexity: "depends on the script", summary: "Runs a cached Lua script.", args: "sha1" + scriptCallArgs},
	"evalsha_ro":       {since: "7.0.0", complexity: "depends on the script", summary: "Runs a cached Lua script that cannot write.", args: "sha1" + scriptCallArgs},
	"fcall":            {since: "7.0.0", complexity: "depends on the function", summary: "Calls a function.", args: "function" + scriptCallArgs},
	"fcall_ro":         {since: "7.0.0", complexity: "depends on the function", summary: "Calls a function that has the no-writes flag.", args: "function" + scriptCallArgs},
	"function":         {since: "7.0.0", complexity: "depends on the subcommand", summary: "Manages function libraries."},
	"function|delete":  {since: "7.0.0", complexity: "O(N) for N loaded functions", summary: "Removes a library and its functions.", args: "library-name"},
	"function|dump":    {since: "7.0.0", complexity: "O(N) for N bytes of code", summary: "Serializes all libraries."},
	"function|flush":   {since: "7.0.0", summary: "Removes all libraries.", args: "[flush-type(ASYNC|SYNC)]"},
	"function|help":    {since: "7.0.0", summary: "Describes the subcommands."},
	"function|kill":    {since: "7.0.0", summary: "Stops a running function that has not written yet."},
	"function|list":    {since: "7.0.0", complexity: "O(N) for N loaded functions", summary: "Lists libraries and their functions.", args: "[LIBRARYNAME=library-name-pattern] [WITHCODE]"},
	"function|load":    {since: "7.0.0", complexity: "O(N+M) for N bytes of code and M loaded functions", summary: "Loads a library.", args: "[REPLACE] function-code"},
	"function|restore": {since: "7.0.0", complexity: "O(N+M) for N bytes of code and M loaded functions", summary: "Loads the libraries of a FUNCTION DUMP payload.", args: "serialized-value [policy(FLUSH|APPEND|REPLACE)]"},
	"function|stats":   {since: "7.0.0", summary: "Shows the running function and the numbers of libraries and functions."},
	"script":           {since: "2.6.0", complexity: "depends on the subcommand", summary: "Manages Lua scripts."},
	"script|debug":     {since: "3.2.0", summary: "Sets the mode of the Lua debugger. Only NO is supported.", args: "mode(YES|SYNC|NO)"},
	"script|exists":    {since: "2.6.0", complexity: "O(N) for N digests", summary: "Checks which scripts are cached.", args: "sha1..."},
	"script|flush":     {since: "2.6.0", summary: "Empties the script cache.", history: []string{"6.2.0 ASYNC and SYNC"}, args: "[flush-type@6.2.0(ASYNC|SYNC)]"},
	"script|help":      {since: "5.0.0", summary: "Describes the subcommands."},
	"script|kill":      {since: "2.6.0", summary: "Stops a running script that has not written yet."},
	"script|show":      {since: "8.0.0", summary: "Returns the source of a cached script.", args: "sha1"},
	"script|load":      {since: "2.6.0", complexity: "O(N) for N bytes of code", summary: "Compiles and caches a script.", args: "script"},
}
