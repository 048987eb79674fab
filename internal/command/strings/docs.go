package strings

import "clusternode/internal/command/core"

func init() { core.Document("string", stringDocs) }

// stringDocs documents Specs.
var stringDocs = map[string]core.DocEntry{
	"append":      {Since: "2.0.0", Complexity: "O(1) amortized", Summary: "Adds a string to the end of the value, or creates it.", Args: "key:key0 value"},
	"decr":        {Since: "1.0.0", Summary: "Subtracts one from an integer.", Args: "key:key0"},
	"decrby":      {Since: "1.0.0", Summary: "Subtracts a number from an integer.", Args: "key:key0 decrement:int"},
	"delex":       {Since: "8.4.0", Complexity: "O(1), or O(N) with a condition, N the bytes of the value", Summary: "Deletes a key, optionally only if its value or digest passes a comparison.", Args: "key:key0 [condition(IFEQ=ifeq-value|IFNE=ifne-value|IFDEQ=ifdeq-digest:int|IFDNE=ifdne-digest:int)]"},
	"delifeq":     {Since: "9.0.0", Summary: "Deletes a key if it has the given value.", Args: "key:key0 value"},
	"digest":      {Since: "8.4.0", Complexity: "O(N), N the bytes of the value", Summary: "The XXH3 hash of a value, in hexadecimal.", Args: "key:key0"},
	"get":         {Since: "1.0.0", Summary: "The value of a key.", Args: "key:key0"},
	"getdel":      {Since: "6.2.0", Summary: "The value of a key, which is then deleted.", Args: "key:key0"},
	"getex":       {Since: "6.2.0", Summary: "Returns the value of a key, and optionally sets or removes its TTL.", Args: "key:key0 [expiration(EX=seconds:int|PX=milliseconds:int|EXAT=unix-time-seconds:time|PXAT=unix-time-milliseconds:time|PERSIST)]"},
	"getrange":    {Since: "2.4.0", Complexity: "O(N), N the bytes returned", Summary: "Part of a value, by byte offsets.", Args: "key:key0 start:int end:int"},
	"getset":      {Since: "1.0.0", Summary: "Replaces the value and returns the old one.", Deprecated: "6.2.0 `SET` with the `GET` argument", Args: "key:key0 value"},
	"incr":        {Since: "1.0.0", Summary: "Adds one to an integer.", Args: "key:key0"},
	"incrby":      {Since: "1.0.0", Summary: "Adds a number to an integer.", Args: "key:key0 increment:int"},
	"incrbyfloat": {Since: "2.6.0", Summary: "Adds a number to a floating point value.", Args: "key:key0 increment:dbl"},
	"increx":      {Since: "8.8.0", Summary: "Adds to a number within optional bounds, and optionally changes its TTL.", Args: "key:key0 [increment(BYFLOAT=float:dbl|BYINT=integer:int)] [SATURATE] [LBOUND=lowerbound] [UBOUND=upperbound] [expiration(EX=seconds:int|PX=milliseconds:int|EXAT=unix-time-seconds:time|PXAT=unix-time-milliseconds:time|PERSIST)] [ENX]"},
	"lcs":         {Since: "7.0.0", Complexity: "O(N*M), N and M the lengths of the values", Summary: "The longest common subsequence of two values.", Args: "key1:key0 key2:key0 [LEN] [IDX] [MINMATCHLEN=min-match-len:int] [WITHMATCHLEN]"},
	"mget":        {Since: "1.0.0", Complexity: "O(N), N the keys", Summary: "The values of several keys.", Args: "key:key0..."},
	"mset":        {Since: "1.0.1", Complexity: "O(N), N the keys", Summary: "Sets several keys at once.", Args: "data{key:key0 value}..."},
	"msetex":      {Since: "8.4.0", Complexity: "O(N), N the keys", Summary: "Sets several keys at once, with an optional condition and TTL.", Args: "numkeys:int data{key:key0 value}... [condition(NX|XX)] [expiration(EX=seconds:int|PX=milliseconds:int|EXAT=unix-time-seconds:time|PXAT=unix-time-milliseconds:time|KEEPTTL)]"},
	"msetnx":      {Since: "1.0.1", Complexity: "O(N), N the keys", Summary: "Sets several keys at once if none of them exists.", Args: "data{key:key0 value}..."},
	"psetex":      {Since: "2.6.0", Summary: "Sets a key with a TTL in milliseconds.", Deprecated: "2.6.12 `SET` with the `PX` argument", Args: "key:key0 milliseconds:int value"},
	"set":         {Since: "1.0.0", Summary: "Sets a key to a string, with an optional condition and TTL.", History: []string{"2.6.12 EX, PX, NX and XX", "6.0.0 KEEPTTL", "6.2.0 GET, EXAT and PXAT", "7.0.0 NX and GET together", "8.4.0 IFEQ, IFNE, IFDEQ and IFDNE"}, Args: "key:key0 value [condition@2.6.12(NX|XX|IFEQ=ifeq-value@8.4.0|IFNE=ifne-value@8.4.0|IFDEQ=ifdeq-digest:int@8.4.0|IFDNE=ifdne-digest:int@8.4.0)] [GET@6.2.0] [expiration(EX=seconds:int@2.6.12|PX=milliseconds:int@2.6.12|EXAT=unix-time-seconds:time@6.2.0|PXAT=unix-time-milliseconds:time@6.2.0|KEEPTTL@6.0.0)]"},
	"setex":       {Since: "2.0.0", Summary: "Sets a key with a TTL in seconds.", Deprecated: "2.6.12 `SET` with the `EX` argument", Args: "key:key0 seconds:int value"},
	"setnx":       {Since: "1.0.0", Summary: "Sets a key if it does not exist.", Deprecated: "2.6.12 `SET` with the `NX` argument", Args: "key:key0 value"},
	"setrange":    {Since: "2.2.0", Complexity: "O(1) for short strings, else O(N), N the bytes written", Summary: "Overwrites part of a value, from a byte offset on.", Args: "key:key0 offset:int value"},
	"strlen":      {Since: "2.2.0", Summary: "The length of a value in bytes.", Args: "key:key0"},
	"substr":      {Since: "1.0.0", Complexity: "O(N), N the bytes returned", Summary: "Part of a value, by byte offsets.", Deprecated: "2.0.0 `GETRANGE`", Args: "key:key0 start:int end:int"},
}
