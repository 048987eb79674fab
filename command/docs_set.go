package command

// setDocs documents SetSpecs.
var setDocs = map[string]doc{
	"sadd":        {since: "1.0.0", complexity: "O(N), N the members added", summary: "Adds members to a set, creating it if needed.", history: []string{"2.4.0 several members"}, args: "key:key0 member..."},
	"scard":       {since: "1.0.0", summary: "The number of members of a set.", args: "key:key0"},
	"sdiff":       {since: "1.0.0", complexity: "O(N), N the members of all sets", summary: "The difference between the first set and the others.", args: "key:key0..."},
	"sdiffstore":  {since: "1.0.0", complexity: "O(N), N the members of all sets", summary: "Stores the difference between the first set and the others.", args: "destination:key0 key:key1..."},
	"sinter":      {since: "1.0.0", complexity: "O(N*M), N the members of the smallest set and M the sets", summary: "The intersection of sets.", args: "key:key0..."},
	"sintercard":  {since: "7.0.0", complexity: "O(N*M), N the members of the smallest set and M the sets", summary: "The cardinality of the intersection of sets.", args: "numkeys:int key:key0... [LIMIT=limit:int]"},
	"sinterstore": {since: "1.0.0", complexity: "O(N*M), N the members of the smallest set and M the sets", summary: "Stores the intersection of sets.", args: "destination:key0 key:key1..."},
	"sismember":   {since: "1.0.0", summary: "Whether a set has a member.", args: "key:key0 member"},
	"smembers":    {since: "1.0.0", complexity: "O(N), N the members", summary: "All members of a set.", args: "key:key0"},
	"smismember":  {since: "6.2.0", complexity: "O(N), N the members asked for", summary: "Which of several members a set has.", args: "key:key0 member..."},
	"smove":       {since: "1.0.0", summary: "Moves a member from one set to another.", args: "source:key0 destination:key1 member"},
	"spop":        {since: "1.0.0", complexity: "O(log(N)), with a count O(N), N the count", summary: "Pops random members from a set.", history: []string{"3.2.0 count"}, args: "key:key0 [count:int@3.2.0]"},
	"srandmember": {since: "1.0.0", complexity: "O(log(N)), with a count O(N), N the absolute count", summary: "Random members of a set.", history: []string{"2.6.0 count"}, args: "key:key0 [count:int@2.6.0]"},
	"srem":        {since: "1.0.0", complexity: "O(N), N the members removed", summary: "Removes set members, and the key if no member remains.", history: []string{"2.4.0 several members"}, args: "key:key0 member..."},
	"sscan":       {since: "2.8.0", complexity: "O(1) for each call, O(N) for all of a set", summary: "Iterates over the members of a set with a cursor.", args: "key:key0 cursor:int [MATCH=pattern:pattern] [COUNT=count:int]"},
	"sunion":      {since: "1.0.0", complexity: "O(N), N the members of all sets", summary: "The union of sets.", args: "key:key0..."},
	"sunionstore": {since: "1.0.0", complexity: "O(N), N the members of all sets", summary: "Stores the union of sets.", args: "destination:key0 key:key1..."},
}
