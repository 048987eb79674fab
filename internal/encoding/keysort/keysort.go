package keysort

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"sync"
)

// FloatKey returns keys in the order of the numbers. Both zeros have the same key.
func FloatKey(f float64) uint64 {
	if f == 0 {
		return 1 << 63
	}
	b := math.Float64bits(f)
	return b ^ (uint64(int64(b)>>63) | 1<<63)
}

// TextKey returns the first 8 bytes of text as a number in the same order.
func TextKey(text []byte) uint64 {
	if len(text) >= 8 {
		return binary.BigEndian.Uint64(text)
	}
	var b [8]byte
	copy(b[:], text)
	return binary.BigEndian.Uint64(b[:])
}

// Item is a key, and the number of what it stands for.
type Item struct {
	Key   uint64
	Index int
}

// List is the items to sort.
type List struct {
	Items []Item
	spare []Item
}

var lists = sync.Pool{New: func() any { return new(List) }}

// keptItems is the length of the longest list that is reused.
const keptItems = 1 << 17

// Get returns an empty list.
func Get() *List { return lists.Get().(*List) }

// Put takes a list back.
func Put(l *List) {
	if cap(l.Items) <= keptItems {
		l.Items = l.Items[:0]
		lists.Put(l)
	}
}

// Add appends an item whose index is its position.
func (l *List) Add(key uint64) { l.Items = append(l.Items, Item{key, len(l.Items)}) }

// Sort orders the items by key, and those with equal keys by tie, which gets their indexes and may be nil.
func (l *List) Sort(tie func(a, b int) int) {
	items := l.Items
	if len(items) > fewItems {
		l.spare = slices.Grow(l.spare[:0], len(items))
		distribute(items, l.spare[:len(items)])
	}
	for i := 1; i < len(items); i++ {
		item, j := items[i], i
		for ; j > 0 && item.Key < items[j-1].Key; j-- {
			items[j] = items[j-1]
		}
		items[j] = item
	}
	for from, to := 0, 0; from < len(items) && tie != nil; from = to {
		for to++; to < len(items) && items[to].Key == items[from].Key; {
			to++
		}
		if to-from > 1 {
			slices.SortFunc(items[from:to], func(a, b Item) int {
				return cmp.Or(tie(a.Index, b.Index), a.Index-b.Index)
			})
		}
	}
}

// fewItems is the length up to which insertion is faster than distribution.
const fewItems = 16

// distribute leaves each item in a group of at most fewItems, or of equal keys, and the groups in order.
func distribute(items, spare []Item) {
	lowest, highest := items[0].Key, items[0].Key
	for _, item := range items {
		lowest, highest = min(lowest, item.Key), max(highest, item.Key)
	}
	if lowest == highest {
		return
	}
	width := min(bits.Len(uint(len(items))), 8)
	shift := uint(max(bits.Len64(highest-lowest)-width, 0)) % 64
	var counts [1 << 8]int
	for _, item := range items {
		counts[uint8((item.Key-lowest)>>shift)]++
	}
	next, sum := counts[:1<<width], 0
	for i, n := range next {
		next[i], sum = sum, sum+n
	}
	for _, item := range items {
		at := &counts[uint8((item.Key-lowest)>>shift)]
		spare[*at] = item
		*at++
	}
	copy(items, spare)
	from := 0
	for _, to := range next {
		if to-from > fewItems {
			distribute(items[from:to], spare[from:to])
		}
		from = to
	}
}

// Slice sorts values by key, and those with equal keys by tie, which may be nil.
func Slice[T any](values []T, key func(*T) uint64, tie func(a, b *T) int) {
	if len(values) < 2 {
		return
	}
	l := Get()
	defer Put(l)
	l.Items = slices.Grow(l.Items, len(values))
	for i := range values {
		l.Add(key(&values[i]))
	}
	if tie == nil {
		l.Sort(nil)
	} else {
		l.Sort(func(a, b int) int { return tie(&values[a], &values[b]) })
	}
	for i := range values { // each cycle of the permutation is rotated once
		if l.Items[i].Index == i {
			continue
		}
		first, to := values[i], i
		for from := l.Items[to].Index; from != i; from = l.Items[to].Index {
			values[to], l.Items[to].Index = values[from], to
			to = from
		}
		values[to], l.Items[to].Index = first, to
	}
}
