package tenant

import "sync/atomic"

// KeyHints remembers the hashes of a few keys, and may forget any of them. The zero value is empty. Any goroutine may use it.
type KeyHints struct {
	table atomic.Pointer[[256]atomic.Uint64]
}

// Add remembers a key.
func (h *KeyHints) Add(hash uint64) {
	if h.table.Load() == nil {
		h.table.CompareAndSwap(nil, new([256]atomic.Uint64))
	}
	h.table.Load()[uint8(hash)].Store(hash)
}

// Has reports whether a key is remembered.
func (h *KeyHints) Has(hash uint64) bool {
	table := h.table.Load()
	return table != nil && table[uint8(hash)].Load() == hash
}

// Clear forgets all keys.
func (h *KeyHints) Clear() {
	if table := h.table.Load(); table != nil {
		for i := range table {
			table[i].Store(0)
		}
	}
}
