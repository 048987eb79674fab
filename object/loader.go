package object

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"sync"
)

// Loader makes a big set, hash or sorted set from elements in any order. It collects a batch of them and
// builds the trees from the leaves upwards. From the first element that does not fit the batch, it inserts.
// After an error it can only be discarded.
type Loader struct {
	t     Type
	host  buffer
	batch *batch // nil once the trees are built
}

// DuplicateError is the error of a Loader that got a member or field twice.
type DuplicateError struct{ Name []byte }

func (e *DuplicateError) Error() string {
	return fmt.Sprintf("object: duplicate element %.40q", e.Name)
}

func duplicate(name []byte) error { return &DuplicateError{bytes.Clone(name)} }

// A batch is bounded, so that a large collection is never in memory twice.
const (
	batchCells = 1 << 14
	batchBytes = 1 << 20
)

// batch holds the cells of a tree that is ordered by hash.
type batch struct {
	data         []byte
	starts       []uint32 // of each cell in data, and the end of the last
	order, spare []uint64 // the hash above the index of the cell
	counts       []uint32
}

var batches = sync.Pool{New: func() any { return new(batch) }}

// NewLoader begins a value of TypeSet, TypeHash or TypeZSet in the space of its future key.
func NewLoader(sp *Space, t Type) *Loader {
	enc, size := EncHashtable, rootSize
	switch t {
	case TypeSet:
	case TypeHash:
		size = HashTreeSize
	case TypeZSet:
		enc, size = EncSkiplist, ZSetTreesSize
	default:
		panic("object: a Loader cannot make this type")
	}
	b := batches.Get().(*batch)
	b.data, b.starts, b.order = b.data[:0], append(b.starts[:0], 0), b.order[:0]
	return &Loader{t, buffer{sp, enc, make([]byte, size)}, b}
}

// AddMember adds a member to a set.
func (l *Loader) AddMember(m []byte) error {
	if l.collects(len(m)) {
		l.collect(l.host.sp.Hash(m), append(l.batch.data, m...))
		return nil
	}
	if err := l.build(); err != nil {
		return err
	}
	s := OpenSet(&l.host)
	added, err := s.Add(m, &SetLimits{})
	if err == nil && !added {
		return duplicate(m)
	}
	return err
}

// AddField adds a field without a TTL to a hash.
func (l *Loader) AddField(field, value []byte) error {
	if l.collects(binary.MaxVarintLen16 + len(field) + len(value)) {
		l.collect(l.host.sp.Hash(field), appendCell(l.batch.data, field, value, 0))
		return nil
	}
	if err := l.build(); err != nil {
		return err
	}
	h := OpenHash(&l.host)
	created, err := h.setBig(field, value, 0)
	if err == nil && !created {
		return duplicate(field)
	}
	return err
}

// AddScored adds a member to a sorted set.
func (l *Loader) AddScored(m []byte, score float64) error {
	if l.collects(scoreSize + len(m)) {
		l.collect(l.host.sp.memberHash(m), append(binary.LittleEndian.AppendUint64(l.batch.data, math.Float64bits(score)), m...))
		return nil
	}
	if err := l.build(); err != nil {
		return err
	}
	z := OpenZSet(&l.host)
	if _, found := z.Score(m); found {
		return duplicate(m)
	}
	return z.Insert(m, score, ZSetLimits{})
}

// Value ends the value. The entry that gets it owns its blocks.
func (l *Loader) Value() (Encoding, []byte, error) { return l.host.enc, l.host.v, l.build() }

// Discard frees what was made.
func (l *Loader) Discard() { Detach(l.host.sp, l.t, l.host.enc, l.host.v).Free(maxInt) }

// collects reports whether the batch takes a cell of size bytes.
func (l *Loader) collects(size int) bool {
	b := l.batch
	return b != nil && size <= maxInline && len(b.order) < batchCells && len(b.data) < batchBytes
}

// collect records a cell. data is the batch's with the cell appended.
func (l *Loader) collect(hash uint32, data []byte) {
	b := l.batch
	b.data = data
	b.starts = append(b.starts, uint32(len(data)))
	b.order = append(b.order, uint64(hash)<<32|uint64(len(b.order)))
}

// build moves the batch into the trees, once.
func (l *Loader) build() error {
	b := l.batch
	if b == nil {
		return nil
	}
	l.batch = nil
	defer batches.Put(b)
	switch l.t {
	case TypeSet:
		return b.loadByHash(openTree(l.host.sp, &setShape, l.host.v))
	case TypeHash:
		return b.loadByHash(openTree(l.host.sp, &fieldShape, l.host.v))
	}
	z := OpenZSet(&l.host)
	if slices.ContainsFunc(b.order, func(o uint64) bool { return o>>32&longBit != 0 }) {
		return b.loadLongMembers(&z)
	}
	if err := b.loadByHash(z.byMember()); err != nil {
		return err
	}
	return b.loadByScore(&z)
}

// cell returns the cell of an entry of order.
func (b *batch) cell(o uint64) []byte { return b.data[b.starts[uint32(o)]:b.starts[uint32(o)+1]] }

// sortCells sorts order by hash and name, and fails if a name occurs twice.
func (b *batch) sortCells(sh *shape) error {
	b.sortHashes()
	order := b.order
	for i := 1; i < len(order); i++ { // cells with the same hash are ordered by their names
		for j := i; j > 0 && order[j]>>32 == order[j-1]>>32; j-- {
			name := sh.name(b.cell(order[j]))
			c := bytes.Compare(name, sh.name(b.cell(order[j-1])))
			if c == 0 {
				return duplicate(name)
			}
			if c > 0 {
				break
			}
			order[j], order[j-1] = order[j-1], order[j]
		}
	}
	return nil
}

func (b *batch) loadByHash(t tree) error {
	if err := b.sortCells(t.sh); err != nil {
		return err
	}
	order := b.order
	return t.load(sortedCells{len(order), func(i int) int { return len(b.cell(order[i])) },
		func(i int) (key, []byte) { return key{hi: order[i] >> 32}, b.cell(order[i]) }})
}

// sortHashes sorts order. Hashes are spread evenly, so distributing them by their first bits leaves little to do.
func (b *batch) sortHashes() {
	n := len(b.order)
	width := bits.Len(uint(n))
	shift := 64 - width
	counts, sorted := slices.Grow(b.counts[:0], 1<<width)[:1<<width], slices.Grow(b.spare[:0], n)[:n]
	clear(counts)
	for _, o := range b.order {
		counts[o>>shift]++
	}
	sum := uint32(0)
	for i, c := range counts {
		counts[i], sum = sum, sum+c
	}
	for _, o := range b.order {
		sorted[counts[o>>shift]] = o
		counts[o>>shift]++
	}
	for i := 1; i < n; i++ {
		for j := i; j > 0 && sorted[j] < sorted[j-1]; j-- {
			sorted[j], sorted[j-1] = sorted[j-1], sorted[j]
		}
	}
	b.order, b.spare, b.counts = sorted, b.order, counts
}

func (b *batch) sortByScore() []uint64 {
	order := b.order
	for i := range order {
		order[i] = uint64(i)
	}
	compare := func(i, j uint64) int {
		x, y := b.cell(i), b.cell(j)
		if c := cmp.Compare(scoreBits(cellScore(x)), scoreBits(cellScore(y))); c != 0 {
			return c
		}
		return bytes.Compare(x[scoreSize:], y[scoreSize:])
	}
	slices.SortFunc(order, compare) // linear for the ascending or descending order in which servers write
	return order
}

// loadLongMembers builds a sorted set whose cells by member depend on the order by score.
func (b *batch) loadLongMembers(z *ZSet) error {
	if err := b.sortCells(&memberShape); err != nil {
		return err
	}
	order := b.sortByScore()
	return z.load(len(order), func(i int) ([]byte, float64) {
		cell := b.cell(order[i])
		return cell[scoreSize:], cellScore(cell)
	})
}

func (b *batch) loadByScore(z *ZSet) error {
	order, t := b.sortByScore(), z.byScore()
	return t.load(sortedCells{len(order), func(i int) int { return len(b.cell(order[i])) - scoreSize }, func(i int) (key, []byte) {
		cell := b.cell(order[i])
		z.noteZero(cellScore(cell))
		return key{hi: scoreBits(cellScore(cell))}, cell[scoreSize:]
	}})
}
