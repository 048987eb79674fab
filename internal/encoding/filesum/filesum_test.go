package filesum

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/bitflip"
)

const label = " checksum "

func sample() []byte { return Fill([]byte("first line\nsecond"+label+Blank+"\nthird\n"), label) }

func TestEveryFlippedBitIsLocated(t *testing.T) {
	for offset, damaged := range bitflip.EveryBit(sample()) {
		r := Verify(damaged, label)
		require.Equal(t, Damaged, r.State, "%q", damaged)
		require.Equal(t, offset, r.Offset)
		require.Equal(t, sample(), r.Original)
		require.ErrorContains(t, r.Err(), fmt.Sprintf("the byte was %q", sample()[offset:offset+1]))
	}
}

func TestStates(t *testing.T) {
	for with, want := range map[string]State{"first": Intact, "1st": Edited, "FIRST": Damaged} {
		r := Verify(bytes.Replace(sample(), []byte("first"), []byte(with), 1), label)
		require.Equal(t, want, r.State, with)
		require.Equal(t, want == Damaged, r.Err() != nil)
	}
	require.Equal(t, Absent, Verify([]byte("text"), label).State)
}

func FuzzVerify(f *testing.F) {
	f.Add(sample())
	f.Fuzz(func(t *testing.T, text []byte) {
		r := Verify(text, label)
		require.Equal(t, r.State == Damaged, r.Err() != nil)
		filled := Fill(append(bytes.Clone(text), label+Blank...), label)
		require.Equal(t, Intact, Verify(filled, label).State)
	})
}
