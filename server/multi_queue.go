package server

import (
	"unsafe"

	"clusternode/internal/command/core"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
)

// queued is one command between MULTI and EXEC. It owns its arguments.
type queued struct {
	spec *core.Spec
	args [][]byte
	key  *core.Key // its only key, if the queueBuffer has that; otherwise nil
	db   int       // the database that the earlier commands were expected to select
}

// What a queued command and each of its arguments cost beside their bytes.
const (
	queuedBytes = int(unsafe.Sizeof(queued{})) + 8
	argBytes    = int(unsafe.Sizeof([]byte(nil)))
)

// queueBuffer holds the first commands of a transaction, so that a short one allocates
// nothing. What does not fit is allocated. A worker reuses the buffers of the
// transactions that it has executed.
type queueBuffer struct {
	commands [8]queued
	args     [32][]byte
	bytes    [1024]byte
	keys     [8]core.Key // the first keys, resolved when they were queued

	usedArgs, usedBytes, usedKeys int
}

// keptQueueBuffers is how many buffers a worker keeps for reuse.
const keptQueueBuffers = 64

// copyArgs copies the arguments of a command.
func (b *queueBuffer) copyArgs(args [][]byte) [][]byte {
	if len(args) > len(b.args)-b.usedArgs || lengthOf(args) > len(b.bytes)-b.usedBytes {
		return copyArgs(args)
	}
	own := b.args[b.usedArgs:][:len(args):len(args)]
	b.usedArgs += len(args)
	for i, a := range args {
		own[i] = b.bytes[b.usedBytes:][:len(a):len(a)]
		b.usedBytes += copy(own[i], a)
	}
	return own
}

// enqueue copies the bound command into the transaction.
func (w *worker) enqueue(c *conn, spec *core.Spec, args [][]byte) {
	if c.multiSz >= tenant.SmallWork && !c.scope.quota.Tenant().Admits(tenant.QueueMargin) {
		c.dropQueue()
		w.reject(c, spec, tenant.ErrMemory.Error())
		return
	}
	// What cannot run any more is not kept, as in Redis.
	if !c.Has(core.ClientDirtyExec) && (c.watch.w == nil || !c.watch.w.Dirty()) {
		if c.queue == nil {
			c.queue = w.spare.takeQueueBuffer()
			c.multi = c.queue.commands[:0]
		}
		b := c.queue
		own, first := b.copyArgs(args), b.usedKeys
		c.multiSz += queuedBytes + lengthOf(args) + len(args)*argBytes
		for i := 0; i < len(w.cx.Keys) && b.usedKeys < len(b.keys); i++ {
			from, to := &w.cx.Keys[i], &b.keys[b.usedKeys]
			to.Slot, to.Hash, to.DB = from.Slot, from.Hash, from.DB
			b.usedKeys++
		}
		var key *core.Key
		if name, ok := spec.OneKey(own); ok && b.usedKeys > first {
			key = &b.keys[first]
			key.Bytes = name
		}
		if len(c.multi) == cap(c.multi) && c.multiSz >= hugeTransaction {
			defer osproc.CollectSoon() // for the old array
		}
		c.multi = append(c.multi, queued{spec, own, key, c.queueDB})
	}
	c.queueDB = w.cx.Env.DBAfter(&c.Client, spec, args, c.queueDB)
	w.w.Buf = append(w.w.Buf, "+QUEUED\r\n"...) // execute reads the clock before EXEC
}

// bindQueued makes a queued command the one that the worker executes.
func (w *worker) bindQueued(c *core.Client, q *queued) {
	if q.key != nil {
		q.key.DB = c.DB // a queued SELECT may have changed it
		w.bindKey(q.spec, q.args, q.key)
	} else {
		bind(&w.cx, q.spec, q.args, c.DB)
	}
}

// queues reports whether a command is queued for EXEC instead of being run.
func queues(c *core.Client, spec *core.Spec) bool {
	return c.Has(core.ClientMulti) && !spec.Is(core.Immediate)
}

// nextDB returns the database of the client's next command, which a queued SELECT changes too.
func (c *conn) nextDB() int {
	if c.Has(core.ClientMulti) {
		return c.queueDB
	}
	return c.DB
}

// dropQueue forgets the queued commands.
func (c *conn) dropQueue() { c.multi, c.multiSz, c.queue = nil, 0, nil }

// prefetchQueued prefetches the first keys of a transaction, whose slots are locked.
func (w *worker) prefetchQueued(b *queueBuffer) {
	keys := b.keys[:b.usedKeys]
	for i := range keys {
		keys[i].Part = w.s.ks.Part(keys[i].DB, keys[i].Slot)
	}
	core.PrefetchKeys(keys)
}

func (s *spares) takeQueueBuffer() *queueBuffer {
	n := len(s.queueBuffers)
	if n == 0 {
		return new(queueBuffer)
	}
	b := s.queueBuffers[n-1]
	s.queueBuffers[n-1], s.queueBuffers = nil, s.queueBuffers[:n-1]
	return b
}

// reuseQueueBuffer keeps the buffer of a transaction that has ended.
func (s *spares) reuseQueueBuffer(b *queueBuffer) {
	if len(s.queueBuffers) == keptQueueBuffers {
		return
	}
	// These may refer to long arguments and to flushed databases.
	clear(b.commands[:])
	clear(b.args[:b.usedArgs])
	clear(b.keys[:b.usedKeys])
	b.usedArgs, b.usedBytes, b.usedKeys = 0, 0, 0
	s.queueBuffers = append(s.queueBuffers, b)
}
