package bloom

import (
	"errors"

	"clusternode/command"
	"clusternode/internal/datatype"
	"clusternode/internal/errtext"
	"clusternode/internal/sys/osproc"
	"clusternode/object"
	"clusternode/resp"
)

const errNotFound = "ERR not found"

// The keyspace events are those of Valkey. Redis has none.
const (
	eventAdd     = "bloom.add"
	eventReserve = "bloom.reserve"
)

var (
	errMaxMemory    error = errtext.Wording("OOM the Bloom filter would be larger than 'maxmemory'")
	errSystemMemory error = errtext.Wording("OOM the Bloom filter would be larger than the system memory")
)

// smallFilter is the size up to which the system memory is not checked, which saves a system call.
const smallFilter = 1 << 20

// fail replies an error. One that has no wording of its own comes from the arena.
func fail(c *command.Ctx, err error) {
	if w := errtext.Wording(""); errors.As(err, &w) {
		c.W.Error(string(w))
	} else {
		c.W.Error(resp.ErrOOM)
	}
}

// checkMemory refuses a filter that could never fit, because allocating it would evict all other keys or end the process.
func checkMemory(c *command.Ctx, size uint64) error {
	exceeds := func(limit int64) bool { return limit != 0 && size > uint64(limit) }
	switch {
	case c.C.Has(command.ClientPrimary):
	case exceeds(c.Env.Settings.MaxMemory.Load()):
		return errMaxMemory
	case size > smallFilter && exceeds(osproc.SystemMemory()):
		return errSystemMemory
	}
	return nil
}

// create creates the key of a command. After an error, which it replies, the key does not exist.
func create(c *command.Ctx, l layout, err error) (b datatype.Body, ok bool) {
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
	fail(c, err)
	return b, false
}

func reserve(c *command.Ctx) {
	r, err := parseReserve(c)
	if err != nil {
		fail(c, err)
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
		c.Notify(command.NotifyGeneric, eventReserve, k)
		r.replicate(c, nil)
		c.W.OK()
	}
}

func add(c *command.Ctx)  { addItems(c, request{params: defaults(c), items: c.Args[2:]}, false) }
func madd(c *command.Ctx) { addItems(c, request{params: defaults(c), items: c.Args[2:]}, true) }

func insert(c *command.Ctx) {
	if r, err := parseInsert(c); err != nil {
		fail(c, err)
	} else {
		addItems(c, r, true)
	}
}

// addItems stops at the first item that cannot be added. As in Redis, its error is the last element of the reply.
func addItems(c *command.Ctx, r request, array bool) {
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
	if err == errFull && c.C.Has(command.ClientPrimary) {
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
		c.Notify(command.NotifyGeneric, eventAdd, k)
	}
	if !exists {
		c.Notify(command.NotifyGeneric, eventReserve, k)
		r.replicate(c, r.items[:len(results)])
	} else if changed && err != nil { // a replica might have the memory for the remaining items
		c.Rewrite(c.Args[:len(c.Args)-len(r.items)+len(results)]...)
	}
}

func replyAdded(c *command.Ctx, results []byte, err error, array bool) {
	if array && err != nil {
		c.W.Array(len(results) + 1)
	} else if array {
		c.W.Array(len(results))
	}
	for _, added := range results {
		c.W.Bool(added != 0)
	}
	if err != nil {
		fail(c, err)
	}
}

func addItem(c *command.Ctx, b datatype.Body, item []byte) (added bool, err error) {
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
