package array

import (
	"maps"
	"math/rand/v2"
	"testing"

	"clusternode/arena"
	"clusternode/internal/datatype"
	"clusternode/internal/testing/testrun"
	"clusternode/object"

	"github.com/stretchr/testify/require"
)

// exhaust allocates all blocks that an arena has left.
func exhaust(a *arena.Arena) (blocks []arena.Ref) {
	for size := 4096; size >= 16; size -= max(8, size/16) {
		for {
			r, p, err := a.Alloc(size, 0)
			if err != nil {
				break
			}
			*(*[16]byte)(p) = [16]byte{} // or its poison would look like a second free
			blocks = append(blocks, r)
		}
	}
	return blocks
}

// randomWrite makes a change with several elements, and returns a function that makes it in a model.
func randomWrite(r *rand.Rand, a *editor, kind int) (apply func(model map[uint64]string), err error) {
	const reach = 3000
	values := make([][]byte, 1+r.IntN(1+r.IntN(400)))
	for i := range values {
		values[i] = []byte(randomValue(r, kind))
	}
	set := map[uint64]string{}
	switch op := r.IntN(8); {
	case op < 2:
		var spans []span
		for range 1 + r.IntN(8) {
			lo := r.Uint64N(reach)
			spans = append(spans, span{lo: lo, hi: lo + r.Uint64N(1+r.Uint64N(200))})
		}
		a.spans = append(a.spans, spans...)
		return func(model map[uint64]string) {
			for _, s := range spans {
				maps.DeleteFunc(model, func(i uint64, _ string) bool { return i >= s.lo && i <= s.hi })
			}
		}, a.remove()
	case op < 5:
		for i, v := range values {
			at := r.Uint64N(reach)
			a.addRun(at, values[i:i+1])
			set[at] = string(v)
		}
		a.sortInput()
	default:
		at := r.Uint64N(reach)
		for i, v := range values {
			set[(at+uint64(i))%reach] = string(v)
		}
		a.addRing(at, reach, values)
	}
	return func(model map[uint64]string) { maps.Copy(model, set) }, a.set()
}

func TestFailedWriteChangesNothing(t *testing.T) {
	testrun.Tier2(t)
	failed, succeeded := 0, 0
	for seed := range 2 * valueKinds {
		r := rand.New(rand.NewPCG(uint64(seed), 2))
		h, model := newHost(t, 8<<20), map[uint64]string{}
		write := func() error {
			a := edit(datatype.Open(h))
			defer a.close()
			apply, err := randomWrite(r, a, seed%valueKinds)
			if err == nil {
				apply(model)
			}
			return err
		}
		for range 2 * seed {
			require.NoError(t, write())
		}
		snapshot, frozen, frozenModel := seed%2 == 1, h.view(), maps.Clone(model)
		if snapshot {
			h.space.Freeze()
		}
		ballast := exhaust(h.space.Arena)
		r.Shuffle(len(ballast), func(i, j int) { ballast[i], ballast[j] = ballast[j], ballast[i] })
		for i := range 40 {
			if err := write(); err != nil {
				require.ErrorIs(t, err, object.ErrOOM)
				failed++
			} else {
				succeeded++
			}
			if i%10 == 9 {
				requireContent(t, h.view(), model, everything)
			}
			for n := r.IntN(8); n > 0 && len(ballast) > 0; n-- {
				h.space.Arena.Free(ballast[0], 0)
				ballast = ballast[1:]
			}
		}
		if snapshot {
			requireContent(t, frozen, frozenModel, everything)
			h.space.Thaw()
		}
	}
	require.Greater(t, failed, 50)
	require.Greater(t, succeeded, 50)
}

func TestFailedResizeChangesNothing(t *testing.T) {
	h, model := newHost(t, 2<<20), map[uint64]string{}
	push := func(size uint64, values ...[]byte) error {
		a := edit(datatype.Open(h))
		defer a.close()
		return a.push(size, values)
	}
	for i := range uint64(300) {
		model[i] = "element"
		require.NoError(t, push(300, []byte(model[i])))
	}
	for _, size := range []uint64{200, 300} {
		require.ErrorIs(t, push(size, []byte("fits"), make([]byte, 4<<20)), object.ErrOOM)
		a := h.view()
		require.EqualValues(t, 300, a.next)
		a.next = 0
		requireContent(t, a, model, everything)
	}
}

func TestAppendsDuringSnapshotsAndWithoutMemory(t *testing.T) {
	testrun.Tier2(t)
	failed := 0
	for seed := range 2 * valueKinds {
		r := rand.New(rand.NewPCG(uint64(seed), 3))
		h, model, index := newHost(t, 2<<20), map[uint64]string{}, uint64(0)
		add := func(n int) {
			for range n {
				a, value := edit(datatype.Open(h)), randomValue(r, seed%valueKinds)
				a.addRun(index, [][]byte{[]byte(value)})
				if err := a.set(); err == nil {
					model[index] = value
					index += 1 + r.Uint64N(1+uint64(seed%2)*200)
				} else {
					require.ErrorIs(t, err, object.ErrOOM)
					failed++
				}
				a.close()
			}
		}
		for range 4 {
			add(300)
			h.space.Freeze()
			frozen, frozenModel := h.view(), maps.Clone(model)
			add(100)
			requireContent(t, frozen, frozenModel, everything)
			h.space.Thaw()
		}
		for _, block := range exhaust(h.space.Arena)[:4] {
			add(200)
			h.space.Arena.Free(block, 0)
		}
		add(200)
		requireContent(t, h.view(), model, everything)
	}
	require.Greater(t, failed, 50)
}
