package keys

import "clusternode/internal/command/core"

func init() { core.Document("generic", genericDocs) }

// genericDocs documents Specs.
var genericDocs = map[string]core.DocEntry{
	"copy":            {Since: "6.2.0", Complexity: "O(1) for strings, O(N) for collections of N elements", Summary: "Copies a value to another key.", Args: "source:key0 destination:key1 [DB=destination-db:int] [REPLACE]"},
	"del":             {Since: "1.0.0", Complexity: "O(N), N the keys and the elements of their collections", Summary: "Deletes keys.", Args: "key:key0..."},
	"dump":            {Since: "2.6.0", Complexity: "O(N), N the bytes of the value", Summary: "Serializes the value of a key for RESTORE.", Args: "key:key0"},
	"exists":          {Since: "1.0.0", Complexity: "O(N), N the keys", Summary: "Counts how many of the keys exist.", History: []string{"3.0.3 several keys"}, Args: "key:key0..."},
	"expire":          {Since: "1.0.0", Summary: "Sets the TTL of a key, in seconds.", History: []string{"7.0.0 NX, XX, GT and LT"}, Args: "key:key0 seconds:int [condition@7.0.0(NX|XX|GT|LT)]"},
	"expireat":        {Since: "1.2.0", Summary: "Sets a key to expire at a Unix timestamp, in seconds.", History: []string{"7.0.0 NX, XX, GT and LT"}, Args: "key:key0 unix-time-seconds:time [condition@7.0.0(NX|XX|GT|LT)]"},
	"expiretime":      {Since: "7.0.0", Summary: "The expiration time of a key, as a Unix timestamp in seconds.", Args: "key:key0"},
	"keys":            {Since: "1.0.0", Complexity: "O(N), N the keys of the database", Summary: "The names of all keys that match a pattern.", Args: "pattern:pattern"},
	"move":            {Since: "1.0.0", Summary: "Moves a key to another database.", Args: "key:key0 db:int"},
	"object":          {Since: "2.2.3", Complexity: "depends on the subcommand", Summary: "Inspects the internal representation of values."},
	"object|encoding": {Since: "2.2.3", Summary: "The internal encoding of a value.", Args: "key:key0"},
	"object|freq":     {Since: "4.0.0", Summary: "The LFU access counter of a key.", Args: "key:key0"},
	"object|help":     {Since: "6.2.0", Summary: "Describes the subcommands."},
	"object|idletime": {Since: "2.2.3", Summary: "Seconds since the last access to a key.", Args: "key:key0"},
	"object|refcount": {Since: "2.2.3", Summary: "The reference count of a value.", Args: "key:key0"},
	"persist":         {Since: "2.2.0", Summary: "Removes the TTL of a key.", Args: "key:key0"},
	"pexpire":         {Since: "2.6.0", Summary: "Sets the TTL of a key, in milliseconds.", History: []string{"7.0.0 NX, XX, GT and LT"}, Args: "key:key0 milliseconds:int [condition@7.0.0(NX|XX|GT|LT)]"},
	"pexpireat":       {Since: "2.6.0", Summary: "Sets a key to expire at a Unix timestamp, in milliseconds.", History: []string{"7.0.0 NX, XX, GT and LT"}, Args: "key:key0 unix-time-milliseconds:time [condition@7.0.0(NX|XX|GT|LT)]"},
	"pexpiretime":     {Since: "7.0.0", Summary: "The expiration time of a key, as a Unix timestamp in milliseconds.", Args: "key:key0"},
	"pttl":            {Since: "2.6.0", Summary: "The remaining TTL of a key, in milliseconds.", History: []string{"2.8.0 -2 for a missing key"}, Args: "key:key0"},
	"randomkey":       {Since: "1.0.0", Summary: "The name of a random key."},
	"rename":          {Since: "1.0.0", Summary: "Renames a key, replacing any key with the new name.", Args: "key:key0 newkey:key1"},
	"renamenx":        {Since: "1.0.0", Summary: "Renames a key unless the new name exists.", History: []string{"3.2.0 equal names are no error"}, Args: "key:key0 newkey:key1"},
	"migrate":         {Since: "2.6.0", Complexity: "O(N), N the bytes of the keys", Summary: "Moves keys to another node.", History: []string{"3.0.0 COPY and REPLACE", "3.0.6 KEYS", "4.0.7 AUTH", "6.0.0 AUTH2"}, Args: "host port:int key-selector(key:key0|nothing=empty-string:token) destination-db:int timeout:int [COPY@3.0.0] [REPLACE@3.0.0] [authentication(AUTH=auth<password>@4.0.7|AUTH2=auth2@6.0.0{username password})] [KEYS=keys<key>:key1@3.0.6...]"},
	"restore":         {Since: "2.6.0", Complexity: "O(N*log(N)) for sorted sets, else O(N), N the elements", Summary: "Creates a key from a DUMP payload.", History: restoreHistory, Args: restoreDocArgs},
	"restore-asking":  {Since: "3.0.0", Group: "server", Complexity: "O(N*log(N)) for sorted sets, else O(N), N the elements", Summary: "RESTORE into a slot that is being imported.", History: restoreHistory, Sys: true, Args: restoreDocArgs},
	"scan":            {Since: "2.8.0", Complexity: "O(1) for a call, O(N) for a full iteration over N keys", Summary: "Iterates over key names with a cursor.", History: []string{"6.0.0 TYPE"}, Args: "cursor:int [MATCH=pattern:pattern] [COUNT=count:int] [TYPE=type@6.0.0]"},
	"touch":           {Since: "3.2.1", Complexity: "O(N), N the keys", Summary: "Updates the access time of keys and counts those that exist.", Args: "key:key0..."},
	"ttl":             {Since: "1.0.0", Summary: "The remaining TTL of a key, in seconds.", History: []string{"2.8.0 -2 for a missing key"}, Args: "key:key0"},
	"type":            {Since: "1.0.0", Summary: "The type of a value.", Args: "key:key0"},
	"unlink":          {Since: "4.0.0", Complexity: "O(N), N the keys", Summary: "Deletes keys; memory is freed in the background.", Args: "key:key0..."},
}

var restoreHistory = []string{"3.0.0 REPLACE", "5.0.0 ABSTTL", "5.0.0 IDLETIME and FREQ"}

const restoreDocArgs = "key:key0 ttl:int serialized-value [REPLACE@3.0.0] [ABSTTL@5.0.0] [IDLETIME=seconds:int@5.0.0] [FREQ=frequency:int@5.0.0]"
