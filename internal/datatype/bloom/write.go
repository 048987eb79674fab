package bloom

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
	"clusternode/object"
)

const errNotFound = "ERR not found"

// The keyspace events are those of Valkey. Redis has none.
const (
	eventAdd     = "bloom.add"
	eventReserve = "bloom.reserve"
)

func checkMemory(c *core.Ctx, size uint64) error {
	return sketch.CheckMemory(c, "Bloom filter", size)
}

// create creates the key of a command. After an error, which it replies, the key does not exist.
func create(c *core.Ctx, l layout, err error) (b datatype.Body, ok bool) {
	if err == nil {
		err = checkMemory(c, l.totals().bytes)
	}
	if err == nil {
		k := &c.Keys[0]
		if b, ok = c.CreateValue(k, Type, object.EncFlat, 0); !ok {
			return b, false
		}
		if err = reset(b, l); err == nil {
			return b, true
		}
		k.Part.Remove(k.Hash, k.Bytes)
	}
	sketch.Fail(c, err)
	return b, false
}

func reserve(c *core.Ctx) {
	r, err := parseReserve(c)
	if err != nil {
		sketch.Fail(c, err)
		return
	}
	k := &c.Keys[0]
	if _, exists, ok := c.OpenValue(k, Type); !ok {
		return
	} else if exists {
		c.W.Error("ERR item exists")
		return
	}
	l, err := r.layout()
	if _, ok := create(c, l, err); ok {
		c.Changed(k)
		c.Notify(core.NotifyGeneric, eventReserve, k)
		r.replicate(c, nil)
		c.W.OK()
	}
}

func add(c *core.Ctx)  { addItems(c, request{params: defaults(c), items: c.Args[2:]}, false) }
func madd(c *core.Ctx) { addItems(c, request{params: defaults(c), items: c.Args[2:]}, true) }

func insert(c *core.Ctx) {
	if r, err := parseInsert(c); err != nil {
		sketch.Fail(c, err)
	} else {
		addItems(c, r, true)
	}
}

// addItems stops at the first item that cannot be added. As in Redis, its error is the last element of the reply.
func addItems(c *core.Ctx, r request, array bool) {
	k := &c.Keys[0]
	b, exists, ok := c.OpenValue(k, Type)
	if ok && !exists {
		if r.noCreate {
			c.W.Error(errNotFound)
			return
		}
		l, err := r.layout()
		b, ok = create(c, l, err)
	}
	if !ok {
		return
	}
	var err error
	results, changed := c.Scratch(), false
	for _, item := range r.items {
		var added bool
		if added, err = addItem(c, b, item); err != nil {
			break
		}
		if results = append(results, 0); added {
			results[len(results)-1], changed = 1, true
		}
	}
	if err == errFull && c.C.Has(core.ClientPrimary) {
		// Another server may replicate the items that it refused too. An error would mark this replica as diverged.
		c.W.OK()
	} else {
		replyAdded(c, results, err, array)
	}
	c.KeepScratch(results)
	if changed || !exists {
		c.Changed(k)
	}
	if changed {
		c.Notify(core.NotifyGeneric, eventAdd, k)
	}
	if !exists {
		c.Notify(core.NotifyGeneric, eventReserve, k)
		r.replicate(c, r.items[:len(results)])
	} else if changed && err != nil { // a replica might have the memory for the remaining items
		c.Rewrite(c.Args[:len(c.Args)-len(r.items)+len(results)]...)
	}
}

func replyAdded(c *core.Ctx, results []byte, err error, array bool) {
	if array && err != nil {
		c.W.Array(len(results) + 1)
	} else if array {
		c.W.Array(len(results))
	}
	for _, added := range results {
		c.W.Bool(added != 0)
	}
	if err != nil {
		sketch.Fail(c, err)
	}
}

func addItem(c *core.Ctx, b datatype.Body, item []byte) (added bool, err error) {
	f := open(b)
	p := f.probesOf(item)
	if f.has(p) {
		return false, nil
	}
	if last := f.last(); last.items >= last.capacity {
		s, err := f.next()
		if err == nil {
			err = checkMemory(c, f.totals().bytes+s.bytes)
		}
		if err == nil {
			err = grow(b, s)
		}
		if err != nil {
			return false, err
		}
		f = open(b) // no snapshot needs the new pages, so set cannot fail
	}
	err = f.set(p)
	return err == nil, err
}
