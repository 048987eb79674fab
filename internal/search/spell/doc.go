// Package spell implements FT.SPELLCHECK, apart from finding the index and reaching the shards.
//
// A [Check] lists the terms of a query. Each shard answers its [Question] with the similar words of its
// documents and their counts (shard.go). The coordinator adds these up, so scores do not depend on the
// division into shards. It then adds the words of dictionaries, which every node has, and replies (reply.go).
package spell
