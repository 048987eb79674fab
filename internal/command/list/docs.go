package list

import "clusternode/internal/command/core"

func init() { core.Document("list", listDocs) }

// listDocs documents Specs.
var listDocs = map[string]core.DocEntry{
	"lindex":    {Since: "1.0.0", Complexity: "O(log(N)), N the elements", Summary: "The element at an index.", Args: "key:key0 index:int"},
	"linsert":   {Since: "2.2.0", Complexity: "O(N), N the elements before the pivot", Summary: "Inserts an element before or after another one.", Args: "key:key0 where(BEFORE|AFTER) pivot element"},
	"llen":      {Since: "1.0.0", Summary: "The number of elements of a list.", Args: "key:key0"},
	"lmove":     {Since: "6.2.0", Summary: "Moves an element from either end of a list to either end of another, and returns it.", Args: "source:key0 destination:key1 wherefrom(LEFT|RIGHT) whereto(LEFT|RIGHT)"},
	"lmpop":     {Since: "7.0.0", Complexity: "O(N+M), N the keys and M the elements returned", Summary: "Pops elements from the first non-empty list.", Args: "numkeys:int key:key0... where(LEFT|RIGHT) [COUNT=count:int]"},
	"lpop":      {Since: "1.0.0", Complexity: "O(N), N the elements returned", Summary: "Pops elements from the head of a list.", History: []string{"6.2.0 count"}, Args: "key:key0 [count:int@6.2.0]"},
	"lpos":      {Since: "6.0.6", Complexity: "O(N), N the elements", Summary: "The indexes of the list elements that equal a value.", Args: "key:key0 element [RANK=rank:int] [COUNT=num-matches:int] [MAXLEN=len:int]"},
	"lpush":     {Since: "1.0.0", Complexity: "O(N), N the elements pushed", Summary: "Pushes elements to the head of a list, creating it if needed.", History: []string{"2.4.0 several elements"}, Args: "key:key0 element..."},
	"lpushx":    {Since: "2.2.0", Complexity: "O(N), N the elements pushed", Summary: "Pushes elements to the head of an existing list.", History: []string{"4.0.0 several elements"}, Args: "key:key0 element..."},
	"lrange":    {Since: "1.0.0", Complexity: "O(log(N)+M), N the elements and M those returned", Summary: "Part of a list, by indexes.", Args: "key:key0 start:int stop:int"},
	"lrem":      {Since: "1.0.0", Complexity: "O(N), N the elements", Summary: "Removes the list elements that equal a value.", Args: "key:key0 count:int element"},
	"lset":      {Since: "1.0.0", Complexity: "O(log(N)), N the elements", Summary: "Replaces the element at an index.", Args: "key:key0 index:int element"},
	"ltrim":     {Since: "1.0.0", Complexity: "O(N), N the elements removed", Summary: "Removes all elements that are not in a range of indexes.", Args: "key:key0 start:int stop:int"},
	"rpop":      {Since: "1.0.0", Complexity: "O(N), N the elements returned", Summary: "Pops elements from the tail of a list.", History: []string{"6.2.0 count"}, Args: "key:key0 [count:int@6.2.0]"},
	"rpoplpush": {Since: "1.2.0", Summary: "Moves the last element of a list to the front of another, and returns it.", Deprecated: "6.2.0 `LMOVE` with the `RIGHT` and `LEFT` arguments", Args: "source:key0 destination:key1"},
	"rpush":     {Since: "1.0.0", Complexity: "O(N), N the elements pushed", Summary: "Pushes elements to the tail of a list, creating it if needed.", History: []string{"2.4.0 several elements"}, Args: "key:key0 element..."},
	"rpushx":    {Since: "2.2.0", Complexity: "O(N), N the elements pushed", Summary: "Pushes elements to the tail of an existing list.", History: []string{"4.0.0 several elements"}, Args: "key:key0 element..."},

	"blpop":      {Since: "2.0.0", Complexity: "O(N), N the keys", Summary: "Pops from the head of the first non-empty list, blocking until an element is available.", History: []string{"6.0.0 a timeout with decimals"}, Args: "key:key0... timeout:dbl"},
	"brpop":      {Since: "2.0.0", Complexity: "O(N), N the keys", Summary: "Pops from the tail of the first non-empty list, blocking until an element is available.", History: []string{"6.0.0 a timeout with decimals"}, Args: "key:key0... timeout:dbl"},
	"blmpop":     {Since: "7.0.0", Complexity: "O(N+M), N the keys and M the elements returned", Summary: "Pops elements from the first non-empty list, blocking until one is available.", Args: "timeout:dbl numkeys:int key:key0... where(LEFT|RIGHT) [COUNT=count:int]"},
	"blmove":     {Since: "6.2.0", Summary: "Moves an element from one list to another and returns it, blocking until one is available.", Args: "source:key0 destination:key1 wherefrom(LEFT|RIGHT) whereto(LEFT|RIGHT) timeout:dbl"},
	"brpoplpush": {Since: "2.2.0", Summary: "Moves the tail of a list to the head of another and returns it, blocking until an element is available.", History: []string{"6.0.0 a timeout with decimals"}, Deprecated: "6.2.0 `BLMOVE` with the `RIGHT` and `LEFT` arguments", Args: "source:key0 destination:key1 timeout:dbl"},
}
