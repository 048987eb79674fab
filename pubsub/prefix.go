package pubsub

import (
	"hash/maphash"
	"math/bits"
	"sync"
	"sync/atomic"
	"unsafe"

	"clusternode/internal/encoding/glob"
)

// Redis compares a message's channel with every pattern. Most patterns begin with literal bytes ("news.*"), so they are
// kept by these: a message looks up the beginnings of its channel's name, one for each length that some pattern has, and
// compares only what it finds there. Measured: to find the one of 100,000 patterns "user:N:*" that matches takes 150 ns, the
// comparison with all of them 8 ms.

// maxPrefix is how many literal bytes of a pattern count: lengths 0..63 fit a word.
const maxPrefix = 63

const prefixShards = 16

// prefixIndex finds the patterns that may match a name.
type prefixIndex[C any, O comparable] struct {
	seed    maphash.Seed
	lengths atomic.Uint64 // bit n: some bucket's prefix has n bytes
	shards  [prefixShards]bucketShard[C, O]

	mu    sync.Mutex
	count [maxPrefix + 1]int // buckets by length of their prefix; guarded by mu
}

// bucketShard holds the patterns of some prefixes. Publishers share its lock.
type bucketShard[C any, O comparable] struct {
	mu      sync.RWMutex
	buckets map[string]*bucket[C, O]
}

type bucket[C any, O comparable] struct{ topics []*topic[C, O] }

func (x *prefixIndex[C, O]) init(seed maphash.Seed) {
	x.seed = seed
	for i := range x.shards {
		x.shards[i].buckets = make(map[string]*bucket[C, O])
	}
}

// literal is the beginning of a pattern that stands for itself.
func literal(pattern string) string {
	for i := range len(pattern) {
		switch pattern[i] {
		case '*', '?', '[', '\\':
			return pattern[:i]
		}
		if i == maxPrefix {
			return pattern[:i]
		}
	}
	return pattern
}

func (x *prefixIndex[C, O]) shardOf(prefix []byte) *bucketShard[C, O] {
	return &x.shards[maphash.Bytes(x.seed, prefix)%prefixShards]
}

// add and remove are called with the topic's table shard locked.
func (x *prefixIndex[C, O]) add(t *topic[C, O]) {
	prefix := literal(t.name)
	sh := x.shardOf([]byte(prefix))
	sh.mu.Lock()
	defer sh.mu.Unlock()
	b := sh.buckets[prefix]
	if b == nil {
		b = new(bucket[C, O])
		sh.buckets[prefix] = b
		x.counted(len(prefix), 1)
	}
	t.place = len(b.topics)
	b.topics = append(b.topics, t)
}

func (x *prefixIndex[C, O]) remove(t *topic[C, O]) {
	prefix := literal(t.name)
	sh := x.shardOf([]byte(prefix))
	sh.mu.Lock()
	defer sh.mu.Unlock()
	b := sh.buckets[prefix]
	last := len(b.topics) - 1
	b.topics[t.place] = b.topics[last]
	b.topics[t.place].place = t.place
	b.topics[last] = nil
	b.topics = b.topics[:last]
	if last == 0 {
		delete(sh.buckets, prefix)
		x.counted(len(prefix), -1)
	}
}

// counted keeps lengths true.
func (x *prefixIndex[C, O]) counted(length, by int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.count[length] += by
	if x.count[length] > 0 {
		x.lengths.Or(1 << length)
	} else {
		x.lengths.And(^(1 << length))
	}
}

// each calls f with the buckets whose prefix the name begins with, shortest first. The bucket is locked for reading.
func (x *prefixIndex[C, O]) each(name []byte, f func(b *bucket[C, O])) {
	for set := x.lengths.Load(); set != 0; set &= set - 1 {
		n := bits.TrailingZeros64(set)
		if n > len(name) {
			return
		}
		sh := x.shardOf(name[:n])
		sh.mu.RLock()
		if b := sh.buckets[string(name[:n])]; b != nil {
			f(b)
		}
		sh.mu.RUnlock()
	}
}

// matching appends the patterns that match the name.
func (x *prefixIndex[C, O]) matching(name []byte, to []*topic[C, O]) []*topic[C, O] {
	x.each(name, func(b *bucket[C, O]) {
		for _, t := range b.topics {
			if glob.Match(bytesOf(t.name), name) {
				to = append(to, t)
			}
		}
	})
	return to
}

func (x *prefixIndex[C, O]) candidates(name []byte) (n int) {
	x.each(name, func(b *bucket[C, O]) { n += len(b.topics) })
	return n
}

// bytesOf are the bytes of a string, to be read only.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }
