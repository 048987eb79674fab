package compression

import (
	"math/bits"
	"sync/atomic"

	"clusternode/internal/encoding/valuecodec"
)

// Overhead is what a compressed value needs besides its compressed bytes.
const Overhead = 8

// After patience failures in a row, only one in retryEvery values is tried. Values of alwaysTried bytes or more are
// exempt, because a few of them can be most of the memory.
const (
	patience    = 256
	retryEvery  = 64
	alwaysTried = 4 << 10
)

// A Group compresses the values of one database. It is safe for concurrent use.
type Group struct {
	Totals Totals

	library *Library
	kinds   [kinds]kindState
	dropped bool // guarded by Library.mu
	trained func()
}

// Totals describe the compressed values of a Group. Its owner keeps them.
type Totals struct {
	Keys   atomic.Int64
	Stored atomic.Int64 // bytes of their blocks
	Plain  atomic.Int64 // bytes that those blocks would have without compression
	// Cleared is the part of the saving that belongs to deleted values which are not freed yet.
	Cleared atomic.Int64
}

// kindState is what a Group knows about one Kind.
type kindState struct {
	current    atomic.Pointer[dictionary]
	failures   atomic.Int64 // in a row
	hasTrained atomic.Bool
	trainer    // guarded by Library.mu
}

// Wants reports whether a value of n bytes is worth a call of Compress. It is cheap.
func (g *Group) Wants(kind Kind, n int, hash uint64) bool {
	failures := g.kinds[kind].failures.Load()
	// Each failure changes which hashes are tried.
	return failures < patience || n >= alwaysTried || (hash+uint64(failures))%retryEvery == 0
}

// Revisits reports whether values that were compressed without a dictionary should be passed to Compress again. They
// then get the dictionary, or are the samples for it.
func (g *Group) Revisits(kind Kind) bool {
	k := &g.kinds[kind]
	return k.current.Load() != nil || !k.hasTrained.Load() && g.Totals.Plain.Load() >= valuecodec.SampleBytes
}

// Compress appends the compressed form of a value to dst. If that saves less than a quarter, ok is false, unless force
// is set. If ok is true, the caller must Release the index when the value is gone.
func (g *Group) Compress(kind Kind, dst, value []byte, force bool) (packed []byte, index Index, ok bool) {
	k := &g.kinds[kind]
	if !force && looksRandom(value) {
		k.failures.Add(1)
		return dst, 0, false
	}
	var codec *valuecodec.Dictionary
	if d := k.current.Load(); d != nil && d.acquire() {
		codec, index = d.codec, d.index
	}
	packed = codec.Compress(dst, value)
	size := len(packed) - len(dst)
	hasTrained := g.observe(k, value, size)
	if force || size+Overhead <= len(value)*3/4 {
		if k.failures.Load() != 0 {
			k.failures.Store(0)
		}
		return packed, index, true
	}
	if hasTrained { // short values shrink only with a dictionary
		k.failures.Add(1)
	}
	index.Release()
	return dst, 0, false
}

// looksRandom recognizes encrypted and compressed data by the variety of the bytes at its start, middle and end.
func looksRandom(value []byte) bool {
	// 128 random bytes have 101 different values on average, and text has fewer than 70.
	const window, variety = 128, 88
	if len(value) < window {
		return false
	}
	for _, at := range [...]int{(len(value) - window) / 2, 0, len(value) - window} {
		var seen [4]uint64
		for _, b := range value[at : at+window] {
			seen[b>>6] |= 1 << (b & 63)
		}
		different := 0
		for _, word := range seen {
			different += bits.OnesCount64(word)
		}
		if different < variety {
			return false
		}
	}
	return true
}

// Reset is called when the database is emptied. It forgets all samples, and retires the dictionaries.
func (g *Group) Reset() {
	g.library.mu.Lock()
	defer g.library.mu.Unlock()
	for i := range g.kinds {
		g.library.resetLocked(&g.kinds[i])
	}
}

// Drop frees the dictionaries of a database whose memory is freed as a whole. No value of it may be read afterwards.
func (g *Group) Drop() {
	g.Reset()
	g.library.mu.Lock()
	defer g.library.mu.Unlock()
	g.dropped = true
	g.library.freeLocked(func(d *dictionary) bool { return d.group == g })
}
