// Package plan resolves the arguments of a query command against the definition of an index.
//
// A Plan has selections, which are ordered ranges of the matching documents, and columns, which are
// the values needed from each document. FT.AGGREGATE and FT.HYBRID feed the columns to a pipeline.
//
// A plan depends only on its Command and the definition. The coordinator therefore sends the Command
// to the shards, and each of them makes the same plan.
package plan
