package vectors

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"clusternode/internal/search/query"
	"clusternode/internal/testing/testrun"

	"github.com/stretchr/testify/require"
)

func (f *fixture) save() []byte {
	f.settle()
	v := f.Publish()
	defer v.Release()
	var file bytes.Buffer
	require.NoError(f.t, v.SaveGraph(&file))
	return file.Bytes()
}

func TestSavedGraph(t *testing.T) {
	testrun.Tier2(t)
	skipIfShort(t)
	old := newFixture(t, smallGraph)
	old.fill(1500)
	old.add(old.blobs[:100]...)
	file := old.save()
	slices.Reverse(old.blobs)
	for _, c := range []struct{ changed, minBacklog, maxBacklog int }{{0, 0, 0}, {100, 100, 100}, {500, 400, 600}, {1300, 1600, 1600}} {
		f := newFixture(t, smallGraph)
		f.random = old.random
		f.fill(c.changed)
		f.add(old.blobs[c.changed:]...)
		r := bytes.NewReader(append(file, "rest"...))
		require.NoError(t, f.LoadGraph(r))
		require.Equal(t, len("rest"), r.Len())
		require.GreaterOrEqual(t, f.Backlog(), c.minBacklog)
		require.LessOrEqual(t, f.Backlog(), c.maxBacklog)
		require.Greater(t, f.recall(useGraph), 0.95)
		f.settle()
		require.Greater(t, f.recall(useGraph), 0.95)
		require.ErrorIs(t, f.LoadGraph(bytes.NewReader(file)), errLinked)
	}
}

func TestDamagedGraphIsRefused(t *testing.T) {
	old, f := newFixture(t, smallGraph), newFixture(t, smallGraph)
	old.fill(4)
	f.add(old.blobs...)
	file := old.save()
	for i := range file {
		damaged := bytes.Clone(file)
		damaged[i] ^= 1
		require.Error(t, f.LoadGraph(bytes.NewReader(damaged)))
		require.Error(t, f.LoadGraph(bytes.NewReader(file[:i])))
	}
	require.Equal(t, 4, f.Backlog())
	o := smallGraph
	o.M++
	require.ErrorIs(t, newFixture(t, o).LoadGraph(bytes.NewReader(file)), errOtherOptions)
}

// FuzzLoadGraph tries its input as a file, and as the words of a file with valid checksums.
func FuzzLoadGraph(fuzz *testing.F) {
	o := smallGraph
	o.M = 2
	old := newFixture(fuzz, o)
	old.fill(12)
	file := old.save()
	fuzz.Add(file)
	fuzz.Add(must(binary.Append(nil, binary.LittleEndian, must(readFrames(bytes.NewReader(file))))))
	fuzz.Fuzz(func(t *testing.T, input []byte) {
		words := make([]uint32, len(input)/4)
		must(binary.Decode(input, binary.LittleEndian, words))
		var framed bytes.Buffer
		frames := frameWriter{w: &framed}
		require.NoError(t, frames.write(words))
		require.NoError(t, frames.writeFrame(nil))
		for _, file := range [][]byte{input, framed.Bytes()} {
			f := newFixture(t, o)
			f.add(old.blobs[2:]...)
			if f.LoadGraph(bytes.NewReader(file)) != nil {
				require.Equal(t, len(f.refs), f.Backlog())
			}
			for range 2 {
				require.Len(t, f.nearest(old.blobs[0], 3, Options{EF: 1, Policy: query.Graph}), 3)
				f.removeRandom(3)
				f.settle()
			}
		}
	})
}
