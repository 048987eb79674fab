package client

import (
	"strings"

	"clusternode/internal/command/core"
)

func init() { core.Document("connection", connectionDocs) }

// connectionDocs documents Specs.
var connectionDocs = map[string]core.DocEntry{
	"auth":                 {Since: "1.0.0", Complexity: "O(N), N the passwords of the user", Summary: "Authenticates the connection.", History: []string{"6.0.0 user names"}, Args: "[username@6.0.0] password"},
	"client":               {Since: "2.4.0", Complexity: "depends on the subcommand", Summary: "Inspects and manages client connections."},
	"client|capa":          {Since: "8.0.0", Summary: "Declares the capabilities of the client.", Args: "capability..."},
	"client|caching":       {Since: "6.0.0", Complexity: "O(1)", Summary: "Turns key tracking on or off for the next command, in OPTIN or OPTOUT mode.", Args: "mode(YES|NO)"},
	"client|getname":       {Since: "2.6.9", Summary: "The name of the connection."},
	"client|getredir":      {Since: "6.0.0", Complexity: "O(1)", Summary: "The ID of the client that receives this connection's invalidation messages."},
	"client|help":          {Since: "5.0.0", Summary: "Describes the subcommands."},
	"client|id":            {Since: "5.0.0", Summary: "The client ID of the connection."},
	"client|import-source": {Since: "8.1.0", Summary: "Lets the connection read and write expired keys while the server is in import mode.", Args: "enabled(ON|OFF)"},
	"client|import-watch":  {Since: "8.8.0", Summary: "The first write to the databases of an import by another client.", Args: "id enabled(ON|OFF) [db:int...]"},
	"client|info":          {Since: "6.2.0", Summary: "The properties and statistics of the connection."},
	"client|kill":          {Since: "2.4.0", Complexity: "O(N), N the connections", Summary: "Closes connections.", History: []string{"2.8.12 options in place of an address", "2.8.12 ID", "3.2.0 TYPE master", "5.0.0 TYPE replica; slave stays as an alias", "6.2.0 LADDR", "7.4.0 MAXAGE", "9.0.0 Valkey's filters"}, Args: "filter(old-format<ip:port>!2.8.12|new-format([ID=client-id:int@2.8.12]|[TYPE=client-type@2.8.12(NORMAL|MASTER@3.2.0|SLAVE|REPLICA@5.0.0|PUBSUB)]|[USER=username]|[ADDR=addr<ip:port>]|[LADDR=laddr<ip:port>@6.2.0]|[SKIPME=skipme(YES|NO)]|[MAXAGE=maxage:int@7.4.0]|" + clientFilterDocs("|") + ")...)"},
	"client|list":          {Since: "2.4.0", Complexity: "O(N), N the connections", Summary: "The properties and statistics of all connections.", History: []string{"2.8.12 field id", "5.0.0 TYPE", "6.0.0 field user", "6.2.0 fields argv-mem, tot-mem, laddr and redir; ID", "7.0.0 fields resp, multi-mem, rbs and rbp", "7.0.3 field ssub", "7.2.0 fields lib-name and lib-ver", "9.0.0 Valkey's filters"}, Args: "[TYPE=client-type@5.0.0(NORMAL|MASTER|REPLICA|PUBSUB)] [ID=client-id:int@6.2.0...] [USER=username] [ADDR=addr<ip:port>] [LADDR=laddr<ip:port>] [SKIPME=skipme(YES|NO)] [MAXAGE=maxage:int] " + clientFilterDocs(" ")},
	"client|no-evict":      {Since: "7.0.0", Summary: "Exempts the connection from eviction.", Args: "enabled(ON|OFF)"},
	"client|no-touch":      {Since: "7.2.0", Summary: "Sets whether the connection's commands update the LRU and LFU data of keys.", Args: "enabled(ON|OFF)"},
	"client|pause":         {Since: "3.0.0", Summary: "Pauses all commands, or only writes, until a timeout.", History: []string{"6.2.0 WRITE and ALL"}, Args: "timeout:int [mode@6.2.0(WRITE|ALL)]"},
	"client|reply":         {Since: "3.2.0", Summary: "Turns replies on or off for the connection, or skips the next one.", Args: "action(ON|OFF|SKIP)"},
	"client|setinfo":       {Since: "7.2.0", Summary: "Sets the client library name or version of the connection.", Args: "attr(LIB-NAME=libname|LIB-VER=libver)"},
	"client|setname":       {Since: "2.6.9", Summary: "Sets the name of the connection.", Args: "connection-name"},
	"client|unblock":       {Since: "5.0.0", Complexity: "O(log N), N the connections", Summary: "Unblocks a client that is waiting in a blocking command.", Args: "client-id:int [unblock-type(TIMEOUT|ERROR)]"},
	"client|tracking":      {Since: "6.0.0", Complexity: "O(1), more with some options", Summary: "Turns key tracking for client-side caching on or off.", Args: "status(ON|OFF) [REDIRECT=client-id:int] [PREFIX=prefix...+] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]"},
	"client|trackinginfo":  {Since: "6.2.0", Complexity: "O(1)", Summary: "The client-side caching settings of the connection."},
	"client|unpause":       {Since: "6.2.0", Complexity: "O(N), N the paused connections", Summary: "Resumes clients paused by CLIENT PAUSE."},
	"echo":                 {Since: "1.0.0", Summary: "Returns its argument.", Args: "message"},
	"hello":                {Since: "6.0.0", Summary: "Selects the protocol version, and optionally authenticates and names the connection.", History: []string{"6.2.0 protover is optional"}, Args: "[arguments{protover:int [AUTH=auth{username password}] [SETNAME=clientname]}]"},
	"ping":                 {Since: "1.0.0", Summary: "Answers PONG, or its argument.", Args: "[message]"},
	"quit":                 {Since: "1.0.0", Summary: "Closes the connection.", Deprecated: "7.2.0 just closing the connection"},
	"reset":                {Since: "6.2.0", Summary: "Restores the connection to its initial state."},
	"select":               {Since: "1.0.0", Summary: "Chooses the database of the connection.", Args: "index:int"},
}

func init() { core.Document("transactions", transactionDocs) }

// transactionDocs documents TransactionSpecs.
var transactionDocs = map[string]core.DocEntry{
	"discard": {Since: "2.0.0", Complexity: "O(N), N the queued commands", Summary: "Aborts a transaction and drops its queued commands."},
	"exec":    {Since: "1.2.0", Complexity: "depends on the queued commands", Summary: "Runs the queued commands of a transaction atomically."},
	"multi":   {Since: "1.2.0", Summary: "Begins a transaction."},
	"unwatch": {Since: "2.2.0", Summary: "Stops watching all keys."},
	"watch":   {Since: "2.2.0", Complexity: "O(1) for each key", Summary: "Watches keys, so that the next EXEC aborts if any of them changes.", Args: "key:key0..."},
}

// clientFilterDocs documents the filters that Valkey added to both CLIENT LIST and CLIENT KILL.
func clientFilterDocs(separator string) string {
	return strings.Join(strings.Fields(`
		[NAME=name] [IDLE=idle:int] [FLAGS=flags] [LIB-NAME=lib-name] [LIB-VER=lib-ver] [DB=db:int] [CAPA=capa] [IP=ip]
		[NOT-ID=not-client-id:int...] [NOT-TYPE=not-client-type(NORMAL|MASTER|REPLICA|PUBSUB)] [NOT-USER=not-username]
		[NOT-ADDR=not-addr<ip:port>] [NOT-LADDR=not-laddr<ip:port>] [NOT-NAME=not-name] [NOT-FLAGS=not-flags]
		[NOT-LIB-NAME=not-lib-name] [NOT-LIB-VER=not-lib-ver] [NOT-DB=not-db:int] [NOT-CAPA=not-capa] [NOT-IP=not-ip]`), separator)
}
