package command

// genericDocs documents GenericSpecs.
var genericDocs = map[string]doc{
	"copy":            {since: "6.2.0", complexity: "O(1) for strings, O(N) for collections of N elements", summary: "Copies a value to another key.", args: "source:key0 destination:key1 [DB=destination-db:int] [REPLACE]"},
	"del":             {since: "1.0.0", complexity: "O(N), N the keys and the elements of their collections", summary: "Deletes keys.", args: "key:key0..."},
	"dump":            {since: "2.6.0", complexity: "O(N), N the bytes of the value", summary: "Serializes the value of a key for RESTORE.", args: "key:key0"},
	"exists":          {since: "1.0.0", complexity: "O(N), N the keys", summary: "Counts how many of the keys exist.", history: []string{"3.0.3 several keys"}, args: "key:key0..."},
	"expire":          {since: "1.0.0", summary: "Sets the TTL of a key, in seconds.", history: []string{"7.0.0 NX, XX, GT and LT"}, args: "key:key0 seconds:int [condition@7.0.0(NX|XX|GT|LT)]"},
	"expireat":        {since: "1.2.0", summary: "Sets a key to expire at a Unix timestamp, in seconds.", history: []string{"7.0.0 NX, XX, GT and LT"}, args: "key:key0 unix-time-seconds:time [condition@7.0.0(NX|XX|GT|LT)]"},
	"expiretime":      {since: "7.0.0", summary: "The expiration time of a key, as a Unix timestamp in seconds.", args: "key:key0"},
	"keys":            {since: "1.0.0", complexity: "O(N), N the keys of the database", summary: "The names of all keys that match a pattern.", args: "pattern:pattern"},
	"move":            {since: "1.0.0", summary: "Moves a key to another database.", args: "key:key0 db:int"},
	"object":          {since: "2.2.3", complexity: "depends on the subcommand", summary: "Inspects the internal representation of values."},
	"object|encoding": {since: "2.2.3", summary: "The internal encoding of a value.", args: "key:key0"},
	"object|freq":     {since: "4.0.0", summary: "The LFU access counter of a key.", args: "key:key0"},
	"object|help":     {since: "6.2.0", summary: "Describes the subcommands."},
	"object|idletime": {since: "2.2.3", summary: "Seconds since the last access to a key.", args: "key:key0"},
	"object|refcount": {since: "2.2.3", summary: "The reference count of a value.", args: "key:key0"},
	"persist":         {since: "2.2.0", summary: "Removes the TTL of a key.", args: "key:key0"},
	"pexpire":         {since: "2.6.0", summary: "Sets the TTL of a key, in milliseconds.", history: []string{"7.0.0 NX, XX, GT and LT"}, args: "key:key0 milliseconds:int [condition@7.0.0(NX|XX|GT|LT)]"},
	"pexpireat":       {since: "2.6.0", summary: "Sets a key to expire at a Unix timestamp, in milliseconds.", history: []string{"7.0.0 NX, XX, GT and LT"}, args: "key:key0 unix-time-milliseconds:time [condition@7.0.0(NX|XX|GT|LT)]"},
	"pexpiretime":     {since: "7.0.0", summary: "The expiration time of a key, as a Unix timestamp in milliseconds.", args: "key:key0"},
	"pttl":            {since: "2.6.0", summary: "The remaining TTL of a key, in milliseconds.", history: []string{"2.8.0 -2 for a missing key"}, args: "key:key0"},
	"randomkey":       {since: "1.0.0", summary: "The name of a random key."},
	"rename":          {since: "1.0.0", summary: "Renames a key, replacing any key with the new name.", args: "key:key0 newkey:key1"},
	"renamenx":        {since: "1.0.0", summary: "Renames a key unless the new name exists.", history: []string{"3.2.0 equal names are no error"}, args: "key:key0 newkey:key1"},
	"migrate":         {since: "2.6.0", complexity: "O(N), N the bytes of the keys", summary: "Moves keys to another node.", history: []string{"3.0.0 COPY and REPLACE", "3.0.6 KEYS", "4.0.7 AUTH", "6.0.0 AUTH2"}, args: "host port:int key-selector(key:key0|nothing=empty-string:token) destination-db:int timeout:int [COPY@3.0.0] [REPLACE@3.0.0] [authentication(AUTH=auth<password>@4.0.7|AUTH2=auth2@6.0.0{username password})] [KEYS=keys<key>:key1@3.0.6...]"},
	"restore":         {since: "2.6.0", complexity: "O(N*log(N)) for sorted sets, else O(N), N the elements", summary: "Creates a key from a DUMP payload.", history: restoreHistory, args: restoreDocArgs},
	"restore-asking":  {since: "3.0.0", group: "server", complexity: "O(N*log(N)) for sorted sets, else O(N), N the elements", summary: "RESTORE into a slot that is being imported.", history: restoreHistory, sys: true, args: restoreDocArgs},
	"scan":            {since: "2.8.0", complexity: "O(1) for a call, O(N) for a full iteration over N keys", summary: "Iterates over key names with a cursor.", history: []string{"6.0.0 TYPE"}, args: "cursor:int [MATCH=pattern:pattern] [COUNT=count:int] [TYPE=type@6.0.0]"},
	"touch":           {since: "3.2.1", complexity: "O(N), N the keys", summary: "Updates the access time of keys and counts those that exist.", args: "key:key0..."},
	"ttl":             {since: "1.0.0", summary: "The remaining TTL of a key, in seconds.", history: []string{"2.8.0 -2 for a missing key"}, args: "key:key0"},
	"type":            {since: "1.0.0", summary: "The type of a value.", args: "key:key0"},
	"unlink":          {since: "4.0.0", complexity: "O(N), N the keys", summary: "Deletes keys; memory is freed in the background.", args: "key:key0..."},
}

var restoreHistory = []string{"3.0.0 REPLACE", "5.0.0 ABSTTL", "5.0.0 IDLETIME and FREQ"}

const restoreDocArgs = "key:key0 ttl:int serialized-value [REPLACE@3.0.0] [ABSTTL@5.0.0] [IDLETIME=seconds:int@5.0.0] [FREQ=frequency:int@5.0.0]"
