package server

import "clusternode/internal/command/core"

func init() { core.Document("server", serverDocs) }

// serverDocs documents Specs, IntrospectionSpecs, debug.Specs and
// ConfigSpecs.
var serverDocs = map[string]core.DocEntry{
	"command":                 {Since: "2.8.13", Complexity: "O(N), N the commands", Summary: "Describes all commands to clients."},
	"command|count":           {Since: "2.8.13", Summary: "The number of commands."},
	"command|docs":            {Since: "7.0.0", Complexity: "O(N), N the commands asked for", Summary: "The summaries and arguments of commands.", Args: "[command-name...]"},
	"command|getkeys":         {Since: "2.8.13", Complexity: "O(N), N the arguments", Summary: "The keys among the arguments of a command.", Args: "command [arg...]"},
	"command|getkeysandflags": {Since: "7.0.0", Complexity: "O(N), N the arguments", Summary: "The keys among the arguments of a command, with their access flags.", Args: "command [arg...]"},
	"command|help":            {Since: "5.0.0", Summary: "Describes the subcommands."},
	"command|info":            {Since: "2.8.13", Complexity: "O(N), N the commands asked for", Summary: "Arity, flags, categories and key specs of commands.", History: []string{"7.0.0 all commands without arguments"}, Args: "[command-name...]"},
	"command|list":            {Since: "7.0.0", Complexity: "O(N), N the commands", Summary: "The names of commands.", Args: "[FILTERBY=filterby(MODULE=module-name|ACLCAT=category|PATTERN=pattern:pattern)]"},
	"config":                  {Since: "2.0.0", Complexity: "depends on the subcommand", Summary: "Reads and changes the configuration."},
	"config|get":              {Since: "2.0.0", Complexity: "O(N), N the patterns", Summary: "Directives that match patterns, and their values.", History: []string{"7.0.0 several patterns"}, Args: "parameter..."},
	"config|help":             {Since: "5.0.0", Summary: "Describes the subcommands."},
	"config|resetstat":        {Since: "2.0.0", Summary: "Sets the statistics to zero."},
	"config|rewrite":          {Since: "2.8.0", Summary: "Writes the running configuration to the configuration file."},
	"config|set":              {Since: "2.0.0", Complexity: "O(N), N the directives", Summary: "Changes directives while the server runs.", History: []string{"7.0.0 several directives"}, Args: "data{parameter value}..."},
	"dbsize":                  {Since: "1.0.0", Summary: "The number of keys in the database."},
	"debug":                   {Since: "1.0.0", Complexity: "depends on the subcommand", Summary: "Helps to test and examine a server.", Sys: true},
	"flushall":                {Since: "1.0.0", Complexity: "O(N), N the keys", Summary: "Deletes all keys of all databases.", History: []string{"4.0.0 ASYNC", "6.2.0 SYNC"}, Args: "[flush-type(ASYNC@4.0.0|SYNC@6.2.0)]"},
	"flushdb":                 {Since: "1.0.0", Complexity: "O(N), N the keys", Summary: "Deletes all keys of the database.", History: []string{"4.0.0 ASYNC", "6.2.0 SYNC"}, Args: "[flush-type(ASYNC@4.0.0|SYNC@6.2.0)]"},
	"info":                    {Since: "1.0.0", Summary: "Server status and metrics.", History: []string{"7.0.0 several sections"}, Args: "[section...]"},
	"memory":                  {Since: "4.0.0", Complexity: "depends on the subcommand", Summary: "Inspects memory usage."},
	"memory|doctor":           {Since: "4.0.0", Summary: "A report of memory problems, with advice."},
	"memory|help":             {Since: "4.0.0", Summary: "Describes the subcommands."},
	"memory|malloc-stats":     {Since: "4.0.0", Complexity: "depends on how much is allocated", Summary: "Statistics of the allocator and the Go runtime."},
	"memory|purge":            {Since: "4.0.0", Complexity: "depends on how much is allocated", Summary: "Returns unused memory to the operating system."},
	"memory|stats":            {Since: "4.0.0", Summary: "A breakdown of memory usage."},
	"memory|usage":            {Since: "4.0.0", Complexity: "O(N), N the samples", Summary: "The memory usage of a key, in bytes.", Args: "key:key0 [SAMPLES=count:int]"},
	"shutdown":                {Since: "1.0.0", Complexity: "O(N) when it saves N keys, else O(1)", Summary: "Shuts down the server.", History: []string{"7.0.0 NOW, FORCE and ABORT", "9.0.0 SAFE and FAILOVER"}, Args: "[save-selector(NOSAVE|SAVE)] [NOW@7.0.0] [FORCE@7.0.0] [SAFE@9.0.0] [FAILOVER@9.0.0] [ABORT@7.0.0]"},
	"swapdb":                  {Since: "4.0.0", Complexity: "O(N), N the clients that watch keys of either", Summary: "Exchanges two databases.", Args: "index1:int index2:int"},
	"time":                    {Since: "2.6.0", Summary: "The wall clock, in seconds and microseconds."},
}
