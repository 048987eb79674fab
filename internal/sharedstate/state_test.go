package sharedstate

import (
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func randomChanges(r *rand.Rand) (changes []Change) {
	for range 1 + r.IntN(4) {
		changes = append(changes, Change{Kind(1 + r.IntN(3)), fmt.Sprint(r.IntN(8)), strings.Repeat("v", r.IntN(300)), r.IntN(3) == 0})
	}
	return changes
}

func with(t testing.TB, s *State, changes ...Change) *State {
	s, err := s.With(changes...)
	require.NoError(t, err)
	return s
}

func TestStateAgainstMaps(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	model := map[Kind]map[string]string{Setting: {}, User: {}, Library: {}}
	states := []*State{nil}
	for range 500 {
		changes := randomChanges(r)
		for _, c := range changes {
			if model[c.Kind][c.Name] = c.Value; c.Delete {
				delete(model[c.Kind], c.Name)
			}
		}
		s := with(t, states[len(states)-1], changes...)
		for kind, want := range model {
			require.Equal(t, want, maps.Collect(s.All(kind)))
			require.Equal(t, len(want), s.Len(kind))
			value, ok := s.Get(kind, "3")
			wantValue, wantOK := want["3"]
			require.Equal(t, []any{wantValue, wantOK}, []any{value, ok})
		}
		base := states[r.IntN(len(states))]
		require.Equal(t, s.Sum(), with(t, base, Diff(base, s)...).Sum())

		var d Decoder
		for patch := NewPatch(base, s); d.Offset() < patch.Size(); {
			require.NoError(t, d.Add(patch.Append(nil, d.Offset(), 1+r.IntN(200))))
		}
		_, err := d.Apply(base, s.Sum())
		require.NoError(t, err)
		states = append(states, s)
	}
}

func TestLimits(t *testing.T) {
	testrun.Tier2(t)
	var s *State
	large := strings.Repeat("x", MaxEntry-100)
	_, err := s.With(Change{Kind: Library, Name: large, Value: large})
	require.ErrorContains(t, err, "8 MiB")
	for i := range 4 {
		s = with(t, s, Change{Kind: Library, Name: fmt.Sprint(i), Value: large})
	}
	_, err = s.With(Change{Kind: User, Name: "u", Value: large[:1000]})
	require.ErrorContains(t, err, "32 MiB")
	var many []Change
	for i := range MaxEntries + 1 {
		many = append(many, Change{Kind: User, Name: fmt.Sprint(i)})
	}
	_, err = new(State).With(many...)
	require.ErrorContains(t, err, "at most 50000")
}

// The formats are stored in files and backups.
func TestFormats(t *testing.T) {
	s := with(t, nil, Change{Kind: Setting, Name: "hz", Value: "20"})
	const sum, patch = "717c4e208ad1cb2580f7e0649a1ebd03db247460b83b18a4ee8653616f33975b", "010000000200000002687a3230"
	require.Equal(t, "434e535441544501"+sum+patch, hex.EncodeToString(s.Encode()))
	file, _ := new(Writer).Next([]Held{{s, 7, true}})
	require.Equal(t, "434e53484152454401"+"01"+"000000000000000701"+sum+strings.Repeat("00", 32)+"0000000d"+patch+"0020591d", hex.EncodeToString(file))
}

func TestFileKeepsTheLastCompleteBatch(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	var w Writer
	var file []byte
	var s *State
	var last []Held
	replaced := 0
	for version := range uint64(2*maxBatches + 10) {
		s = with(t, s, randomChanges(r)...)
		list := []Held{{s, version, true}, {with(t, s, randomChanges(r)...), version + 1, false}}
		b, replace := w.Next(list)
		if replace {
			file, replaced = nil, replaced+1
		} else if version%16 == 1 {
			torn := append([]byte{}, b[:1+r.IntN(len(b)-1)]...)
			got, err := ParseFile(append(append(file, torn...), make([]byte, r.IntN(2)*5000)...))
			require.ErrorIs(t, err, ErrCorrupt)
			require.Equal(t, last, got)
		}
		file, last = append(file, b...), list
	}
	got, err := ParseFile(file)
	require.NoError(t, err)
	require.Equal(t, last, got)
	require.Equal(t, 3, replaced)
}

func FuzzDecode(f *testing.F) {
	s := with(f, nil, Change{Kind: User, Name: "a", Value: "b"}, Change{Kind: 9, Name: "newer"})
	file, _ := new(Writer).Next([]Held{{s, 1, true}, {with(f, s, Change{Kind: User, Name: "a", Delete: true}), 2, false}})
	f.Add(s.Encode())
	f.Add(file)
	f.Fuzz(func(t *testing.T, b []byte) {
		list, _ := ParseFile(b)
		if s, err := Decode(b); err == nil {
			list = append(list, Held{State: s})
		}
		for _, h := range list {
			again, err := Decode(h.State.Encode())
			require.NoError(t, err)
			require.Empty(t, Diff(h.State, again))
		}
	})
}
