package core

import (
	"clusternode/keyspace"
	"clusternode/resp"
)

// These are estimates for Spec.Cost, in nanoseconds. They assume that a lookup misses the CPU cache for both the bucket
// and the entry, and that a copy writes to untouched memory.
const (
	NanosPerKey    = 300
	BytesPerNano   = 4
	nanosPerSearch = 300       // finding one member in a large collection
	NanosPerMember = 30        // visiting one member of a collection, and replying with it
	NanosPerMerged = 150       // visiting one member, and adding it to a new set
	LongCost       = 1_000_000 // a call of this cost moves off the event loop
)

// NanosPerSubscription is the cost of beginning or ending one subscription, in nanoseconds.
const NanosPerSubscription = 400

// CostOfUnsubscribingAll is what it takes to end all subscriptions of the client.
func CostOfUnsubscribingAll(c *Ctx) int64 {
	if !c.C.Has(ClientPubSub) {
		return 0
	}
	return int64(c.Env.Topics.Held(c.C)) * NanosPerSubscription
}

// CostOfMembers is the cost of a command that looks at each member it names.
func CostOfMembers(c *Ctx) int64 { return int64(len(c.Args)-2) * nanosPerSearch }

// CostOfCount is the cost of picking random members from a collection of n. The count is the third argument.
func CostOfCount(c *Ctx, n int) int64 {
	count, _ := resp.ParseInt(c.Args[2])
	if count < 0 {
		return min(-(count+1), MaxRandomReply) * nanosPerSearch
	}
	return min(count*nanosPerSearch, int64(n)*NanosPerMerged)
}

// CostOfKeys is the cost of a command that visits each of its keys once.
func CostOfKeys(c *Ctx) int64 { return int64(len(c.Keys)) * NanosPerKey }

// CostOfValue is the cost of a command that reads or moves its key's value.
func CostOfValue(c *Ctx) int64 {
	k := &c.Keys[0]
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.Type() == keyspace.TypeString {
		return int64(e.Len()) / BytesPerNano
	}
	return 0
}
