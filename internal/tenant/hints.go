package tenant

import "sync/atomic"

// KeyHints remembers the hashes of a few keys, and may forget any of them. The zero value is empty. Any goroutine may use it.
type KeyHints struct {
	table atomic.Pointer[[256]atomic.Uint64]
}

// Any reports whether a key has ever been added. Has needs that.
func (h *KeyHints) Any() bool { return h.table.Load() != nil }

// Add remembers a key.
func (h *KeyHints) Add(hash uint64) {
	if !h.Any() {
		h.table.CompareAndSwap(nil, new([256]atomic.Uint64))
	}
	h.table.Load()[uint8(hash)].Store(hash)
}

// Has reports whether a key is remembered.
func (h *KeyHints) Has(hash uint64) bool { return h.table.Load()[uint8(hash)].Load() == hash }
