// Package aggregator reduces the samples of a time bucket to one value. Range queries, GROUPBY and
// compaction rules share it. It knows nothing of keys or storage.
//
// A State has a fixed size and no pointers, so a rule can store its open bucket and resume it later.
// Its fields are those of the RDB format, which is why a variance is computed from sums and not with
// a more stable method. Values are added in order and no operation is fused, so every platform gets
// the same bits.
package aggregator
