package bylabel

import (
	"sync"

	"clusternode/internal/access/fanout"
	"clusternode/internal/datatype/timeseries/ranges"
	"clusternode/internal/tenant"
	"clusternode/resp"
)

// budget limits the memory of a result, in bytes.
type budget struct {
	used, limit int
	tenant      *tenant.QueryMemory
}

func (b *budget) spend(bytes int) error {
	b.used += bytes
	return b.check(b.used)
}

func (b *budget) check(size int) error {
	if size > b.limit {
		return ranges.ErrTooLarge
	}
	if err := b.tenant.Use(int64(size)); err != nil {
		return fanout.ReplyError(err.Error())
	}
	return nil
}

// MaxOutput implements resp.Limiter.
func (sh *shard) MaxOutput(need int) int {
	if sh.overflow == nil {
		sh.overflow = sh.budget.check(need)
	}
	if sh.overflow != nil {
		return 0
	}
	return sh.budget.limit
}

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
