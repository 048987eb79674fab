package array

import (
	"fmt"
	"hash/maphash"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"clusternode/arena"
	"clusternode/internal/datatype"
	"clusternode/internal/testing/testrun"
	"clusternode/object"

	"github.com/stretchr/testify/require"
)

// host is an entry on the Go heap.
type host struct {
	value []byte
	enc   object.Encoding
	space *object.Space
}

func newHost(t testing.TB, limit int64) *host {
	pool := arena.NewPool(arena.PoolOptions{Poison: true, Limit: limit})
	t.Cleanup(pool.Close)
	return &host{make([]byte, 1+headerSize), object.EncFlat, object.NewSpace(arena.New(pool), maphash.MakeSeed())}
}

func (h *host) Value() []byte                   { return h.value }
func (h *host) Encoding() object.Encoding       { return h.enc }
func (h *host) SetEncoding(enc object.Encoding) { h.enc = enc }
func (h *host) Space() *object.Space            { return h.space }

func (h *host) Resize(n int) ([]byte, error) {
	moved := make([]byte, n)
	copy(moved, h.value)
	h.value = moved
	return moved, nil
}

// view reads a copy of the entry, as a snapshot does.
func (h *host) view() view { return viewOf(datatype.ValueOf(h.space, h.enc, slices.Clone(h.value))) }

// randomValue returns a value of a kind from 0 to valueKinds-1. The last kind mixes the others.
func randomValue(r *rand.Rand, kind int) string {
	switch kind {
	case 0:
		return strconv.Itoa(r.IntN(100))
	case 1:
		return strconv.FormatInt(int64(r.Uint64())>>r.IntN(64), 10)
	case 2:
		return fmt.Sprintf("v%06d", r.IntN(1e6))
	case 3:
		return strings.Repeat("aB\xe9 ", 200)[:r.IntN(1+r.IntN(800))]
	case 4:
		return strconv.FormatFloat(float64(r.IntN(1e5)-5e4)/[]float64{8, 100, 7, 1 << 24}[r.IntN(4)], 'f', r.IntN(4)-1, 64)
	case 5:
		odd := []string{"", "-0", "-0.0", "007", "1e5", "0x10", "1.", "00.5", "inf", "-inf", "nan", "1e30", "9.5367431640625e-7", "1e+20"}
		return odd[r.IntN(len(odd))]
	}
	return randomValue(r, r.IntN(valueKinds-1))
}

const valueKinds = 7

func requireContent(t *testing.T, a view, model map[uint64]string, s span) {
	t.Helper()
	var want, got []string
	length := uint64(0)
	for _, i := range slices.Sorted(maps.Keys(model)) {
		if length = i + 1; i >= s.lo && i <= s.hi {
			want = append(want, fmt.Sprint(i, "=", model[i]))
		}
	}
	if s.reverse {
		slices.Reverse(want)
	}
	a.each(s, func(e *element) bool {
		found, ok := a.get(e.index)
		require.True(t, ok && found.equal(e))
		got = append(got, fmt.Sprint(e.index, "=", string(e.bytes(new(digits)))))
		return true
	})
	require.Equal(t, want, got)
	require.Equal(t, header{count: uint64(len(model)), length: length}, a.header)
}

func TestEditorAgainstAMap(t *testing.T) {
	testrun.Tier2(t)
	for seed := range 3 * valueKinds {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		h, model := newHost(t, 0), map[uint64]string{}
		index := func() uint64 {
			return []uint64{r.Uint64N(600), r.Uint64N(maxIndex-300) >> r.IntN(64), maxIndex - 200 - r.Uint64N(500)}[seed%3]
		}
		for range 6 {
			h.space.Freeze()
			frozen, frozenModel := h.view(), maps.Clone(model)
			for range 100 {
				a, at, n := edit(datatype.Open(h)), index(), 1
				if r.IntN(8) == 0 {
					n += r.IntN(201)
				}
				var err error
				if r.IntN(3) == 0 {
					a.spans = append(a.spans, span{lo: at, hi: at + uint64(n-1)})
					err = a.remove()
					for i := range uint64(n) {
						delete(model, at+i)
					}
				} else {
					values := make([][]byte, n)
					for i := range values {
						values[i] = []byte(randomValue(r, seed%valueKinds))
						model[at+uint64(i)] = string(values[i])
					}
					a.addRun(at, values)
					err = a.set()
				}
				require.NoError(t, err)
				a.close()
			}
			requireContent(t, frozen, frozenModel, everything)
			h.space.Thaw()
			requireContent(t, h.view(), model, span{hi: maxIndex, reverse: true})
			s, a, inside := spanOf(index(), index()), h.view(), uint64(0)
			requireContent(t, a, model, s)
			a.each(s, func(*element) bool { inside++; return true })
			require.GreaterOrEqual(t, a.elementsIn([][]byte{fmt.Append(nil, s.lo), fmt.Append(nil, s.hi)}), inside)
		}
	}
}

func FuzzRegexp(f *testing.F) {
	for _, seed := range []string{`^(a|[^]b-d[:digit:]]){2,}\x{41}\Q*\E$`, `(?i:\<a)+?`, "[\xe9-", `a{256}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, pattern []byte) {
		budget := maxRegexpSize
		re, err := compileRegexp(pattern[:min(len(pattern), maxRegexp)], false, &budget)
		require.NotEqual(t, re == nil, err == nil)
		if err == errRegexpSize { // and not a translation with invalid syntax
			require.True(t, strings.Contains(string(pattern), "{") || len(pattern) > 500, "%q", pattern)
		}
	})
}
