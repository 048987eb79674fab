package array

import (
	"cmp"
	"slices"
	"sync"

	"clusternode/internal/datatype"
	"clusternode/internal/encoding/keysort"
	"clusternode/internal/sys/bufpool"
	"clusternode/object"
)

// editor changes an array. It encodes all new chunks on the Go heap and then commits them, so a change that fails
// has changed nothing.
type editor struct {
	view
	body datatype.Body
	at   object.Cursor // of the chunk that is changed

	// Buffers.
	buf         []byte
	input       []element
	old, merged []element
	pieces      []piece
	changes     []change
	spans       []span
}

var editors = sync.Pool{New: func() any { return new(editor) }}

// maxKeptBuffer is the capacity up to which a pool keeps a buffer.
const maxKeptBuffer = 64 << 10

func edit(b datatype.Body) *editor {
	a := editors.Get().(*editor)
	a.body, a.view = b, viewOf(datatype.Value{Space: b.Space(), Enc: b.Encoding(), Body: b.Value()})
	return a
}

func (a *editor) storeHeader() {
	b := a.body.Value()
	if a.large {
		b = b[object.RootSize:]
	}
	a.put(b)
}

// close completes the changes. The editor is invalid afterwards.
func (a *editor) close() {
	a.storeHeader()
	if cap(a.buf) > maxKeptBuffer {
		bufpool.Put(a.buf)
		a.buf = nil
	}
	if max(cap(a.input), cap(a.changes), cap(a.spans)) > maxKeptBuffer {
		return
	}
	for i := range a.input {
		a.input[i].text = nil // it refers to a connection's buffer
	}
	if len(a.merged) > 0 {
		clear(a.merged)
	}
	a.input, a.merged, a.spans = a.input[:0], a.merged[:0], a.spans[:0]
	editors.Put(a)
}

// addRun adds values at consecutive indexes to the input.
func (a *editor) addRun(index uint64, values [][]byte) {
	a.input = slices.Grow(a.input, len(values))
	for i, v := range values {
		a.input = append(a.input, newElement(index+uint64(i), v))
	}
}

// sortInput orders the input by index. Of the elements with the same index, the last stays.
func (a *editor) sortInput() {
	keysort.Slice(a.input, func(e *element) uint64 { return e.index }, nil)
	kept := a.input[:0]
	for i, e := range a.input {
		if i+1 == len(a.input) || a.input[i+1].index != e.index {
			kept = append(kept, e)
		}
	}
	clear(a.input[len(kept):])
	a.input = kept
}

// set sets the elements of the input, whose indexes ascend.
func (a *editor) set() error {
	a.begin()
	added, size := 0, 0
	for i := range a.input {
		size += len(a.input[i].text) + 8
	}
	if size > maxKeptBuffer { // append would copy it many times
		a.buf = bufpool.Reserve(a.buf, size+size/8)
	}
	for rest, n := a.input, 0; len(rest) > 0; rest = rest[n:] {
		c := a.locate(rest[0].index, &a.at)
		if e := &rest[0]; len(a.input) == 1 && len(c) > 0 {
			if done, err := a.setInChunk(c, e); done {
				return err
			}
			a.buf = a.buf[:0]
		}
		limit := a.limit(&a.at)
		for n = 1; n < len(rest) && rest[n].index <= limit; {
			n++
		}
		added += a.stageSet(c, rest[:n])
		a.staged(c, limit)
	}
	err := a.commit()
	if err == nil {
		a.count, a.length = a.count+uint64(added), max(a.length, a.input[len(a.input)-1].index+1)
	}
	return err
}

// setInChunk is a shortcut of set for one element. It reports false if the current chunk cannot take it.
func (a *editor) setInChunk(c chunk, e *element) (done bool, err error) {
	switch {
	case e.index >= a.length:
		return a.extend(c, e)
	case c.uniform():
		if old, found := c.find(e.index); found && old.holds(e) {
			return true, a.overwrite(c, old, e)
		}
		return false, nil
	}
	old, at, base := c.seek(e.index)
	if at < len(c) && old.index == e.index && old.holds(e) {
		return true, a.overwrite(c, old, e)
	}
	if !a.large || len(c) > maxChunk {
		return false, nil
	}
	var added bool
	if a.buf, added, done = c.appendWith(a.buf, e, old, at, base); done {
		if err = a.tree.Replace(&a.at, a.buf); err == nil && added {
			a.count++
		}
	}
	return done, err
}

// extend adds an element behind the last one, unless the last chunk of the tree needs another form for it.
func (a *editor) extend(c chunk, e *element) (done bool, err error) {
	room := maxMixed - c.len()
	switch {
	case !a.large || e.width() > maxChunk:
		return false, nil
	case c.uniform():
		first := c.read(1, 0)
		if e.index != a.length || !first.holds(e) {
			return false, nil
		}
		a.buf, room = appendPayload(a.buf, e, first.width()), maxUniform-c.len()
	default:
		a.buf = appendEntry(a.buf, e, a.length)
	}
	if room > 0 && len(c)+len(a.buf) <= maxChunk {
		done, err = a.extendChunk(a.buf)
	}
	if !done && err == nil {
		err = a.beginChunk()
	}
	if err == nil {
		a.count, a.length = a.count+1, e.index+1
	}
	return true, err
}

// extendChunk appends an encoded element to the current chunk. It reports false if the leaf is full.
func (a *editor) extendChunk(element []byte) (done bool, err error) {
	c := a.tree.Extend(&a.at, len(element))
	if c == nil {
		if ok, err := a.tree.MakeRoom(&a.at, len(element)); !ok {
			return false, err
		}
		c = a.tree.Extend(&a.at, len(element))
	}
	copy(c[len(c)-len(element):], element)
	c[0]++
	return true, nil
}

// beginChunk adds a chunk with the input behind the current one, which is the last.
func (a *editor) beginChunk() error {
	if err := a.tree.LowerKey(&a.at, a.length-1); err != nil {
		return err
	}
	a.buf, _ = appendChunk(a.buf[:0], a.input)
	return a.tree.Insert(object.TreeKey{Hi: maxIndex}, a.buf)
}

// overwrite replaces a payload in place.
func (a *editor) overwrite(c chunk, n entry, e *element) (err error) {
	if a.large {
		if c, err = a.tree.Own(&a.at); err != nil {
			return err
		}
	}
	c.store(n, e)
	return nil
}

// stageSet encodes a chunk, which may be empty, with the elements of a run. It returns how many of them are new.
func (a *editor) stageSet(c chunk, run []element) (added int) {
	// If more elements are likely to follow the last, fill each chunk. Otherwise leave room for insertions.
	fill := run[len(run)-1].index >= a.length || len(run) > 1
	if len(c) == 0 {
		a.encode(run, fill)
		return len(run)
	}
	if added, ok := a.stageInPlace(c, run); ok {
		return added
	}
	a.old = c.elements(a.old[:0], 0, maxIndex)
	old := a.old
	clear(a.merged)
	a.merged = a.merged[:0]
	for _, e := range run {
		for ; len(old) > 0 && old[0].index <= e.index; old = old[1:] {
			if old[0].index < e.index {
				a.merged = append(a.merged, old[0])
			}
		}
		a.merged = append(a.merged, e)
	}
	a.merged = append(a.merged, old...)
	a.encode(a.merged, fill)
	return len(a.merged) - c.len()
}

// fewElements are set faster one by one than by encoding a mixed chunk again.
const fewElements = 4

// stageInPlace is stageSet that copies the chunk without decoding it. It reports false if the run needs another
// form or a second chunk.
func (a *editor) stageInPlace(c chunk, run []element) (added int, ok bool) {
	if len(c) > maxChunk || !c.uniform() && len(run) > fewElements {
		return 0, false
	}
	from := len(a.buf)
	b := append(a.buf, c...)
	for i := range run {
		e, to := &run[i], len(b)
		c = b[from:]
		if c.uniform() {
			first := c.read(1, 0)
			at := e.index - first.index
			switch {
			case !first.holds(e) || e.index < first.index || at > uint64(c.len()):
				return 0, false
			case at < uint64(c.len()):
				c.store(first.nth(int(at)), e)
			case at == maxUniform || len(c)+first.width() > maxChunk:
				return 0, false
			default:
				c[0]++
				b, added = appendPayload(b, e, first.width()), added+1
			}
			continue
		}
		var isNew bool
		n, at, base := c.seek(e.index)
		if b, isNew, ok = c.appendWith(b, e, n, at, base); !ok {
			return 0, false
		}
		if b = append(b[:from], b[to:]...); isNew {
			added++
		}
	}
	a.buf, a.pieces = b, append(a.pieces, piece{from: from, to: len(b)})
	return added, true
}

func (a *editor) encode(elements []element, fill bool) {
	for len(elements) > 0 {
		from := len(a.buf)
		var n int
		a.buf, n = appendChunk(a.buf, elements)
		if half := len(elements) / 2; !fill && n > half && n < len(elements) {
			a.buf, n = appendChunk(a.buf[:from], elements[:half])
		}
		a.pieces = append(a.pieces, piece{from, len(a.buf), elements[n-1].index})
		elements = elements[n:]
	}
}

// remove deletes the elements in the spans.
func (a *editor) remove() error {
	a.begin()
	slices.SortFunc(a.spans, func(x, y span) int { return cmp.Compare(x.lo, y.lo) })
	removed, reachesEnd := 0, false
	for rest, from := a.spans, uint64(0); len(rest) > 0; {
		if rest[0].hi < from {
			rest = rest[1:]
			continue
		}
		c := a.locate(max(from, rest[0].lo), &a.at)
		if len(c) == 0 {
			break
		}
		limit := a.limit(&a.at)
		if n := a.stageRemove(c, rest); n > 0 {
			removed, reachesEnd = removed+n, limit+1 >= a.length
			a.staged(c, limit)
		}
		from = limit + 1
	}
	err := a.commit()
	if err == nil {
		if a.count -= uint64(removed); reachesEnd {
			a.measure()
		}
	}
	return err
}

// stageRemove encodes a chunk without the elements in the spans, unless there are none, and returns their number.
func (a *editor) stageRemove(c chunk, spans []span) (removed int) {
	if s := spans[0]; len(spans) == 1 && s.lo == s.hi {
		if _, found := c.find(s.lo); !found {
			return 0
		}
		if from := len(a.buf); !c.uniform() && c.len() > 1 {
			a.buf = c.appendWithout(a.buf, s.lo)
			a.pieces = append(a.pieces, piece{from: from, to: len(a.buf)})
			return 1
		}
	}
	a.old = c.elements(a.old[:0], 0, maxIndex)
	kept := a.old[:0]
	for _, e := range a.old {
		for len(spans) > 0 && spans[0].hi < e.index {
			spans = spans[1:]
		}
		if len(spans) == 0 || e.index < spans[0].lo {
			kept = append(kept, e)
		}
	}
	if removed = c.len() - len(kept); removed > 0 {
		a.encode(kept, true)
	}
	return removed
}

// measure finds the length.
func (a *editor) measure() {
	switch {
	case a.count == 0:
		a.length = 0
	case a.large:
		at := a.tree.At(a.tree.Len() - 1)
		a.length = chunk(a.tree.Cell(&at)).last() + 1
	default:
		a.length = a.flat.last() + 1
	}
}
