package object

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// A push of many elements fills whole leaves at once. It leaves a snapshot alone, and is undone if memory ends.
func TestListPushMany(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for room := range 12 {
		sp, pool := smallSpace(t)
		w := newListTwin(t, sp, ListLimits{Fill: []int{-1, 5}[room%2]})
		elements := func() (list []string) {
			for range 1 + r.IntN(200) {
				list = append(list, randomElement(r, 1000))
			}
			return list
		}
		for range 4 {
			frozen := listTwin{t, &buffer{sp, w.h.enc, bytes.Clone(w.h.v)}, w.lim, slices.Clone(w.elems)}
			sp.Freeze()
			w.push(r.IntN(2) == 0, elements()...)
			frozen.check()
			sp.Thaw()
		}
		w.check()
		leavePages(pool, room)
		l, tooMany := OpenList(w.h), slices.Repeat(asBytes(elements()), 2000)
		require.ErrorIs(t, l.Push(room%4 < 2, tooMany, w.lim), ErrOOM)
		var got []string
		l.Each(func(e []byte) bool { got = append(got, string(e)); return true })
		require.Equal(t, w.elems, got)
		requireNoLeak(t, TypeList, w.h)
	}
}
