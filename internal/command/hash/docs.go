package hash

import "clusternode/internal/command/core"

func init() { core.Document("hash", hashDocs) }

// hashDocs documents Specs.
var hashDocs = map[string]core.DocEntry{
	"hdel":         {Since: "2.0.0", Complexity: "O(N), N the fields", Summary: "Deletes hash fields, and the key if no field remains.", History: []string{"2.4.0 several fields"}, Args: "key:key0 field..."},
	"hexists":      {Since: "2.0.0", Summary: "Whether a hash has a field.", Args: "key:key0 field"},
	"hexpire":      {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "Sets the TTL of hash fields, in seconds.", Args: "key:key0 seconds:int [condition(NX|XX|GT|LT)] FIELDS=fields{numfields:int field...}"},
	"hexpireat":    {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "Sets hash fields to expire at a Unix timestamp, in seconds.", Args: "key:key0 unix-time-seconds:time [condition(NX|XX|GT|LT)] FIELDS=fields{numfields:int field...}"},
	"hexpiretime":  {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "The expiration times of hash fields, as Unix timestamps in seconds.", Args: "key:key0 FIELDS=fields{numfields:int field...}"},
	"hget":         {Since: "2.0.0", Summary: "The value of a field.", Args: "key:key0 field"},
	"hgetall":      {Since: "2.0.0", Complexity: "O(N), N the fields", Summary: "All fields and values of a hash.", Args: "key:key0"},
	"hgetdel":      {Since: "8.0.0", Complexity: "O(N), N the fields", Summary: "Deletes hash fields and returns their values.", Args: "key:key0 FIELDS=fields{numfields:int field...}"},
	"hgetex":       {Since: "8.0.0", Complexity: "O(N), N the fields", Summary: "Returns the values of hash fields, and optionally changes their TTLs.", Args: "key:key0 [expiration(EX=seconds:int|PX=milliseconds:int|EXAT=unix-time-seconds:time|PXAT=unix-time-milliseconds:time|PERSIST)] FIELDS=fields{numfields:int field...}"},
	"hincrby":      {Since: "2.0.0", Summary: "Increments a hash field by an integer. A missing field counts as 0.", Args: "key:key0 field increment:int"},
	"hincrbyfloat": {Since: "2.6.0", Summary: "Increments a hash field by a floating-point number. A missing field counts as 0.", Args: "key:key0 field increment:dbl"},
	"hkeys":        {Since: "2.0.0", Complexity: "O(N), N the fields", Summary: "All fields of a hash.", Args: "key:key0"},
	"hlen":         {Since: "2.0.0", Summary: "The number of fields of a hash.", Args: "key:key0"},
	"hmget":        {Since: "2.0.0", Complexity: "O(N), N the fields", Summary: "The values of several fields.", Args: "key:key0 field..."},
	"hmset":        {Since: "2.0.0", Complexity: "O(N), N the fields", Summary: "Sets fields of a hash.", Deprecated: "4.0.0 `HSET` with multiple field-value pairs", Args: "key:key0 data{field value}..."},
	"hpersist":     {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "Removes the TTL of hash fields.", Args: "key:key0 FIELDS=fields{numfields:int field...}"},
	"hpexpire":     {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "Sets the TTL of hash fields, in milliseconds.", Args: "key:key0 milliseconds:int [condition(NX|XX|GT|LT)] FIELDS=fields{numfields:int field...}"},
	"hpexpireat":   {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "Sets hash fields to expire at a Unix timestamp, in milliseconds.", Args: "key:key0 unix-time-milliseconds:time [condition(NX|XX|GT|LT)] FIELDS=fields{numfields:int field...}"},
	"hpexpiretime": {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "The expiration times of hash fields, as Unix timestamps in milliseconds.", Args: "key:key0 FIELDS=fields{numfields:int field...}"},
	"hpttl":        {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "The remaining TTLs of hash fields, in milliseconds.", Args: "key:key0 FIELDS=fields{numfields:int field...}"},
	"hrandfield":   {Since: "6.2.0", Complexity: "O(N), N the absolute count", Summary: "Random fields of a hash.", Args: "key:key0 [options{count:int [WITHVALUES]}]"},
	"hscan":        {Since: "2.8.0", Complexity: "O(1) for each call, O(N) for all of a hash", Summary: "Iterates over the fields of a hash with a cursor.", Args: "key:key0 cursor:int [MATCH=pattern:pattern] [COUNT=count:int] [NOVALUES]"},
	"hset":         {Since: "2.0.0", Complexity: "O(N), N the fields", Summary: "Sets fields of a hash, creating it if needed.", History: []string{"4.0.0 several fields"}, Args: "key:key0 data{field value}..."},
	"hsetex":       {Since: "8.0.0", Complexity: "O(N), N the fields", Summary: "Sets hash fields and their TTL.", Args: "key:key0 [key-condition(NX|XX)] [condition(FNX|FXX)] [expiration(EX=seconds:int|PX=milliseconds:int|EXAT=unix-time-seconds:time|PXAT=unix-time-milliseconds:time|KEEPTTL)] FIELDS=fields{numfields:int data{field value}...}"},
	"hsetnx":       {Since: "2.0.0", Summary: "Sets a field that does not exist.", Args: "key:key0 field value"},
	"hstrlen":      {Since: "3.2.0", Summary: "The length of a field's value.", Args: "key:key0 field"},
	"httl":         {Since: "7.4.0", Complexity: "O(N), N the fields", Summary: "The remaining TTLs of hash fields, in seconds.", Args: "key:key0 FIELDS=fields{numfields:int field...}"},
	"hvals":        {Since: "2.0.0", Complexity: "O(N), N the fields", Summary: "All values of a hash.", Args: "key:key0"},
}
