package load

import "math/rand/v2"

// Sequence takes one request from each filler in turn. A batch holds whole sequences, such as transactions, if the
// pipeline is a multiple of their length.
func Sequence(fillers ...Filler) Filler {
	if len(fillers) == 1 {
		return fillers[0]
	}
	last := make([][]byte, len(fillers)) // each filler patches its previous request
	next := 0
	return FillFunc(func(dst []byte, rng *rand.Rand) []byte {
		i := next
		next = (next + 1) % len(fillers)
		last[i] = fillers[i].Fill(last[i], 1, rng)
		return append(dst, last[i]...)
	})
}
