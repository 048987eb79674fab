package object

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"hash/maphash"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/arena"
)

var namedTypes = []Type{TypeSet, TypeHash, TypeZSet}

// collection is an open set, hash or sorted set. The value, expiry and score of an element follow from its name.
type collection struct {
	begin  func(edits int)
	end    func() error
	add    func(name []byte) error
	remove func(name []byte) (bool, error)
	addAll func(names [][]byte) bool
	check  func(t *testing.T, names map[string]bool)
}

func numberOf(name []byte) int64 { return int64(crc32.ChecksumIEEE(name) % 5) }

func emptyHost(sp *Space, typ Type, big bool) *fullHost {
	enc, v := EmptyHash(nil, false) // all three types begin as an empty listpack
	if big {
		l := NewLoader(sp, typ)
		enc, v, _ = l.Value()
	}
	return &fullHost{buffer: buffer{sp, enc, v}}
}

// openCollection opens a value that is packed with up to 16 elements of up to 40 bytes.
func openCollection(typ Type, host Host) collection {
	switch typ {
	case TypeSet:
		s, lim := OpenSet(host), SetLimits{Listpack: 16, Value: 40}
		return collection{s.BeginEdits, s.EndEdits,
			func(name []byte) error { _, err := s.Add(name, &lim); return err }, s.Remove,
			func(names [][]byte) bool { n, err := s.AddAll(names, lim); return n == len(names) && err == nil },
			func(t *testing.T, names map[string]bool) { checkSet(t, &s, &setTwin{names, host.Encoding()}) }}
	case TypeHash:
		h, lim := OpenHash(host), HashLimits{Entries: 16, Value: 40}
		return collection{h.BeginEdits, h.EndEdits,
			func(name []byte) error { _, err := h.Set(name, name, 7, lim); return err }, h.Delete,
			func(names [][]byte) bool {
				var pairs [][]byte
				for _, name := range names {
					pairs = append(pairs, name, name)
				}
				return h.SetAll(pairs, 7)
			},
			func(t *testing.T, names map[string]bool) {
				twin := map[string]hashField{}
				for name := range names {
					twin[name] = hashField{name, 7}
				}
				checkHash(t, &h, twin)
			}}
	}
	z, lim := OpenZSet(host), ZSetLimits{Entries: 16, Value: 40}
	return collection{z.BeginEdits, z.EndEdits,
		func(name []byte) error { return z.Insert(name, float64(numberOf(name)), lim) }, z.Remove,
		func(names [][]byte) bool {
			at := func(i int) ([]byte, float64) { return names[i], float64(numberOf(names[i])) }
			return z.InsertAll(len(names), at, lim)
		},
		func(t *testing.T, names map[string]bool) {
			twin := map[string]float64{}
			for name := range names {
				twin[name] = float64(numberOf([]byte(name)))
			}
			checkZSet(t, &z, twin, rand.New(rand.NewPCG(1, 2)))
		}}
}

// smallSpace returns a space whose memory leavePages can use up.
func smallSpace(t *testing.T) (*Space, *arena.Pool) {
	pool := arena.NewPool(arena.PoolOptions{Limit: 1 << 20, Poison: true})
	t.Cleanup(pool.Close)
	return NewSpace(arena.New(pool), maphash.MakeSeed()), pool
}

// requireNoLeak checks that a value owns all blocks of its space.
func requireNoLeak(t *testing.T, typ Type, h *buffer) {
	t.Helper()
	require.EqualValues(t, Bytes(h.sp, typ, h.enc, h.v), h.sp.Arena.Stats().Entries)
}

// The edits of a packed value reach its entry together or not at all, also when they have turned it into trees.
func TestEditsAreStoredTogether(t *testing.T) {
	r, undone := rand.New(rand.NewPCG(1, 2)), map[bool]int{}
	for round := range 300 {
		typ := namedTypes[round%3]
		sp, pool := smallSpace(t)
		host, names := emptyHost(sp, typ, false), map[string]bool{}
		c := openCollection(typ, host)
		if round%5 == 0 {
			leavePages(pool, r.IntN(3))
		}
		for range 4 {
			before, stored := maps.Clone(names), buffer{sp, host.enc, bytes.Clone(host.v)}
			packed, deletes := !HasTrees(typ, host.enc), r.IntN(4) == 0
			host.full = packed && r.IntN(2) == 0
			sp.Freeze()
			c.begin(12)
			for range 12 {
				var err error
				name := fmt.Appendf(nil, "%-*d", []int{600, 1, 9}[min(r.IntN(30), 2)], r.IntN(30))
				present := names[string(name)]
				if present {
					_, err = c.remove(name)
				} else if !deletes {
					err = c.add(name)
				}
				if err != nil {
					require.ErrorIs(t, err, ErrOOM)
				} else if present {
					delete(names, string(name))
				} else if !deletes {
					names[string(name)] = true
				}
			}
			require.True(t, !packed || host.enc == stored.enc && bytes.Equal(host.v, stored.v), "the entry has changed")
			madeTrees := sp.Arena.Stats().Entries > 0
			if err := c.end(); err != nil {
				require.True(t, err == ErrOOM && host.full && !deletes, err)
				names = before
				undone[madeTrees]++
			}
			c.check(t, names)
			openCollection(typ, host).check(t, names)
			openCollection(typ, &stored).check(t, before)
			sp.Thaw()
			requireNoLeak(t, typ, &host.buffer)
		}
	}
	require.Len(t, undone, 2, "edits must have been undone with and without trees")
}
