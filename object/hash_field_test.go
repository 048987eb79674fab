package object

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// checkExpiries compares a big hash's tree of expiries with the twin.
func checkExpiries(t *testing.T, h *Hash, twin map[string]hashField) {
	var want []twinCell
	for name, f := range twin {
		if f.expireAt != 0 {
			want = append(want, twinCell{k: key{uint64(f.expireAt), uint64(h.sp.Hash([]byte(name)))}})
		}
	}
	slices.SortFunc(want, expiryShape.compare)
	tr := h.expiries()
	check(t, &tr, want)
}

// Values of similar lengths reuse their blobs, which must not change what an open snapshot sees.
func TestFoundFieldsAgainstTwin(t *testing.T) {
	for seed, lengths := range [][]int{{0, 3, 30}, {3, 505, 600, 604, 610, 3000}} {
		r, sp, lim := rand.New(rand.NewPCG(uint64(seed), 1)), newSpace(t), HashLimits{Entries: 32, Value: 40}
		host, twin := emptyHost(sp, TypeHash, false), map[string]hashField{}
		h := OpenHash(host)
		for round := range 60 {
			frozen, before := OpenHash(&buffer{sp, host.enc, bytes.Clone(host.v)}), maps.Clone(twin)
			if round%2 == 1 {
				sp.Freeze()
			}
			for range 40 {
				var f HashField
				name, expireAt := fmt.Sprint(r.IntN(20)), r.Int64N(4)*r.Int64N(1<<r.IntN(40))
				h.Find([]byte(name), &f)
				old, found := twin[name]
				require.Equal(t, found, f.Found)
				require.Equal(t, old.expireAt, f.ExpireAt)
				require.True(t, !found || old.value == string(h.Value(&f, new(NumBuf))))
				switch op := r.IntN(6); {
				case found && op == 0:
					require.NoError(t, h.Remove(&f))
					delete(twin, name)
				case found && op < 3:
					require.NoError(t, h.PutExpire(&f, expireAt))
					twin[name] = hashField{old.value, expireAt}
				default:
					n := lengths[r.IntN(len(lengths))]
					value := bytes.Repeat(fmt.Append(nil, r.Uint32()), n)[:n]
					require.NoError(t, h.Put(&f, value, expireAt, lim))
					twin[name] = hashField{string(value), expireAt}
				}
			}
			if sp.Frozen() {
				checkHash(t, &frozen, before)
				sp.Thaw()
			}
			checkHash(t, &h, twin)
			if h.big() {
				checkExpiries(t, &h, twin)
			}
			requireNoLeak(t, TypeHash, &host.buffer)
		}
		require.Equal(t, seed == 1, h.big())
	}
}

func TestFailedPutLeavesNoExpiry(t *testing.T) {
	sp, _ := smallSpace(t)
	h := &NewHashBuilder(sp, nil, true).Hash
	_, err := h.Set([]byte("old"), []byte("v"), 9, HashLimits{})
	require.NoError(t, err)
	for _, name := range []string{"old", "new"} {
		_, err = h.Set([]byte(name), make([]byte, 2<<20), 5, HashLimits{})
		require.ErrorIs(t, err, ErrOOM)
		twin := map[string]hashField{"old": {"v", 9}}
		checkHash(t, h, twin)
		checkExpiries(t, h, twin)
	}
}
