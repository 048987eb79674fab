package config

import "math"

// searchTable has the limits and defaults of queries. A query that reaches a limit fails instead of
// returning a part of its result, so several defaults are higher than in Redis 8.
var searchTable = []row{
	integer("search-bm25std-tanh-factor", 4, 1, 10_000).shared().
		extension("The divisor of the scorer BM25STD.TANH in a query without BM25STD_TANH_FACTOR."),
	integer("search-cursor-max-idle", 300_000, 1, math.MaxInt64).shared().
		extension("The milliseconds after which an unused cursor of FT.AGGREGATE is deleted."),
	integer("search-cursor-read-size", 1000, 1, math.MaxInt64).shared().
		extension("The rows that a cursor returns without COUNT."),
	integer("search-default-dialect", 1, 1, 4).shared().
		extension("The dialect of a query without DIALECT."),
	choice("search-default-scorer", "BM25STD", "BM25STD", "BM25STD.NORM", "BM25STD.TANH", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE", "HAMMING").
		refusing("Invalid default scorer value").shared().
		extension("The scoring function of a query without SCORER."),
	yesNo("search-flush-drops-indexes", false).shared().
		extension("Whether flushing a whole database or tenant of a cluster drops its [search indexes](../develop/search.md#flushes). A standalone server always does."),
	integer("search-index-cursor-limit", 128, 0, math.MaxInt64).shared().
		extension("The most open cursors of one index on a node."),
	integer("search-max-aggregate-groups", 0, 0, math.MaxInt64).shared().
		extension("The most groups of one GROUPBY; 0 is no limit. A query with more fails."),
	integer("search-max-aggregate-results", math.MaxInt32, -1, math.MaxInt64).shared().
		extension("The most rows that FT.AGGREGATE may return; -1 is no limit."),
	integer("search-max-prefix-expansions", math.MaxInt32, 1, math.MaxInt64).shared().
		extension("The most terms that a prefix, wildcard or fuzzy term may match. A query that matches more fails. The default is no limit."),
	memory("search-max-query-memory", 512<<20, 1<<10, math.MaxInt64).shared().
		extension("The most memory for the results of one query on a node."),
	integer("search-max-search-results", 1_000_000, -1, math.MaxInt64).shared().
		extension("The highest offset plus count in the LIMIT of FT.SEARCH; -1 is no limit."),
	integer("search-min-prefix", 2, 1, math.MaxInt64).shared().
		extension("The fewest characters of a prefix in a query."),
	integer("search-multi-text-slop", 100, 0, math.MaxInt64).fixed().
		extension("The distance between the strings of a JSON array in a TEXT field, for phrases and SLOP. A value above 1000 counts as 1000. All nodes of a cluster need the same value."),
	choice("search-on-oom", "ignore", "ignore", "fail", "return").shared().
		extension("Whether a node refuses to coordinate queries while its memory exceeds maxmemory. With `ignore` and `return` it returns their whole results."),
	choice("search-on-timeout", "fail", "fail", "return").shared().
		extension("Whether a query that times out fails, or may return an incomplete result."),
	integer("search-timeout", 10_000, 0, math.MaxInt64).shared().
		extension("The milliseconds that a query without TIMEOUT may take; 0 is no limit."),
}
