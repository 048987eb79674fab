package command

var blockingListDocs = map[string]doc{
	"blpop":      {since: "2.0.0", complexity: "O(N), N the keys", summary: "Pops from the head of the first non-empty list, blocking until an element is available.", history: []string{"6.0.0 a timeout with decimals"}, args: "key:key0... timeout:dbl"},
	"brpop":      {since: "2.0.0", complexity: "O(N), N the keys", summary: "Pops from the tail of the first non-empty list, blocking until an element is available.", history: []string{"6.0.0 a timeout with decimals"}, args: "key:key0... timeout:dbl"},
	"blmpop":     {since: "7.0.0", complexity: "O(N+M), N the keys and M the elements returned", summary: "Pops elements from the first non-empty list, blocking until one is available.", args: "timeout:dbl numkeys:int key:key0... where(LEFT|RIGHT) [COUNT=count:int]"},
	"blmove":     {since: "6.2.0", summary: "Moves an element from one list to another and returns it, blocking until one is available.", args: "source:key0 destination:key1 wherefrom(LEFT|RIGHT) whereto(LEFT|RIGHT) timeout:dbl"},
	"brpoplpush": {since: "2.2.0", summary: "Moves the tail of a list to the head of another and returns it, blocking until an element is available.", history: []string{"6.0.0 a timeout with decimals"}, deprecated: "6.2.0 `BLMOVE` with the `RIGHT` and `LEFT` arguments", args: "source:key0 destination:key1 timeout:dbl"},
}

var blockingZSetDocs = map[string]doc{
	"bzpopmin": {since: "5.0.0", complexity: "O(log(N)), N the members", summary: "Pops the lowest-scoring member of the first non-empty sorted set, blocking until one is available.", history: []string{"6.0.0 a timeout with decimals"}, args: "key:key0... timeout:dbl"},
	"bzpopmax": {since: "5.0.0", complexity: "O(log(N)), N the members", summary: "Pops the highest-scoring member of the first non-empty sorted set, blocking until one is available.", history: []string{"6.0.0 a timeout with decimals"}, args: "key:key0... timeout:dbl"},
	"bzmpop":   {since: "7.0.0", complexity: "O(K+M*log(N)), K the keys, N the members and M those returned", summary: "Pops members from the first non-empty sorted set, blocking until one is available.", args: "timeout:dbl numkeys:int key:key0... where(MIN|MAX) [COUNT=count:int]"},
}
