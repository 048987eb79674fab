package core

import "clusternode/keyspace"

// PrefetchKeys requests the memory that lookups of keys will read, so that their cache misses
// overlap (see keyspace/prefetch.go). The keys' partitions must be resolved and their slots locked.
// Bind has already requested the partitions.
func PrefetchKeys(keys []Key) {
	if len(keys) < 2 {
		return
	}
	var lookups keyspace.Lookups
	for i := range keys {
		lookups.Add(keys[i].Part, keys[i].Hash)
	}
	lookups.Flush()
}
