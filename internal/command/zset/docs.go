package zset

import "clusternode/internal/command/core"

func init() { core.Document("sorted-set", zsetDocs) }

// zsetDocs documents Specs.
var zsetDocs = map[string]core.DocEntry{
	"zadd":             {Since: "1.2.0", Complexity: "O(M*log(N)), N the members and M those named", Summary: "Adds members to a sorted set or updates their scores, creating the key if needed.", History: []string{"2.4.0 several members", "3.0.2 XX, NX, CH and INCR", "6.2.0 GT and LT"}, Args: "key:key0 [condition@3.0.2(NX|XX)] [comparison@6.2.0(GT|LT)] [CH=change:token@3.0.2] [INCR=increment:token@3.0.2] data{score:dbl member}..."},
	"zcard":            {Since: "1.2.0", Summary: "The number of members of a sorted set.", Args: "key:key0"},
	"zcount":           {Since: "2.0.0", Complexity: "O(log(N)), N the members", Summary: "The number of members in a score range.", Args: "key:key0 min:dbl max:dbl"},
	"zdiff":            {Since: "6.2.0", Complexity: "O(N*K+M*log(M)), N the members of the first sorted set, K the sorted sets and M the members of the result", Summary: "The difference between the first sorted set and the others.", Args: "numkeys:int key:key0... [WITHSCORES]"},
	"zdiffstore":       {Since: "6.2.0", Complexity: "O(N*K+M*log(M)), N the members of the first sorted set, K the sorted sets and M the members of the result", Summary: "Stores the difference between the first sorted set and the others.", Args: "destination:key0 numkeys:int key:key1..."},
	"zincrby":          {Since: "1.2.0", Complexity: "O(log(N)), N the members", Summary: "Adds to the score of a member.", Args: "key:key0 increment:int member"},
	"zinter":           {Since: "6.2.0", Complexity: "O(N*K+M*log(M)), N the members of the smallest sorted set, K the sorted sets and M the members of the result", Summary: "The intersection of sorted sets.", History: []string{"8.8.0 AGGREGATE COUNT"}, Args: "numkeys:int key:key0... [WEIGHTS=weight:int...] [AGGREGATE=aggregate(SUM|MIN|MAX|COUNT@8.8.0)] [WITHSCORES]"},
	"zintercard":       {Since: "7.0.0", Complexity: "O(N*K), N the members of the smallest sorted set and K the sorted sets", Summary: "The cardinality of the intersection of sorted sets.", Args: "numkeys:int key:key0... [LIMIT=limit:int]"},
	"zinterstore":      {Since: "2.0.0", Complexity: "O(N*K+M*log(M)), N the members of the smallest sorted set, K the sorted sets and M the members of the result", Summary: "Stores the intersection of sorted sets.", History: []string{"8.8.0 AGGREGATE COUNT"}, Args: "destination:key0 numkeys:int key:key1... [WEIGHTS=weight:int...] [AGGREGATE=aggregate(SUM|MIN|MAX|COUNT@8.8.0)]"},
	"zlexcount":        {Since: "2.8.9", Complexity: "O(log(N)), N the members", Summary: "The number of members in a lexicographical range.", Args: "key:key0 min max"},
	"zmpop":            {Since: "7.0.0", Complexity: "O(K+M*log(N)), K the keys, N the members and M those returned", Summary: "Pops members from the first non-empty sorted set.", Args: "numkeys:int key:key0... where(MIN|MAX) [COUNT=count:int]"},
	"zmscore":          {Since: "6.2.0", Complexity: "O(N), N the members asked for", Summary: "The scores of several members.", Args: "key:key0 member..."},
	"zpopmax":          {Since: "5.0.0", Complexity: "O(log(N)*M), N the members and M those returned", Summary: "Pops the highest-scoring members from a sorted set.", Args: "key:key0 [count:int]"},
	"zpopmin":          {Since: "5.0.0", Complexity: "O(log(N)*M), N the members and M those returned", Summary: "Pops the lowest-scoring members from a sorted set.", Args: "key:key0 [count:int]"},
	"zrandmember":      {Since: "6.2.0", Complexity: "O(N), N the absolute count", Summary: "Random members of a sorted set.", Args: "key:key0 [options{count:int [WITHSCORES]}]"},
	"zrange":           {Since: "1.2.0", Complexity: "O(log(N)+M), N the members and M those returned", Summary: "The members in a rank, score or lexicographical range.", History: []string{"6.2.0 REV, BYSCORE, BYLEX and LIMIT"}, Args: "key:key0 start stop [sortby@6.2.0(BYSCORE|BYLEX)] [REV@6.2.0] [LIMIT=limit@6.2.0{offset:int count:int}] [WITHSCORES]"},
	"zrangebylex":      {Since: "2.8.9", Complexity: "O(log(N)+M), N the members and M those returned", Summary: "The members in a lexicographical range.", Deprecated: "6.2.0 `ZRANGE` with the `BYLEX` argument", Args: "key:key0 min max [LIMIT=limit{offset:int count:int}]"},
	"zrangebyscore":    {Since: "1.0.5", Complexity: "O(log(N)+M), N the members and M those returned", Summary: "The members in a range of scores.", History: []string{"2.0.0 WITHSCORES"}, Deprecated: "6.2.0 `ZRANGE` with the `BYSCORE` argument", Args: "key:key0 min:dbl max:dbl [WITHSCORES@2.0.0] [LIMIT=limit{offset:int count:int}]"},
	"zrangestore":      {Since: "6.2.0", Complexity: "O(log(N)+M*log(M)), N the members and M those stored", Summary: "Stores the members in a range.", Args: "dst:key0 src:key1 min max [sortby(BYSCORE|BYLEX)] [REV] [LIMIT=limit{offset:int count:int}]"},
	"zrank":            {Since: "2.0.0", Complexity: "O(log(N)), N the members", Summary: "The rank of a member, the lowest score first.", History: []string{"7.2.0 WITHSCORE"}, Args: "key:key0 member [WITHSCORE]"},
	"zrem":             {Since: "1.2.0", Complexity: "O(M*log(N)), N the members and M those named", Summary: "Removes sorted set members, and the key if no member remains.", History: []string{"2.4.0 several members"}, Args: "key:key0 member..."},
	"zremrangebylex":   {Since: "2.8.9", Complexity: "O(log(N)+M), N the members and M those removed", Summary: "Removes the members in a lexicographical range.", Args: "key:key0 min max"},
	"zremrangebyrank":  {Since: "2.0.0", Complexity: "O(log(N)+M), N the members and M those removed", Summary: "Removes the members in a range of ranks.", Args: "key:key0 start:int stop:int"},
	"zremrangebyscore": {Since: "1.2.0", Complexity: "O(log(N)+M), N the members and M those removed", Summary: "Removes the members in a range of scores.", Args: "key:key0 min:dbl max:dbl"},
	"zrevrange":        {Since: "1.2.0", Complexity: "O(log(N)+M), N the members and M those returned", Summary: "The members in a range of ranks, in descending order.", Deprecated: "6.2.0 `ZRANGE` with the `REV` argument", Args: "key:key0 start:int stop:int [WITHSCORES]"},
	"zrevrangebylex":   {Since: "2.8.9", Complexity: "O(log(N)+M), N the members and M those returned", Summary: "The members in a lexicographical range, in descending order.", Deprecated: "6.2.0 `ZRANGE` with the `REV` and `BYLEX` arguments", Args: "key:key0 max min [LIMIT=limit{offset:int count:int}]"},
	"zrevrangebyscore": {Since: "2.2.0", Complexity: "O(log(N)+M), N the members and M those returned", Summary: "The members in a range of scores, in descending order.", History: []string{"2.1.6 exclusive ends"}, Deprecated: "6.2.0 `ZRANGE` with the `REV` and `BYSCORE` arguments", Args: "key:key0 max:dbl min:dbl [WITHSCORES] [LIMIT=limit{offset:int count:int}]"},
	"zrevrank":         {Since: "2.0.0", Complexity: "O(log(N)), N the members", Summary: "The rank of a member, the highest score first.", History: []string{"7.2.0 WITHSCORE"}, Args: "key:key0 member [WITHSCORE]"},
	"zscan":            {Since: "2.8.0", Complexity: "O(1) for each call, O(N) for all of a sorted set", Summary: "Iterates over the members and scores of a sorted set with a cursor.", Args: "key:key0 cursor:int [MATCH=pattern:pattern] [COUNT=count:int] [NOSCORES]"},
	"zscore":           {Since: "1.2.0", Summary: "The score of a member.", Args: "key:key0 member"},
	"zunion":           {Since: "6.2.0", Complexity: "O(N+M*log(M)), N the members of all sorted sets and M those of the result", Summary: "The union of sorted sets.", History: []string{"8.8.0 AGGREGATE COUNT"}, Args: "numkeys:int key:key0... [WEIGHTS=weight:int...] [AGGREGATE=aggregate(SUM|MIN|MAX|COUNT@8.8.0)] [WITHSCORES]"},
	"zunionstore":      {Since: "2.0.0", Complexity: "O(N+M*log(M)), N the members of all sorted sets and M those of the result", Summary: "Stores the union of sorted sets.", History: []string{"8.8.0 AGGREGATE COUNT"}, Args: "destination:key0 numkeys:int key:key1... [WEIGHTS=weight:int...] [AGGREGATE=aggregate(SUM|MIN|MAX|COUNT@8.8.0)]"},

	"bzpopmin": {Since: "5.0.0", Complexity: "O(log(N)), N the members", Summary: "Pops the lowest-scoring member of the first non-empty sorted set, blocking until one is available.", History: []string{"6.0.0 a timeout with decimals"}, Args: "key:key0... timeout:dbl"},
	"bzpopmax": {Since: "5.0.0", Complexity: "O(log(N)), N the members", Summary: "Pops the highest-scoring member of the first non-empty sorted set, blocking until one is available.", History: []string{"6.0.0 a timeout with decimals"}, Args: "key:key0... timeout:dbl"},
	"bzmpop":   {Since: "7.0.0", Complexity: "O(K+M*log(N)), K the keys, N the members and M those returned", Summary: "Pops members from the first non-empty sorted set, blocking until one is available.", Args: "timeout:dbl numkeys:int key:key0... where(MIN|MAX) [COUNT=count:int]"},
}
