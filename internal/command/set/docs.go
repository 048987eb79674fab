package set

import "clusternode/internal/command/core"

func init() { core.Document("set", setDocs) }

// setDocs documents Specs.
var setDocs = map[string]core.DocEntry{
	"sadd":        {Since: "1.0.0", Complexity: "O(N), N the members added", Summary: "Adds members to a set, creating it if needed.", History: []string{"2.4.0 several members"}, Args: "key:key0 member..."},
	"scard":       {Since: "1.0.0", Summary: "The number of members of a set.", Args: "key:key0"},
	"sdiff":       {Since: "1.0.0", Complexity: "O(N), N the members of all sets", Summary: "The difference between the first set and the others.", Args: "key:key0..."},
	"sdiffstore":  {Since: "1.0.0", Complexity: "O(N), N the members of all sets", Summary: "Stores the difference between the first set and the others.", Args: "destination:key0 key:key1..."},
	"sinter":      {Since: "1.0.0", Complexity: "O(N*M), N the members of the smallest set and M the sets", Summary: "The intersection of sets.", Args: "key:key0..."},
	"sintercard":  {Since: "7.0.0", Complexity: "O(N*M), N the members of the smallest set and M the sets", Summary: "The cardinality of the intersection of sets.", Args: "numkeys:int key:key0... [LIMIT=limit:int]"},
	"sinterstore": {Since: "1.0.0", Complexity: "O(N*M), N the members of the smallest set and M the sets", Summary: "Stores the intersection of sets.", Args: "destination:key0 key:key1..."},
	"sismember":   {Since: "1.0.0", Summary: "Whether a set has a member.", Args: "key:key0 member"},
	"smembers":    {Since: "1.0.0", Complexity: "O(N), N the members", Summary: "All members of a set.", Args: "key:key0"},
	"smismember":  {Since: "6.2.0", Complexity: "O(N), N the members asked for", Summary: "Which of several members a set has.", Args: "key:key0 member..."},
	"smove":       {Since: "1.0.0", Summary: "Moves a member from one set to another.", Args: "source:key0 destination:key1 member"},
	"spop":        {Since: "1.0.0", Complexity: "O(log(N)), with a count O(N), N the count", Summary: "Pops random members from a set.", History: []string{"3.2.0 count"}, Args: "key:key0 [count:int@3.2.0]"},
	"srandmember": {Since: "1.0.0", Complexity: "O(log(N)), with a count O(N), N the absolute count", Summary: "Random members of a set.", History: []string{"2.6.0 count"}, Args: "key:key0 [count:int@2.6.0]"},
	"srem":        {Since: "1.0.0", Complexity: "O(N), N the members removed", Summary: "Removes set members, and the key if no member remains.", History: []string{"2.4.0 several members"}, Args: "key:key0 member..."},
	"sscan":       {Since: "2.8.0", Complexity: "O(1) for each call, O(N) for all of a set", Summary: "Iterates over the members of a set with a cursor.", Args: "key:key0 cursor:int [MATCH=pattern:pattern] [COUNT=count:int]"},
	"sunion":      {Since: "1.0.0", Complexity: "O(N), N the members of all sets", Summary: "The union of sets.", Args: "key:key0..."},
	"sunionstore": {Since: "1.0.0", Complexity: "O(N), N the members of all sets", Summary: "Stores the union of sets.", Args: "destination:key0 key:key1..."},
}
