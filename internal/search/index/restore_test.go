package index

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/index/blockfile"
	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"
)

func save(t *testing.T, ix *Index) []byte {
	var file bytes.Buffer
	require.NoError(t, published(t, ix).SaveSegments(&file, "1"))
	return file.Bytes()
}

// putAll does what a build does, in a random order.
func (m naive) putAll(t *testing.T, g generator, ix *Index) {
	keys := slices.Sorted(maps.Keys(m.docs))
	for _, i := range g.Perm(len(keys)) {
		require.NoError(t, ix.Put(m.docs[keys[i]].Document))
	}
}

func TestLoadedSegmentsAgreeWithNewerKeys(t *testing.T) {
	testrun.Tier2(t)
	for seed := range testrun.Count(4, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			const keys = 400
			g, m := newGenerator(seed), newNaive()
			saved, _ := newIndex(t, m.def)
			saved.merging.maxBuffer = 32 << 10
			m.write(t, g, saved, keys, 2*keys)
			settle(saved)
			m.write(t, g, saved, keys, 20)
			file := save(t, saved)
			m.write(t, g, saved, keys, []int{0, keys / 4, 3 * keys}[seed%3])

			loaded, _ := newIndex(t, m.def)
			loaded.merging.maxBuffer = 32 << 10
			require.NoError(t, loaded.LoadSegments(bytes.NewReader(file), "1"))
			require.Zero(t, published(t, loaded).Info().Documents)
			require.Greater(t, loaded.loaded.count, int64(keys/2))
			m.putAll(t, g, loaded)
			m.write(t, g, loaded, keys, 50)
			loaded.DropUnconfirmed()
			m.check(t, g, published(t, loaded), 40)
			settle(loaded)
			m.check(t, g, published(t, loaded), 20)
		})
	}
}

func savedArticles(t *testing.T, def *schema.Definition, docs int) []byte {
	ix, _ := newIndex(t, def)
	for id := range docs {
		require.NoError(t, ix.Put(article(def, id, "draft", id)))
	}
	ix.buffer = nil
	settle(ix)
	return save(t, ix)
}

func TestUnchangedKeysAreNotIndexedAgain(t *testing.T) {
	def := articleDefinition(t)
	file := savedArticles(t, def, 100)
	longer := *def
	longer.Fields = append(slices.Clip(def.Fields), schema.Field{Path: "more", Name: "more", Type: schema.Text, Weight: 1})
	ix, _ := newIndex(t, &longer)
	require.NoError(t, ix.LoadSegments(bytes.NewReader(file), "1"))
	for id := range 90 {
		doc := article(def, id, "draft", id)
		doc.Values = append(doc.Values, Value{})
		doc.SetDigests(&longer)
		require.NoError(t, ix.Put(doc))
	}
	ix.DropUnconfirmed()
	require.Nil(t, ix.buffer)
	require.Equal(t, 90, find(t, ix, "common", BM25Std).Total)
}

func TestUnusableFilesLeaveTheIndexEmpty(t *testing.T) {
	def := articleDefinition(t)
	file := savedArticles(t, def, 3)
	ix, heap := newIndex(t, def)
	for at := range file {
		damaged := slices.Clone(file)
		damaged[at] ^= 1 << (at % 8)
		require.ErrorIs(t, ix.LoadSegments(bytes.NewReader(damaged), "1"), blockfile.ErrDamaged)
		require.ErrorIs(t, ix.LoadSegments(bytes.NewReader(file[:at]), "1"), blockfile.ErrDamaged)
	}
	require.ErrorIs(t, ix.LoadSegments(bytes.NewReader(file), "2"), ErrOutdated)
	heap.refuse = func() bool { return heap.Used() > 100 }
	require.ErrorContains(t, ix.LoadSegments(bytes.NewReader(file), "1"), "no memory")
	require.Zero(t, heap.Used())

	other := articleDefinition(t)
	other.Fields[0].NoStem = true
	ix, _ = newIndex(t, other)
	require.ErrorIs(t, ix.LoadSegments(bytes.NewReader(file), "1"), ErrOutdated)
}

func TestRedefineAddsFields(t *testing.T) {
	testrun.Tier2(t)
	for oldFields := 1; oldFields <= vectorField; oldFields++ {
		g, m := newGenerator(oldFields), newNaive()
		older := testDefinition()
		older.Fields = older.Fields[:oldFields]
		ix, _ := newIndex(t, older)
		for id := range 500 {
			doc := g.document(id)
			m.put(doc)
			shorter := *doc
			shorter.Values = slices.Clone(doc.Values[:oldFields])
			shorter.SetDigests(older)
			require.NoError(t, ix.Put(&shorter))
			if id == 200 {
				settle(ix)
			}
		}
		ix.Maintain()
		ix.Maintain() // a merge for the old definition is running
		ix.Redefine(m.def)
		m.putAll(t, g, ix)
		m.check(t, g, published(t, ix), 20)
		settle(ix)
		m.check(t, g, published(t, ix), 20)
	}
}
