package keys

import "clusternode/internal/command/core"

func init() { core.Document("generic", sortDocs) }

// sortDocs documents SortSpecs.
var sortDocs = map[string]core.DocEntry{
	"sort":    {Since: "1.0.0", Complexity: "O(N+M*log(M)), N the elements of the value and M those returned", Summary: "Sorts a list, a set or a sorted set, and may store the result.", Args: "key:key0 [BY=by-pattern<pattern>:pattern1] [LIMIT=limit{offset:int count:int}] [GET=get-pattern<pattern>:pattern1...+] [order(ASC|DESC)] [ALPHA=sorting:token] [STORE=destination:key2]"},
	"sort_ro": {Since: "7.0.0", Complexity: "O(N+M*log(M)), N the elements of the value and M those returned", Summary: "Sorts a list, a set or a sorted set, and never stores the result.", Args: "key:key0 [BY=by-pattern<pattern>:pattern1] [LIMIT=limit{offset:int count:int}] [GET=get-pattern<pattern>:pattern1...+] [order(ASC|DESC)] [ALPHA=sorting:token]"},
}
