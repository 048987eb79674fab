package assess

import (
	"math"

	"clusternode/internal/admin/client"
)

// Replies wait in the source's output buffer, which counts toward its maxmemory. No command tells the size of an element
// beforehand, so reads start small and grow only with what their replies have shown.
const (
	// pipelineBytes is the expected size of all replies to one pipeline, and stepBytes that of one reply.
	pipelineBytes = 256 << 10
	stepBytes     = 64 << 10
	// mostReads bounds the commands in a pipeline whose replies may have any size.
	mostReads = 32
	// roomPerRead is the free memory that the source must have for each of those commands but the first.
	roomPerRead = 16 << 20
)

// room returns the bytes that a primary can allocate before it evicts keys or refuses writes, or 0 if it does not tell.
func (p *primary) room() int64 {
	if client.InfoField(p.info, "maxmemory") == "" {
		return 0
	}
	limit := client.InfoNumber(p.info, "maxmemory")
	if limit == 0 {
		return math.MaxInt64
	}
	return max(limit-client.InfoNumber(p.info, "used_memory"), 0)
}

// window is the number of reads that the next pipeline may have.
type window struct {
	reads   int
	most    int
	largest int // bytes of a recent reply
}

func newWindow(room int64) *window {
	return &window{reads: 1, most: 1 + int(min(room/roomPerRead, mostReads-1))}
}

// adjust takes the size of the largest reply to a pipeline with reads.
func (w *window) adjust(largestReply int) {
	w.largest = max(largestReply, w.largest-w.largest/16, 1)
	w.reads = max(min(2*w.reads, pipelineBytes/w.largest, w.most), 1)
}

// nextCount returns how many elements or key names to ask for, after count of them had a mean size of meanBytes.
func nextCount(count, meanBytes, most int) int {
	return max(min(4*count, stepBytes/max(meanBytes, 1), most), 1)
}
