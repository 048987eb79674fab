package series

import (
	"bytes"
	"sort"
	"unsafe"

	"clusternode/internal/datatype/timeseries/chunk"
	"clusternode/object"
)

var (
	headsShape = object.NewShape(object.ShapeOptions{CellSize: int(unsafe.Sizeof(chunk.Head{}))})
	wordsShape = object.NewShape(object.ShapeOptions{})
)

func (s Series) trees() (heads, words object.Tree) {
	h := s.header()
	return object.OpenTree(s.space, headsShape, h.heads[:]), object.OpenTree(s.space, wordsShape, h.words[:])
}

// tailIndex is the index of the last chunk, and so the number of sealed ones.
func (s Series) tailIndex() int {
	heads, _ := s.trees()
	return heads.Len()
}

// ChunkCount is the number of chunks. An empty series has one.
func (s Series) ChunkCount() int { return s.tailIndex() + 1 }

func (s Series) head(i int) *chunk.Head {
	heads, _ := s.trees()
	if i == heads.Len() {
		return &s.header().tail
	}
	at := heads.At(i)
	return overlay[chunk.Head](heads.Cell(&at))
}

// chunk returns a chunk with its words in place.
func (s Series) chunk(i int) chunk.Chunk {
	h := s.head(i)
	_, words := s.trees()
	if i == words.Len() {
		return chunk.Chunk{Head: *h, Words: s.rest()[s.header().tailAt:][:h.WordBytes()]}
	}
	at := words.At(i)
	return chunk.Chunk{Head: *h, Words: words.Cell(&at)}
}

func (s Series) copyOfChunk(i int) chunk.Chunk {
	c := s.chunk(i)
	c.Words = bytes.Clone(c.Words)
	return c
}

// find returns the index of the last chunk that starts at or before t, or else 0.
func (s Series) find(t int64) int {
	if t >= s.header().tail.First {
		return s.tailIndex()
	}
	return sort.Search(s.tailIndex(), func(i int) bool { return s.head(i+1).First > t })
}

// replace puts chunks from the Go heap in the place of those from first to last. None may be empty.
func (e *Editor) replace(first, last int, chunks []chunk.Chunk) error {
	if last < e.tailIndex() {
		return e.replaceSealed(first, last+1, chunks)
	}
	var tail chunk.Chunk
	switch n := len(chunks); {
	case n > 0:
		tail, chunks = chunks[n-1], chunks[:n-1]
	case first > 0:
		first--
		tail = e.copyOfChunk(first)
	default:
		tail = chunk.New(e.header().tail.Size, e.Settings().Uncompressed)
	}
	tailAt, oldSize := int(e.header().tailAt), len(e.rest())
	if err := e.grow(tailAt + len(tail.Words)); err != nil {
		return err
	}
	if err := e.replaceSealed(first, last, chunks); err != nil {
		e.shrink(oldSize)
		return err
	}
	e.header().tail = tail.Head
	copy(e.rest()[tailAt:], tail.Words)
	e.shrink(tailAt + roomFor(&tail.Head))
	return nil
}

// roomFor is how many bytes the body reserves for the words of a growing tail.
func roomFor(tail *chunk.Head) int {
	used := tail.WordBytes()
	return min(used+max(used/4, 40), int(tail.Size)) + chunk.MaxGrowth
}

// replaceSealed replaces the sealed chunks in [from, end). All steps that can fail come before the first removal.
func (e *Editor) replaceSealed(from, end int, chunks []chunk.Chunk) error {
	if err := e.unshare(from, end); err != nil {
		return err
	}
	for i := range chunks {
		if err := e.insert(end+i, &chunks[i]); err != nil {
			e.remove(end, end+i)
			return err
		}
	}
	e.remove(from, end)
	return nil
}

// unshare prepares the sealed chunks in [from, end) for remove.
func (e *Editor) unshare(from, end int) error {
	heads, words := e.trees()
	for _, tree := range [...]*object.Tree{&heads, &words} {
		for i := from; i < end; i++ {
			at := tree.At(i)
			if err := tree.Unshare(&at); err != nil {
				return err
			}
		}
	}
	return nil
}

// insert adds a sealed chunk at an index.
func (e *Editor) insert(i int, c *chunk.Chunk) error {
	heads, words := e.trees()
	at := words.At(i)
	if err := words.InsertAt(&at, c.Words); err != nil {
		return err
	}
	at = heads.At(i)
	if err := heads.InsertAt(&at, bytesOf(&c.Head)); err != nil {
		removeCell(&words, i)
		return err
	}
	e.header().sealed += int64(c.Count)
	return nil
}

// remove frees the sealed chunks in [from, end), which are new or unshared.
func (e *Editor) remove(from, end int) {
	heads, words := e.trees()
	for range end - from {
		e.header().sealed -= int64(e.head(from).Count)
		removeCell(&heads, from)
		removeCell(&words, from)
	}
}

func removeCell(tree *object.Tree, i int) {
	at := tree.At(i)
	_ = tree.Remove(&at) // cannot fail in a leaf that no snapshot needs
}
