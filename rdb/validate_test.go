package rdb

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/listpack"
	"clusternode/internal/testing/testrun"
	"clusternode/object"
)

func packOf(elements []string) []byte {
	var p packer
	p.reset(nil)
	for _, e := range elements {
		p.add([]byte(e))
	}
	return slices.Clip(p.finish())
}

// damage changes up to two bytes.
func damage(r *rand.Rand, lp []byte) {
	for range r.IntN(3) {
		at := r.IntN(len(lp))
		lp[at] = []byte{byte(r.Uint32()), lp[at] + 1, lp[at] - 1, '1', 0}[r.IntN(5)]
	}
}

func randomElement(r *rand.Rand) string {
	if r.IntN(4) == 0 {
		return strconv.FormatInt(int64(r.Uint64())>>r.IntN(64), 10)
	}
	text := make([]byte, r.IntN([]int{3, 34, 34, 140}[r.IntN(4)]))
	for i := range text {
		text[i] = "abcdefg-01"[r.IntN(10)]
	}
	return string(text)
}

// checkElements is the definition of checkPack, on the elements of a valid listpack.
func checkElements(id object.StreamID, elements []string) (f packFacts, ok bool) {
	ok = true
	take := func(n int64) (taken []string) {
		if ok = ok && n >= 0 && n <= int64(len(elements)); ok {
			taken, elements = elements[:n], elements[n:]
		}
		return taken
	}
	number := func() (n int64) {
		for _, text := range take(1) {
			n, ok = listpack.ParseInt([]byte(text))
		}
		return n
	}
	live, deleted, fields := number(), number(), number()
	take(fields)
	zero, entries := number(), int64(0)
	for ; ok && len(elements) > 0; entries++ {
		before := len(elements)
		flags := number()
		at := object.StreamID{MS: id.MS + uint64(number()), Seq: id.Seq + uint64(number())}
		if flags&flagSameFields != 0 {
			take(fields)
		} else {
			take(2 * max(-1, min(number(), 1<<40)))
		}
		back := int64(before - len(elements))
		if number() != back || flags < 0 || flags > 3 || entries == 0 && at.Less(id) || entries > 0 && !f.end.Less(at) {
			return f, false
		}
		if f.end = at; flags&flagDeleted == 0 {
			if f.live++; f.live == 1 {
				f.first = at
			}
		}
	}
	return f, ok && zero == 0 && entries > 0 && int64(f.live) == live && entries-live == deleted
}

func randomStreamPack(r *rand.Rand) []byte {
	fields := r.IntN([]int{4, 4, 200}[r.IntN(3)])
	elements := []string{"", "", strconv.Itoa(fields)}
	add := func(count int, numbers ...int) {
		for _, n := range numbers {
			elements = append(elements, strconv.Itoa(n))
		}
		for range count {
			elements = append(elements, randomElement(r))
		}
	}
	add(fields)
	add(0, 0)
	var counts [2]int
	for ms, left := 0, 1+r.IntN(5); left > 0; left-- {
		flags, before := r.IntN(4), len(elements)
		ms += 1 + r.IntN(1<<r.IntN(26))
		counts[flags&flagDeleted]++
		add(0, flags, ms, r.IntN(1<<r.IntN(16))-r.IntN(2)*r.IntN(5000))
		if own := r.IntN(3); flags&flagSameFields == 0 {
			add(2*own, own)
		} else {
			add(fields)
		}
		add(0, len(elements)-before)
	}
	elements[0], elements[1] = strconv.Itoa(counts[0]), strconv.Itoa(counts[1])
	return packOf(elements)
}

func requireSamePackCheck(t *testing.T, lp []byte) bool {
	id := object.StreamID{MS: 1000, Seq: 5000}
	got, ok := checkPack(id, lp)
	if !listpack.Valid(lp, true, nil) || !bytes.Equal(lp, new(packer).again(lp)) {
		require.False(t, ok, "%x", lp)
		return false
	}
	want, valid := checkElements(id, collect(packElements(lp)))
	require.Equal(t, valid, ok, "%x", lp)
	require.True(t, !ok || want == got, "%x", lp)
	return ok
}

func TestCheckPackAgainstElements(t *testing.T) {
	testrun.Tier2(t)
	r, accepted := rand.New(rand.NewPCG(1, 2)), 0
	packs := testrun.Count(5000, 20000)
	for range packs {
		lp := randomStreamPack(r)
		damage(r, lp)
		if requireSamePackCheck(t, lp) {
			accepted++
		}
	}
	require.InDelta(t, 0.55, float64(accepted)/float64(packs), 0.25)
}

func FuzzCheckPack(f *testing.F) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 10 {
		f.Add(randomStreamPack(r))
	}
	f.Fuzz(func(t *testing.T, lp []byte) { requireSamePackCheck(t, lp) })
}

// The nodes of a list are loaded while they are validated.
func TestListNodesAgainstElements(t *testing.T) {
	testrun.Tier2(t)
	r, sp, accepted := rand.New(rand.NewPCG(3, 4)), newSpace(t), 0
	for range 1500 {
		nodes := 1 + r.IntN(3)
		w := Writer{Buf: []byte{byte(kindQuick), byte(nodes)}}
		want, valid := []string{}, true
		for range nodes {
			var p packer
			p.reset(nil)
			for range r.IntN(3) * r.IntN(300) {
				p.add([]byte("e" + strconv.Itoa(r.Int()>>r.IntN(64))))
			}
			for range r.IntN(3) {
				p.add([]byte(randomElement(r)))
				p.b, p.n = append(p.b, looseEntry(r)...), p.n+1
			}
			lp := p.finish()
			if r.IntN(2) == 0 {
				damage(r, lp)
			}
			if valid = valid && listpack.Valid(lp, true, nil); valid {
				want = append(want, collect(packElements(lp))...)
			}
			w.Buf = append(w.Buf, containerPacked)
			w.string(lp)
		}
		v, err := NewReader(w.Buf, Version).Value(sp, &defaults)
		if !valid || len(want) == 0 {
			require.Error(t, err)
			continue
		}
		require.NoError(t, err)
		list := object.ListOf(sp, v.Enc, v.Bytes)
		got := []string{}
		for it := list.Iter(0, false); it.Next(); {
			got = append(got, string(it.Element()))
		}
		require.Equal(t, want, got)
		v.Free(sp)
		accepted++
	}
	require.InDelta(t, 900, accepted, 450)
}

func TestDistinctAgainstMap(t *testing.T) {
	testrun.Tier2(t)
	r := rand.New(rand.NewPCG(5, 6))
	for range 3000 {
		step, seen, want := 1+r.IntN(2), map[string]bool{}, true
		var elements []string
		for range r.IntN(1 << r.IntN(9)) {
			if name := randomElement(r); !seen[name] {
				seen[name] = true
				elements = append(elements, []string{name, randomElement(r)}[:step]...)
			}
		}
		if len(elements) > 0 && r.IntN(2) == 0 {
			at := step * r.IntN(len(elements)/step)
			elements, want = append(elements, []string{elements[at], "other"}[:step]...), false
		}
		require.Equal(t, want, distinct(packOf(elements), len(elements), step))
	}
}
