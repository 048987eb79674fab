package slots

// Weight is a checksum of a range. The wrapping sum over ranges that cover each slot exactly once is the weight of all
// slots, however they are divided. With a gap or an overlap it almost certainly is not.
func Weight(r Range) uint64 { return scramble(uint64(r.Last)+1) - scramble(uint64(r.First)) }

// scramble is the output function of SplitMix64. Nodes of different releases must agree on it.
func scramble(x uint64) uint64 {
	x *= 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// ServedWeight is the sum of Weight over the slots that this node owns, or 0 while the cluster is down.
func (t *Table) ServedWeight() (sum uint64) {
	for r, owner := range t.Owned() {
		if owner == t.myself && !t.down {
			sum += Weight(r)
		}
	}
	return sum
}
