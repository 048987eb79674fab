package series

import "clusternode/internal/datatype/timeseries/chunk"

// Put adds a sample, or overwrites the one with the same timestamp. When it starts a chunk, it frees
// those that were already beyond the retention.
func (e *Editor) Put(t int64, v float64) error {
	h := e.header()
	if t <= h.tail.Last && h.tail.Count > 0 {
		return e.PutLate(t, v, func(float64) (float64, error) { return v, nil })
	}
	tailAt := int(h.tailAt)
	if len(e.rest()) < tailAt+h.tail.WordBytes()+chunk.MaxGrowth {
		if err := e.grow(tailAt + roomFor(&h.tail)); err != nil {
			return err
		}
		h = e.header()
	}
	if h.tail.Append(e.rest()[tailAt:], t, v) {
		return nil
	}
	return e.startChunk(t, v)
}

func (e *Editor) startChunk(t int64, v float64) error {
	expired, tail := 0, e.tailIndex()
	for horizon := e.Horizon(); horizon > 0 && e.head(expired).Last < horizon; {
		expired++
	}
	if err := e.unshare(0, expired); err != nil {
		return err
	}
	next := e.header().settings.newChunk()
	next.Add(t, v)
	if err := e.replace(tail, tail, storable(e.copyOfChunk(tail), next)); err != nil {
		return err
	}
	e.remove(0, expired)
	return nil
}

// PutLate is Put for a sample that is not after the newest one. An error of resolve changes nothing.
func (e *Editor) PutLate(t int64, v float64, resolve chunk.Resolver) (err error) {
	r := newReader()
	defer r.release()
	i := e.find(t)
	parts := []chunk.Chunk{e.chunk(i)}
	target := &parts[0]
	if overgrown := int(target.Size) > e.Settings().ChunkSize*6/5; overgrown && target.Count > 1 {
		parts = r.Split(target)
		if target = &parts[1]; t < target.First {
			target = &parts[0]
		}
	}
	if *target, err = r.With(target, t, v, resolve); err != nil {
		return err
	}
	return e.replace(i, i, storable(parts...))
}

// Delete removes the samples in an inclusive range, including those before the Horizon, and returns their number.
func (e *Editor) Delete(from, to int64) (deleted int, err error) {
	first, last := e.find(from), e.find(to)
	if e.head(first).Last < from {
		first++
	}
	if from > to || first > last || to < e.head(first).First {
		return 0, nil
	}
	r := newReader()
	defer r.release()
	remainder := func(i int) chunk.Chunk {
		c := e.chunk(i)
		return r.Without(&c, from, to)
	}
	kept := []chunk.Chunk{remainder(first)}
	if last > first {
		kept = append(kept, remainder(last))
	}
	before := e.Len()
	err = e.replace(first, last, storable(kept...))
	return before - e.Len(), err
}

// storable drops empty chunks, and splits those that have become too large to load.
func storable(chunks ...chunk.Chunk) []chunk.Chunk {
	result := make([]chunk.Chunk, 0, len(chunks))
	for _, c := range chunks {
		if c.Size > chunk.MaxSize {
			result = append(result, storable(new(chunk.Decoder).Split(&c)...)...)
		} else if c.Count > 0 {
			result = append(result, c)
		}
	}
	return result
}
