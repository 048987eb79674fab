package object

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/arena"
	"clusternode/internal/listpack"
	"clusternode/internal/testing/testrun"
)

func logLine(i int) string {
	return fmt.Sprintf(`{"level":"info","service":"shop","message":"request finished","status":200,"id":%d}`, i)
}

func noise(r *rand.Rand, n int) string {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return string(b)
}

func newLogTwin(t *testing.T, sp *Space, lim ListLimits, n int) *listTwin {
	w := newListTwin(t, sp, lim)
	for i := range n {
		w.push(false, logLine(i))
	}
	return w
}

func (w *listTwin) bytes() int { return Bytes(w.h.sp, TypeList, w.h.enc, w.h.v) }

// free checks that the list owns all blocks of its space.
func (w *listTwin) free() {
	remains := Detach(w.h.sp, TypeList, w.h.enc, w.h.v)
	for !remains.Free(3) {
	}
	require.Zero(w.t, remains.Left())
	require.Zero(w.t, w.h.sp.Arena.Stats().Entries)
}

// checkLeaves checks the tree of a big list, and returns a letter for each node: p if it is plain, c if it is
// compressed, and m for a mixture.
func (w *listTwin) checkLeaves() string {
	t := testrun.NoHelper(w.t)
	l := ListOf(w.h.sp, w.h.enc, w.h.v)
	tr := l.tree()
	if tr.len() > 0 {
		n, size := checkNode(t, &tr, tr.r.ref, int(tr.r.height))
		require.Equal(t, tr.len(), n)
		require.Equal(t, tr.bytes(), size)
	}
	var letters []byte
	at, decoded := 0, 0
	for n := range l.Nodes {
		compressed := 0
		for end := at + n; at < end; {
			p := tr.at(at)
			if p.l.compressed() {
				require.True(t, p.i == 0 && at+p.l.len() <= end, "the leaf at %d spans two nodes", at)
				compressed += p.l.len()
				decoded += p.l.decodedSize()
			}
			at = min(at+p.l.len()-p.i, end)
		}
		switch compressed {
		case 0:
			letters = append(letters, 'p')
		case n:
			letters = append(letters, 'c')
		default:
			letters = append(letters, 'm')
		}
	}
	require.Equal(t, decoded, l.CompressedBytes())
	return string(letters)
}

// requireDepth checks that the ends are plain, and that all but a few inner nodes are compressed.
func (w *listTwin) requireDepth(few int) {
	w.t.Helper()
	nodes, ends := w.checkLeaves(), strings.Repeat("p", w.lim.Depth)
	require.True(w.t, strings.HasPrefix(nodes, ends) && strings.HasSuffix(nodes, ends), nodes)
	require.LessOrEqual(w.t, strings.Count(nodes, "p"), 2*w.lim.Depth+few, nodes)
}

func (w *listTwin) rotate(fromFront, toFront bool) {
	from, to := len(w.elems)-1, len(w.elems)-1
	if fromFront {
		from = 0
	}
	if toFront {
		to = 0
	}
	l, e := OpenList(w.h), w.elems[from]
	require.NoError(w.t, l.Rotate(fromFront, toFront, []byte(e), w.lim))
	l.Shrink(w.lim)
	w.elems = slices.Insert(slices.Delete(w.elems, from, from+1), to, e)
}

// rebuilt is the list after a dump and a load.
func (w *listTwin) rebuilt(sp *Space, lim ListLimits) *listTwin {
	l, b := ListOf(w.h.sp, w.h.enc, w.h.v), NewListBuilder(sp, lim, nil)
	it := l.Iter(0, false)
	for n, plain := range l.Nodes {
		if plain && it.Next() {
			require.NoError(w.t, b.EndNodes())
			require.NoError(w.t, b.AppendPlain(it.Element()))
			continue
		}
		entries, _ := it.AppendEntries(nil, n)
		lp := listpack.Splice(listpack.AppendEmpty(nil), listpack.HeaderSize, 0, entries, n)
		pos, _, err := b.LoadPrefix(lp)
		require.NoError(w.t, err)
		require.NoError(w.t, b.LoadNode(lp, pos))
	}
	require.NoError(w.t, b.EndNodes())
	c := newListTwin(w.t, sp, lim)
	c.h.enc, c.h.v = b.Value()
	c.elems = slices.Clone(w.elems)
	return c
}

// TestCompressedListTwin edits lists with a mixture of leaves, half of the time during a snapshot, and continues with
// a copy or a reloaded list.
func TestCompressedListTwin(t *testing.T) {
	testrun.Tier2(t)
	for i, lim := range []ListLimits{{Fill: -1}, {Fill: -2}, {Fill: -5}, {Fill: 1}, {Fill: 5}, {Fill: 40, Plain: 50}} {
		lim.Depth = 1 + i%3
		t.Run(fmt.Sprint(lim), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(i), uint64(testrun.Count(1, rand.Int()))))
			w, compressed := newListTwin(t, newSpace(t), lim), 0
			for round := range testrun.Count(8, 200) {
				for len(w.elems) < 3000 {
					w.pushBurst(r)
				}
				before := newListTwin(t, w.h.sp, lim)
				before.h.enc, before.h.v, before.elems = w.h.enc, bytes.Clone(w.h.v), slices.Clone(w.elems)
				if round%2 == 0 {
					w.h.sp.Freeze()
				}
				for step := range 60 {
					w.step(r, step%20 == 0)
					if w.h.enc == EncQuicklist && step%6 == 0 {
						compressed += strings.Count(w.checkLeaves(), "c")
					}
				}
				from := r.IntN(len(w.elems) + 1)
				w.remove(from, r.IntN(len(w.elems)-from+1))
				w.check()
				if round%2 == 0 {
					before.check()
					w.h.sp.Thaw()
				}
				next := w.rebuilt(newSpace(t), lim)
				next.check()
				if round%3 == 0 {
					next.free()
					var err error
					next.h.enc = w.h.enc
					next.h.v, err = Copy(next.h.sp, w.h.sp, TypeList, w.h.enc, w.h.v)
					require.NoError(t, err)
				}
				w.free()
				w = next
			}
			require.Positive(t, compressed)
		})
	}
}

// pushBurst pushes elements of one kind.
func (w *listTwin) pushBurst(r *rand.Rand) {
	elems, kind := make([]string, 1+r.IntN(200)), r.IntN(6)
	for i := range elems {
		switch kind {
		case 0:
			elems[i] = noise(r, r.IntN(700))
		case 1:
			elems[i] = strconv.Itoa(r.IntN(128))
		case 2:
			elems[i] = strings.Repeat(logLine(i), 1+r.IntN(12))
		case 3:
			elems[i] = randomElement(r, 100_000)
		default:
			elems[i] = logLine(i)
		}
	}
	w.push(r.IntN(2) == 0, elems...)
}

func TestListKeepsItsDepth(t *testing.T) {
	testrun.Tier2(t)
	for _, depth := range []int{1, 3} {
		w := newLogTwin(t, newSpace(t), ListLimits{Fill: 20, Depth: depth}, 8000) // more leaves than a branch has
		w.requireDepth(0)
		loaded := w.rebuilt(newSpace(t), w.lim)
		loaded.requireDepth(0)
		require.InEpsilon(t, w.bytes(), loaded.bytes(), 0.1)

		before := w.bytes()
		w.check()
		require.Equal(t, before, w.bytes(), "reading changes nothing")

		r := rand.New(rand.NewPCG(1, 2))
		for i := range 300 {
			w.set(r.IntN(len(w.elems)), logLine(i))
			w.push(true, logLine(i))
			w.pop(false)
			w.rotate(false, true)
		}
		w.requireDepth(0)
		w.remove(0, 333)
		w.remove(len(w.elems)-333, 333)
		w.requireDepth(0)
		var runs []ListRun
		for at := 3; at < len(w.elems); at += 7 {
			runs = append(runs, ListRun{at, 1})
		}
		w.removeRuns(runs)
		w.requireDepth(0)
		for i := range 100 {
			w.insert(r.IntN(len(w.elems)), i%2 == 0, logLine(i))
		}
		w.requireDepth(10) // a split can leave a node that is too short
		w.check()
		w.free()
	}
}

// A push and a pop at the border of two nodes must not compress and decompress a node each time.
func TestStackAtNodeBorder(t *testing.T) {
	w := newLogTwin(t, newSpace(t), ListLimits{Fill: 10, Depth: 1}, 41)
	require.Equal(t, "pcccp", w.checkLeaves())
	for range 3 {
		w.pop(false)
		require.Equal(t, "pccp", w.checkLeaves())
		w.push(false, logLine(0))
		require.Equal(t, "pccpp", w.checkLeaves())
	}
	for i := range 10 {
		w.push(false, logLine(i))
	}
	require.Equal(t, "pccccp", w.checkLeaves())
}

func TestIncompressibleListStaysPlain(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	with := newListTwin(t, newSpace(t), ListLimits{Fill: -2, Depth: 1})
	without := newListTwin(t, newSpace(t), ListLimits{Fill: -2})
	for range 1000 {
		e := noise(r, 100)
		with.push(false, e)
		without.push(false, e)
	}
	require.Equal(t, without.bytes(), with.bytes())
	require.Len(t, without.h.v, bigListSize)
}

// The shortest entries make the most leaves, and a node of a payload can have any length.
func TestLongestCompressedLeaves(t *testing.T) {
	testrun.Tier2(t)
	for _, e := range []string{"", "127", strings.Repeat("b", maxInline+1)} {
		w := newListTwin(t, newSpace(t), ListLimits{Fill: -5, Depth: 1})
		n := 300_000 / listpack.EntrySize([]byte(e))
		entries := bytes.Repeat(listpack.AppendEntry(nil, []byte(e)), n)
		lp := listpack.Splice(listpack.AppendEmpty(nil), listpack.HeaderSize, 0, entries, n)
		b := NewListBuilder(w.h.sp, w.lim, nil)
		for range 4 {
			require.NoError(t, b.AppendNode(lp))
		}
		w.h.enc, w.h.v = b.Value()
		w.elems = slices.Repeat([]string{e}, 4*n)
		w.requireDepth(0)
		w.set(n+n/2, "other")
		w.remove(2*n+5, n/2)
		w.requireDepth(0)
		w.remove(0, n+1)
		w.requireDepth(0)
		w.check()
		w.free()
	}
}

func TestEvacuateCompressedList(t *testing.T) {
	testrun.Tier2(t)
	sp, lim := newSpace(t), ListLimits{Fill: 10, Depth: 1}
	w, drop := newListTwin(t, sp, lim), newListTwin(t, sp, lim)
	for i := range 20_000 {
		w.push(false, logLine(i))
		drop.push(false, logLine(i), logLine(i+1), logLine(i+2))
	}
	Detach(sp, TypeList, drop.h.enc, drop.h.v).Free(maxInt)
	require.Positive(t, sp.Arena.BeginEvacuation(1))
	require.Greater(t, Evacuate(sp, TypeList, w.h.enc, w.h.v, maxInt), 500)
	sp.Arena.EndEvacuation()
	w.check()
	w.requireDepth(0)
	w.free()
}

// Without memory for plain leaves, a list stays readable, and an edit fails without a change.
func TestCompressedListOutOfMemory(t *testing.T) {
	for _, repeat := range []int{1, 10} { // cells, and blobs
		pool := arena.NewPool(arena.PoolOptions{Limit: 4 << 20, Poison: true})
		t.Cleanup(pool.Close)
		sp := NewSpace(arena.New(pool), maphash.MakeSeed())
		w := newListTwin(t, sp, ListLimits{Fill: -5, Depth: 1})
		for i := range 4000 / repeat {
			w.push(false, strings.Repeat(logLine(i), repeat))
		}
		var ballast []arena.Ref
		for _, size := range []int{leafMax, blobSize(len(w.elems[len(w.elems)/2]))} {
			for r, _, err := sp.newLeaf(size); err == nil; r, _, err = sp.newLeaf(size) {
				ballast = append(ballast, r)
			}
		}
		release := func(n int) {
			for ; n > 0; n-- {
				sp.Arena.Free(ballast[len(ballast)-1], arena.Entry)
				ballast = ballast[:len(ballast)-1]
			}
		}
		release(3) // the failure comes after some allocations
		l, middle := OpenList(w.h), len(w.elems)/2
		require.ErrorIs(t, l.Set(middle, nil, w.lim), ErrOOM)
		require.ErrorIs(t, l.Insert(middle, true, nil, w.lim), ErrOOM)
		require.ErrorIs(t, l.Remove(middle, 1), ErrOOM)
		w.check()
		release(len(ballast))
		for len(w.elems) > 1 {
			w.pop(true)
		}
		w.free()
	}
}

// Compression that runs out of memory at any step leaves the list as it was.
func TestCompressionOutOfMemory(t *testing.T) {
	testrun.Tier2(t)
	pool := arena.NewPool(arena.PoolOptions{Limit: 16 << 20})
	t.Cleanup(pool.Close)
	sp := NewSpace(arena.New(pool), maphash.MakeSeed())
	w := newLogTwin(t, sp, ListLimits{Fill: 80, Depth: 5}, 300)
	var ballast [][]arena.Ref // by size
	for size := leafHeadSize; size <= leafMax; size = arena.BlockSize(size + 1) {
		r, _, err := sp.newLeaf(size)
		require.NoError(t, err)
		ballast = append(ballast, []arena.Ref{r})
	}
	for i, blocks := range slices.Backward(ballast) {
		size := sp.Arena.Cap(blocks[0])
		for r, _, err := sp.newLeaf(size); err == nil; r, _, err = sp.newLeaf(size) {
			ballast[i] = append(ballast[i], r)
		}
	}
	l, before := OpenList(w.h), w.bytes()
	l.compress(85, 155) // both bounds are inside leaves
	require.Zero(t, l.CompressedBytes())
	for _, blocks := range ballast {
		if l.CompressedBytes() == 0 {
			require.Equal(t, before, w.bytes())
		}
		for _, r := range blocks[:min(2, len(blocks))] {
			sp.Arena.Free(r, arena.Entry)
		}
		l.compress(85, 155)
		w.check()
	}
	require.Equal(t, "pmpp", w.checkLeaves())
}

// An end is compressed if there was no memory when it became one.
func TestCompressedEnds(t *testing.T) {
	w := newLogTwin(t, newSpace(t), ListLimits{Fill: 10, Depth: 1}, 30)
	for _, edit := range []func(front bool){
		w.pop,
		func(front bool) { w.rotate(front, !front) },
		func(front bool) { w.push(front, "a", "b", "c", "d", "e") },
	} {
		for _, front := range []bool{true, false} {
			l, at := OpenList(w.h), 0
			for n := range l.Nodes {
				l.compress(at, at+n)
				at += n
			}
			require.Regexp(t, "^c|c$", w.checkLeaves())
			edit(front)
			w.check()
		}
	}
	w.free()
}

// These IDs take 432 KiB in Redis 7.2.
func TestCompressedIntegers(t *testing.T) {
	w := newListTwin(t, newSpace(t), ListLimits{Fill: -2, Depth: 1})
	ids := make([]string, 100_000)
	for i := range ids {
		ids[i] = strconv.Itoa(1_000_000 + 7*i)
	}
	w.push(false, ids...)
	w.check()
	require.Less(t, w.bytes(), 450<<10)
}
