package command

import "slices"

// prefetchGroup is how many keys are prefetched together: enough for their cache misses
// to overlap, and few enough that each pass finds the lines of the previous one in the L1 cache.
const prefetchGroup = 32

// PrefetchKeys requests the memory that lookups of keys will read, so that their cache misses
// overlap (see keyspace/prefetch.go). The keys' partitions must be resolved and their slots locked.
// Bind has already requested the partitions.
func PrefetchKeys(keys []Key) {
	if len(keys) < 2 {
		return
	}
	for group := range slices.Chunk(keys, prefetchGroup) {
		for i := range group {
			group[i].Part.WarmTable(group[i].Hash)
		}
		for i := range group {
			group[i].Part.WarmEntry(group[i].Hash)
		}
	}
}
