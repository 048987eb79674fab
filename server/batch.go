package server

import (
	"cmp"

	"clusternode/command"
	"clusternode/keyspace"
)

// A pipeline of commands on random keys spends most of its time waiting for
// memory, one key after the other. So the commands of a batch that name one key
// each are parsed ahead, their slots are locked, and what their lookups will
// read is read for all of them at once (keyspace/prefetch.go). Then they run
// in order, each with all the checks that it would get alone.

// maxBatch is how many commands are taken together: enough for the waits to
// overlap, short enough to hold their slots.
const maxBatch = 16

// step is one command of a batch.
type step struct {
	spec   *command.Spec
	args   [][]byte
	key    command.Key
	end    int  // bytes of the input up to the end of the command
	locked bool // its slot is locked, by this step or one before
	owner  bool // by this one
	again  bool // its key is that of the step before
}

// batch is the scratch memory of a worker for it.
type batch struct {
	steps [maxBatch]step
	n     int
	args  [][]byte
	run   run
}

// run are steps of the same command, which are timed as one: a clock reading
// would be a tenth of them.
type run struct {
	from         int   // index of its first step
	began, calls int64 // the clock, and the calls of the command, before it
}

// batchable reports whether a command may be part of a batch: it names one
// key, and nothing but its keys, memory and length can keep it from running.
func (w *worker) batchable(args [][]byte) (*command.Spec, []byte) {
	b := &w.batch
	if b.n > 0 && string(args[0]) == string(b.steps[b.n-1].args[0]) { // once more the same
		spec := b.steps[b.n-1].spec
		key, ok := spec.OneKey(args)
		if !ok || !spec.ArityOK(len(args)) {
			return nil, nil
		}
		return spec, key
	}
	spec := w.s.env.Table.Lookup(args[0])
	if spec == nil || len(spec.Subs) > 0 || spec.Lock != command.LockKeys ||
		spec.Is(command.Protected|command.NoMulti|command.Immediate) || spec.Blocks || !spec.ArityOK(len(args)) {
		return nil, nil
	}
	key, ok := spec.OneKey(args)
	if !ok || w.s.env.Pinning > 0 && spec.Is(command.PubSub) { // a shard channel may not have its database's slot
		return nil, nil
	}
	if w.repl.applies && spec.LocksLinks(w.cx.Env, args) { // the applier cannot run a step alone
		return nil, nil
	}
	return spec, key
}

// plainFlags are the modes in which a batch runs; in all others commands run
// one by one.
const plainFlags = command.ClientAuthenticated | command.ClientRedirects | command.ClientNoTouch | command.ClientNoEvict | command.ClientUnixSocket | command.ClientTLS | command.ClientReadOnly | command.ClientTracks | command.ClientPrimary | command.ClientImports | command.ClientImportSource | command.ClientProxied | command.ClientRelayed | command.ClientTenant

// collect fills the batch with the command that was parsed, whose input ends
// at end, and those behind it. It reports whether there are at least two.
func (w *worker) collect(c *conn, data []byte, args [][]byte, end int) bool {
	if c.Flags&^plainFlags != 0 || !c.Has(command.ClientAuthenticated) || w.inGate || w.s.obs.hotkeys.Active() {
		return false
	}
	b := &w.batch
	b.n, b.args = 0, append(b.args[:0], args...)
	args = b.args
	for {
		spec, key := w.batchable(args)
		if spec == nil {
			break
		}
		st := &b.steps[b.n] // filled in place: a struct that was just made is slow to copy
		st.spec, st.args, st.end, st.locked, st.owner = spec, args, end, false, false
		if st.again = b.n > 0 && string(key) == string(b.steps[b.n-1].key.Bytes); st.again {
			st.key.Slot, st.key.Hash = b.steps[b.n-1].key.Slot, b.steps[b.n-1].key.Hash
		} else {
			st.key.Slot, st.key.Hash = w.s.env.Pinning.Of(c.DB, key), w.s.ks.Hash(key)
			w.s.ks.WarmSlot(c.DB, st.key.Slot)
		}
		st.key.Bytes, st.key.DB = key, c.DB
		b.n++
		if b.n == maxBatch || end == len(data) {
			break
		}
		used := len(b.args)
		all, n, err := c.parser.Next(data[end:], b.args, c.limits())
		if n == 0 || err != nil || len(all) == used || w.s.obs.latency.IsLargeRequest(n) {
			c.parser.Reset() // it will be parsed again, alone
			break
		}
		b.args, args = all, all[used:]
		end += n
	}
	return b.n > 1
}

// runBatch locks, reads ahead and runs the collected commands. It returns how
// much of the input is consumed then, and whether the connection has to stop.
func (w *worker) runBatch(c *conn, before int) (consumed int, stop bool) {
	b := &w.batch
	consumed = before
	steps := b.steps[:b.n]
	if c.imports != nil { // before room is made for these keys
		c.imports.ExpectKeys()
	}
	if t := limitedTenant(&c.Client, c.DB); t != 0 {
		w.makeTenantRoom(&c.Client, t, growth(steps))
	} else {
		w.makeRoom(growthUnder(w.s.lim.maxMemory.Load(), steps))
	}
	for i := range steps {
		st := &steps[i]
		if st.again {
			st.locked, st.key.Part = steps[i-1].locked, steps[i-1].key.Part
			continue
		}
		st.owner = w.s.ks.TryLock(st.key.Slot)
		st.locked = st.owner
		for j := 0; j < i && !st.locked; j++ {
			st.locked = steps[j].owner && steps[j].key.Slot == st.key.Slot
		}
		st.key.Part = w.s.ks.Part(st.key.DB, st.key.Slot)
	}
	readAhead(steps)
	each := w.s.obs.latency.TimeEach() || w.s.env.Usage.Load() != nil
	ran := 0
	w.beginRun(0)
	for i := 0; i < b.n; i++ { // a frame ends the batch: see framed
		st := &steps[i]
		w.bindStep(&c.Client, st)
		if !st.locked || w.stepIsLong(st) || w.tight() || st.spec.Links != nil && linksOtherSlots(&w.cx) {
			w.unlockSteps(steps) // whoever may wait holds nothing
		}
		if !st.locked || st.spec != steps[b.run.from].spec || each {
			w.endRun(c, i)
			w.beginRun(i)
		}
		w.mark = len(w.w.Buf)
		if w.runStep(c, st) == setAside {
			stop = true
			break
		}
		ran = i + 1
		if !st.locked { // it was timed alone
			w.beginRun(ran)
		}
		if len(w.blocked.deferred) > 0 {
			w.unlockSteps(steps)
			w.serveDeferred(c)
		}
		consumed = st.end
		w.ownPushes()
		if c.closing || c.parked != notParked {
			stop = true
			break
		}
	}
	w.endRun(c, ran)
	if c.proxy.tenant.Joined() {
		if c.parked == parkOffload { // the last one is charged with its reply
			ran--
		}
		c.proxy.tenant.Charge(ran, w.last)
	}
	w.unlockSteps(steps)
	return consumed, stop
}

// beginRun begins a run at a step, or none behind the last one.
func (w *worker) beginRun(from int) {
	b := &w.batch
	b.run = run{from: from, began: w.last}
	if from < b.n {
		b.run.calls = w.meter.perCmd[b.steps[from].spec.ID()].calls
	}
}

// endRun accounts for the steps of the run up to upTo: each of those that ran
// gets the average.
func (w *worker) endRun(c *conn, upTo int) {
	r := &w.batch.run
	if upTo <= r.from {
		return
	}
	steps := w.batch.steps[r.from:upTo]
	st := &w.meter.perCmd[steps[0].spec.ID()]
	nanos := w.tick() - r.began
	st.nanos += nanos
	w.meter.stats.commandNanos += nanos
	if u := w.s.env.Usage.Load(); u != nil && len(steps) == 1 && steps[0].locked {
		u[steps[0].key.Slot].CPU += nanos
	}
	if n := st.calls - r.calls; n > 0 {
		w.observeRun(c, steps, nanos/n, uint64(n))
	}
}

// readAhead prefetches the buckets and entries of all locked keys, after WarmSlot.
func readAhead(steps []step) {
	var lookups keyspace.Lookups
	for i := range steps {
		if steps[i].locked && !steps[i].again {
			lookups.Add(steps[i].key.Part, steps[i].key.Hash)
		}
	}
	lookups.Flush()
	for i := range steps {
		if steps[i].spec.Element > 0 {
			readElements(steps[i:])
			break
		}
	}
}

// readAheadArgs bounds the arguments of a command that readElements looks at.
const readAheadArgs = 40

// readElements reads ahead in the hashes, sets and sorted sets of the steps.
func readElements(steps []step) {
	var warmer keyspace.ElementWarmer
	opened, useful := false, false
	for i := range steps {
		st := &steps[i]
		opened = opened && st.again
		if st.spec.Element == 0 || !st.locked {
			continue
		}
		if !opened {
			often := i+2 < len(steps) && steps[i+1].again && steps[i+2].again
			useful = warmer.OpenKey(st.key.Part, st.key.Hash, st.key.Bytes, often)
			opened = true
		}
		end := min(len(st.args), readAheadArgs)
		for at := st.spec.Element; useful && at < end; at += cmp.Or(st.spec.ElementStep, end) {
			warmer.Add(st.args[at])
		}
	}
	warmer.Flush()
}

// bindStep makes the command the one that the worker executes.
func (w *worker) bindStep(c *command.Client, st *step) {
	w.cx.C, w.cx.Now = c, w.unixMillis()
	w.bindKey(st.spec, st.args, &st.key)
}

// bindKey is Ctx.BindKey without its three copies of the key.
func (w *worker) bindKey(spec *command.Spec, args [][]byte, key *command.Key) {
	w.cx.Spec, w.cx.Args = spec, args
	w.cx.Keys = append(w.cx.Keys[:0], command.Key{})
	k := &w.cx.Keys[0]
	k.Bytes, k.Slot, k.Hash, k.DB, k.Part = key.Bytes, key.Slot, key.Hash, key.DB, key.Part
}

// stepIsLong reports whether the command that is bound does not belong on a loop.
func (w *worker) stepIsLong(st *step) bool {
	if st.spec.Cost == nil {
		return len(st.args) > manyArgs || w.cx.C.Has(command.ClientProxied) && w.cx.CopyCost() > longCommand
	}
	return st.spec.Cost(&w.cx) > longCommand
}

// runStep runs one command of a batch, which is bound.
func (w *worker) runStep(c *conn, st *step) verdict {
	if u := c.restricted(); u != nil && w.forbids(c, u, st.spec, st.args) {
		c.closing = c.closing || c.Has(command.ClientCloseAfterReply)
		return finished
	}
	if !st.locked {
		return w.place(c, st.spec, st.args)
	}
	if v, decided := w.refused(c, st.spec); decided {
		return v
	}
	w.invokeBound(c, st.spec, st.args)
	if len(w.cx.Ready) > 0 {
		w.serveReady()
	}
	return finished
}

// unlockSteps gives back what the batch has locked.
func (w *worker) unlockSteps(steps []step) {
	w.appendEffects()
	for i := range steps {
		st := &steps[i]
		if st.owner {
			w.s.ks.Unlock(st.key.Slot)
		}
		st.locked, st.owner = false, false
	}
}
