package command

import "strings"

// connectionDocs documents ConnectionSpecs.
var connectionDocs = map[string]doc{
	"auth":                 {since: "1.0.0", complexity: "O(N), N the passwords of the user", summary: "Authenticates the connection.", history: []string{"6.0.0 user names"}, args: "[username@6.0.0] password"},
	"client":               {since: "2.4.0", complexity: "depends on the subcommand", summary: "Inspects and manages client connections."},
	"client|capa":          {since: "8.0.0", summary: "Declares the capabilities of the client.", args: "capability..."},
	"client|caching":       {since: "6.0.0", complexity: "O(1)", summary: "Turns key tracking on or off for the next command, in OPTIN or OPTOUT mode.", args: "mode(YES|NO)"},
	"client|getname":       {since: "2.6.9", summary: "The name of the connection."},
	"client|getredir":      {since: "6.0.0", complexity: "O(1)", summary: "The ID of the client that receives this connection's invalidation messages."},
	"client|help":          {since: "5.0.0", summary: "Describes the subcommands."},
	"client|id":            {since: "5.0.0", summary: "The client ID of the connection."},
	"client|import-source": {since: "8.1.0", summary: "Lets the connection read and write expired keys while the server is in import mode.", args: "enabled(ON|OFF)"},
	"client|info":          {since: "6.2.0", summary: "The properties and statistics of the connection."},
	"client|kill":          {since: "2.4.0", complexity: "O(N), N the connections", summary: "Closes connections.", history: []string{"2.8.12 options in place of an address", "2.8.12 ID", "3.2.0 TYPE master", "5.0.0 TYPE replica; slave stays as an alias", "6.2.0 LADDR", "7.4.0 MAXAGE", "9.0.0 Valkey's filters"}, args: "filter(old-format<ip:port>!2.8.12|new-format([ID=client-id:int@2.8.12]|[TYPE=client-type@2.8.12(NORMAL|MASTER@3.2.0|SLAVE|REPLICA@5.0.0|PUBSUB)]|[USER=username]|[ADDR=addr<ip:port>]|[LADDR=laddr<ip:port>@6.2.0]|[SKIPME=skipme(YES|NO)]|[MAXAGE=maxage:int@7.4.0]|" + clientFilterDocs("|") + ")...)"},
	"client|list":          {since: "2.4.0", complexity: "O(N), N the connections", summary: "The properties and statistics of all connections.", history: []string{"2.8.12 field id", "5.0.0 TYPE", "6.0.0 field user", "6.2.0 fields argv-mem, tot-mem, laddr and redir; ID", "7.0.0 fields resp, multi-mem, rbs and rbp", "7.0.3 field ssub", "7.2.0 fields lib-name and lib-ver", "9.0.0 Valkey's filters"}, args: "[TYPE=client-type@5.0.0(NORMAL|MASTER|REPLICA|PUBSUB)] [ID=client-id:int@6.2.0...] [USER=username] [ADDR=addr<ip:port>] [LADDR=laddr<ip:port>] [SKIPME=skipme(YES|NO)] [MAXAGE=maxage:int] " + clientFilterDocs(" ")},
	"client|no-evict":      {since: "7.0.0", summary: "Exempts the connection from eviction.", args: "enabled(ON|OFF)"},
	"client|no-touch":      {since: "7.2.0", summary: "Sets whether the connection's commands update the LRU and LFU data of keys.", args: "enabled(ON|OFF)"},
	"client|pause":         {since: "3.0.0", summary: "Pauses all commands, or only writes, until a timeout.", history: []string{"6.2.0 WRITE and ALL"}, args: "timeout:int [mode@6.2.0(WRITE|ALL)]"},
	"client|reply":         {since: "3.2.0", summary: "Turns replies on or off for the connection, or skips the next one.", args: "action(ON|OFF|SKIP)"},
	"client|setinfo":       {since: "7.2.0", summary: "Sets the client library name or version of the connection.", args: "attr(LIB-NAME=libname|LIB-VER=libver)"},
	"client|setname":       {since: "2.6.9", summary: "Sets the name of the connection.", args: "connection-name"},
	"client|unblock":       {since: "5.0.0", complexity: "O(log N), N the connections", summary: "Unblocks a client that is waiting in a blocking command.", args: "client-id:int [unblock-type(TIMEOUT|ERROR)]"},
	"client|tracking":      {since: "6.0.0", complexity: "O(1), more with some options", summary: "Turns key tracking for client-side caching on or off.", args: "status(ON|OFF) [REDIRECT=client-id:int] [PREFIX=prefix...+] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]"},
	"client|trackinginfo":  {since: "6.2.0", complexity: "O(1)", summary: "The client-side caching settings of the connection."},
	"client|unpause":       {since: "6.2.0", complexity: "O(N), N the paused connections", summary: "Resumes clients paused by CLIENT PAUSE."},
	"echo":                 {since: "1.0.0", summary: "Returns its argument.", args: "message"},
	"hello":                {since: "6.0.0", summary: "Selects the protocol version, and optionally authenticates and names the connection.", history: []string{"6.2.0 protover is optional"}, args: "[arguments{protover:int [AUTH=auth{username password}] [SETNAME=clientname]}]"},
	"ping":                 {since: "1.0.0", summary: "Answers PONG, or its argument.", args: "[message]"},
	"quit":                 {since: "1.0.0", summary: "Closes the connection.", deprecated: "7.2.0 just closing the connection"},
	"reset":                {since: "6.2.0", summary: "Restores the connection to its initial state."},
	"select":               {since: "1.0.0", summary: "Chooses the database of the connection.", args: "index:int"},
}

// transactionDocs documents TransactionSpecs.
var transactionDocs = map[string]doc{
	"discard": {since: "2.0.0", complexity: "O(N), N the queued commands", summary: "Aborts a transaction and drops its queued commands."},
	"exec":    {since: "1.2.0", complexity: "depends on the queued commands", summary: "Runs the queued commands of a transaction atomically."},
	"multi":   {since: "1.2.0", summary: "Begins a transaction."},
	"unwatch": {since: "2.2.0", summary: "Stops watching all keys."},
	"watch":   {since: "2.2.0", complexity: "O(1) for each key", summary: "Watches keys, so that the next EXEC aborts if any of them changes.", args: "key:key0..."},
}

// clientFilterDocs documents the filters that Valkey added to both CLIENT LIST and CLIENT KILL.
func clientFilterDocs(separator string) string {
	return strings.Join(strings.Fields(`
		[NAME=name] [IDLE=idle:int] [FLAGS=flags] [LIB-NAME=lib-name] [LIB-VER=lib-ver] [DB=db:int] [CAPA=capa] [IP=ip]
		[NOT-ID=not-client-id:int...] [NOT-TYPE=not-client-type(NORMAL|MASTER|REPLICA|PUBSUB)] [NOT-USER=not-username]
		[NOT-ADDR=not-addr<ip:port>] [NOT-LADDR=not-laddr<ip:port>] [NOT-NAME=not-name] [NOT-FLAGS=not-flags]
		[NOT-LIB-NAME=not-lib-name] [NOT-LIB-VER=not-lib-ver] [NOT-DB=not-db:int] [NOT-CAPA=not-capa] [NOT-IP=not-ip]`), separator)
}
