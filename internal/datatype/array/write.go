package array

import (
	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

// write is a command that changes an array.
type write struct {
	*editor
	c *core.Ctx
}

// open opens the command's key. The editor is nil if the key is missing and create is false.
func open(c *core.Ctx, create bool) (w write, ok bool) {
	b, exists, ok := c.OpenValue(&c.Keys[0], Type)
	if ok && !exists && create {
		b, ok = c.CreateValue(&c.Keys[0], Type, object.EncFlat, headerSize)
	}
	if w.c = c; ok && (exists || create) {
		w.editor = edit(b)
	}
	return w, ok
}

// openExisting replies 0 for a missing key.
func openExisting(c *core.Ctx) (write, bool) {
	w, ok := open(c, false)
	if ok && w.editor == nil {
		c.W.Int(0)
	}
	return w, w.editor != nil
}

// finish reports so many changes, deletes an empty array, and replies the result or the error.
func (w write) finish(changes int, result uint64, err error) {
	c, k, empty := w.c, &w.c.Keys[0], w.count == 0
	w.close()
	if empty {
		k.Part.Remove(k.Hash, k.Bytes)
	}
	if changes > 0 && err == nil {
		c.Changed(k)
		c.Dirty(changes - 1)
		c.Notify(config.NotifyArray, c.Spec.Name, k)
		if empty {
			c.Notify(core.NotifyGeneric, "del", k)
		}
	}
	if err != nil {
		c.W.Error(resp.ErrOOM)
	} else {
		replyUnsigned(c.W, result)
	}
}

func arset(c *core.Ctx) {
	index, ok := indexArg(c, c.Args[2])
	values := c.Args[3:]
	if !ok {
		return
	}
	if uint64(len(values)-1) > maxIndex-index {
		c.W.Error("ERR array index overflow")
		return
	}
	w, ok := open(c, true)
	if !ok {
		return
	}
	before := w.count
	w.addRun(index, values)
	err := w.set()
	w.finish(len(values), w.count-before, err)
}

func armset(c *core.Ctx) {
	if len(c.Args)%2 != 0 {
		wrongArity(c)
		return
	}
	if !checkIndexes(c, 2) {
		return
	}
	w, ok := open(c, true)
	if !ok {
		return
	}
	before := w.count
	for i := 2; i < len(c.Args); i += 2 {
		index, _ := parseIndex(c.Args[i])
		w.addRun(index, c.Args[i+1:i+2])
	}
	w.sortInput()
	err := w.set()
	w.finish(len(c.Args)/2-1, w.count-before, err)
}

func arinsert(c *core.Ctx) {
	w, ok := open(c, true)
	if !ok {
		return
	}
	values := c.Args[2:]
	if uint64(len(values)) > maxIndex+1-w.next {
		w.close()
		c.W.Error("ERR insert index overflow")
		return
	}
	w.addRun(w.next, values)
	err := w.set()
	if err == nil {
		w.next += uint64(len(values))
	}
	w.finish(len(values), w.next-1, err)
}

func arring(c *core.Ctx) {
	n, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		c.W.Error("ERR invalid size")
		return
	case n <= 0:
		c.W.Error("ERR size must be positive")
		return
	}
	w, ok := open(c, true)
	if !ok {
		return
	}
	err := w.push(uint64(n), c.Args[3:])
	w.finish(len(c.Args)-3, w.next-1, err)
}

func arseek(c *core.Ctx) {
	next, ok := parseUnsigned(c.Args[2])
	if !ok {
		c.W.Error(errIndex)
		return
	}
	if w, ok := openExisting(c); ok {
		w.next = next
		w.finish(1, 1, nil)
	}
}

func ardel(c *core.Ctx) { removeSpans(c, 1) }

func ardelrange(c *core.Ctx) {
	if len(c.Args)%2 != 0 {
		wrongArity(c)
		return
	}
	removeSpans(c, 2)
}

// removeSpans deletes the spans after the key, each of which has so many arguments.
func removeSpans(c *core.Ctx, step int) {
	if !checkIndexes(c, 1) {
		return
	}
	w, ok := openExisting(c)
	if !ok {
		return
	}
	before := w.count
	for i := 2; i < len(c.Args); i += step {
		start, _ := parseIndex(c.Args[i])
		end, _ := parseIndex(c.Args[i+step-1])
		w.spans = append(w.spans, spanOf(start, end))
	}
	err := w.remove()
	w.finish(int(before-w.count), before-w.count, err)
}
