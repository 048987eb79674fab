package appgen

import "math/rand/v2"

var driftMedians = [...]int{1000, 8000, 300, 2500, 30000, 600}

// DriftCycle is the number of stages after which the sizes repeat.
const DriftCycle = len(driftMedians)

const (
	driftReadEvery = 5  // one request in this many is a GET
	driftHotEvery  = 50 // one key in this many is read during the next stage
)

// DriftStage turns a cache over once, with new keys and one distribution of sizes. It also reads a few scattered keys
// of the previous stage, which thus outlive their neighbors in memory.
type DriftStage struct {
	Median   int // of the value sizes
	Requests int

	number   int
	previous int // keys of the previous stage
	sent     int
	written  int
	rng      *rand.Rand
}

// NewDriftStage returns a stage, numbered from 0, for a cache of maxMemory bytes.
func NewDriftStage(number int, maxMemory int64) *DriftStage {
	keys := func(stage int) int { return int(float64(maxMemory) / (driftSizes(stage).mean() + overhead)) }
	return &DriftStage{
		Median:   driftSizes(number).median,
		Requests: keys(number) * driftReadEvery / (driftReadEvery - 1),
		number:   number,
		previous: keys(number + DriftCycle - 1),
		rng:      rand.New(rand.NewPCG(uint64(number), 0)),
	}
}

func driftSizes(stage int) sizes { return sizes{median: driftMedians[stage%DriftCycle], sigma: 1} }

// Fill overwrites dst with the next n requests.
func (s *DriftStage) Fill(dst []byte, n int, _ *rand.Rand) []byte {
	out := encoder{buf: dst[:0]}
	key := func(stage, id int) {
		out.bulk(appendNumber(appendNumber(make([]byte, 0, 32), "page:", stage), ":", id))
	}
	for range n {
		s.sent++
		if s.sent%driftReadEvery == 0 {
			out.command("GET", 1)
			key(s.number-1, s.rng.IntN(s.previous/driftHotEvery+1)*driftHotEvery)
			continue
		}
		out.command("SET", 2)
		key(s.number, s.written)
		out.bulk(driftSizes(s.number).value(s.rng.Uint64(), 1))
		s.written++
	}
	return out.buf
}
