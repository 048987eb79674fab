package bylabel

import (
	"sync"

	"clusternode/internal/datatype/timeseries/ranges"
	"clusternode/resp"
)

// budget is the memory that a result may still use, in bytes.
type budget int

func (b *budget) spend(bytes int) error {
	if *b -= budget(bytes); *b < 0 {
		return ranges.ErrTooLarge
	}
	return nil
}

// MaxOutput implements resp.Limiter.
func (b budget) MaxOutput(int) int { return int(b) }

// maxScratch is the largest buffer that is reused.
const maxScratch = 4 << 20

// scratches have buffers for results of unknown size. Growing a new one costs as much as a short query.
var scratches = sync.Pool{New: func() any { return new(resp.Writer) }}

func newScratch(proto int) *resp.Writer {
	w := scratches.Get().(*resp.Writer)
	*w = resp.Writer{Buf: w.Buf[:0], Proto: proto}
	return w
}

func releaseScratch(w *resp.Writer) {
	if cap(w.Buf) <= maxScratch {
		scratches.Put(w)
	}
}
