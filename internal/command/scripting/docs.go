package scripting

import "clusternode/internal/command/core"

const scriptCallArgs = " numkeys:int [key:key0...] [arg...]"

func init() { core.Document("scripting", scriptDocs) }

// scriptDocs documents Specs.
var scriptDocs = map[string]core.DocEntry{
	"eval":             {Since: "2.6.0", Complexity: "depends on the script", Summary: "Runs a Lua script.", Args: "script" + scriptCallArgs},
	"eval_ro":          {Since: "7.0.0", Complexity: "depends on the script", Summary: "Runs a Lua script that cannot write.", Args: "script" + scriptCallArgs},
	"evalsha":          {Since: "2.6.0", Complexity: "depends on the script", Summary: "Runs a cached Lua script.", Args: "sha1" + scriptCallArgs},
	"evalsha_ro":       {Since: "7.0.0", Complexity: "depends on the script", Summary: "Runs a cached Lua script that cannot write.", Args: "sha1" + scriptCallArgs},
	"fcall":            {Since: "7.0.0", Complexity: "depends on the function", Summary: "Calls a function.", Args: "function" + scriptCallArgs},
	"fcall_ro":         {Since: "7.0.0", Complexity: "depends on the function", Summary: "Calls a function that has the no-writes flag.", Args: "function" + scriptCallArgs},
	"function":         {Since: "7.0.0", Complexity: "depends on the subcommand", Summary: "Manages function libraries."},
	"function|delete":  {Since: "7.0.0", Complexity: "O(N) for N loaded functions", Summary: "Removes a library and its functions.", Args: "library-name"},
	"function|dump":    {Since: "7.0.0", Complexity: "O(N) for N bytes of code", Summary: "Serializes all libraries."},
	"function|flush":   {Since: "7.0.0", Summary: "Removes all libraries.", Args: "[flush-type(ASYNC|SYNC)]"},
	"function|help":    {Since: "7.0.0", Summary: "Describes the subcommands."},
	"function|kill":    {Since: "7.0.0", Summary: "Stops a running function that has not written yet."},
	"function|list":    {Since: "7.0.0", Complexity: "O(N) for N loaded functions", Summary: "Lists libraries and their functions.", Args: "[LIBRARYNAME=library-name-pattern] [WITHCODE]"},
	"function|load":    {Since: "7.0.0", Complexity: "O(N+M) for N bytes of code and M loaded functions", Summary: "Loads a library.", Args: "[REPLACE] function-code"},
	"function|restore": {Since: "7.0.0", Complexity: "O(N+M) for N bytes of code and M loaded functions", Summary: "Loads the libraries of a FUNCTION DUMP payload.", Args: "serialized-value [policy(FLUSH|APPEND|REPLACE)]"},
	"function|stats":   {Since: "7.0.0", Summary: "Shows the running function and the numbers of libraries and functions."},
	"script":           {Since: "2.6.0", Complexity: "depends on the subcommand", Summary: "Manages Lua scripts."},
	"script|debug":     {Since: "3.2.0", Summary: "Sets the mode of the Lua debugger. Only NO is supported.", Args: "mode(YES|SYNC|NO)"},
	"script|exists":    {Since: "2.6.0", Complexity: "O(N) for N digests", Summary: "Checks which scripts are cached.", Args: "sha1..."},
	"script|flush":     {Since: "2.6.0", Summary: "Empties the script cache.", History: []string{"6.2.0 ASYNC and SYNC"}, Args: "[flush-type@6.2.0(ASYNC|SYNC)]"},
	"script|help":      {Since: "5.0.0", Summary: "Describes the subcommands."},
	"script|kill":      {Since: "2.6.0", Summary: "Stops a running script that has not written yet."},
	"script|show":      {Since: "8.0.0", Summary: "Returns the source of a cached script.", Args: "sha1"},
	"script|load":      {Since: "2.6.0", Complexity: "O(N) for N bytes of code", Summary: "Compiles and caches a script.", Args: "script"},
}
