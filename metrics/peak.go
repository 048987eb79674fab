package metrics

import "sync/atomic"

// Peak is the greatest value seen.
type Peak struct{ atomic.Int64 }

// Raise sets the peak to n if n is greater.
func (p *Peak) Raise(n int64) {
	for old := p.Load(); n > old && !p.CompareAndSwap(old, n); old = p.Load() {
	}
}
