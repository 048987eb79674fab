// Package keysort sorts by 64-bit keys, such as hashes, scores and the first bytes of strings. It distributes the items
// by the highest bits in which their keys differ, which takes a few nanoseconds for each, and compares only those whose
// keys are equal. The order is stable. Its memory is reused, so that sorting produces no garbage.
package keysort
