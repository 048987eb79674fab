package server

import (
	"cmp"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
)

// A pipeline of commands on random keys spends most of its time on cache misses. So consecutive commands with one key
// each form a batch: the worker parses them, locks their slots, and prefetches all their keys (keyspace/prefetch.go).
// Then each command passes the other stages of dispatch.go.

// maxBatch is the size of a batch. It lets the cache misses overlap, but does not hold the slots for long.
const maxBatch = 16

// step is one command of a batch.
type step struct {
	spec   *core.Spec
	args   [][]byte
	key    core.Key
	end    int  // bytes of the input up to the end of the command
	locked bool // its slot is locked, by this step or one before
	owner  bool // this step has taken the lock
	again  bool // its key is that of the step before
}

// batch is a worker's scratch memory for one batch.
type batch struct {
	steps [maxBatch]step
	n     int
	args  [][]byte
	run   run
}

// run is a sequence of steps with the same command. They are timed together, because reading the clock for each would
// add a tenth to their cost.
type run struct {
	from         int   // index of its first step
	began, calls int64 // the time and the command's call count at its start
}

// batchable resolves a command for a batch. It returns nil unless the command has one key and needs no other lock.
func (w *worker) batchable(c *core.Client, args [][]byte) (*core.Spec, []byte) {
	b := &w.batch
	if b.n > 0 && string(args[0]) == string(b.steps[b.n-1].args[0]) { // the previous step has resolved this name
		spec := b.steps[b.n-1].spec
		key, ok := spec.OneKey(args)
		if !ok || !spec.ArityOK(len(args)) {
			return nil, nil
		}
		return spec, key
	}
	spec, found := resolve(w.s.env.Table, c, args)
	if found != resolved || spec.Parent() != nil || len(spec.Subs) > 0 || !needsOnlyKeys(spec) {
		return nil, nil
	}
	key, ok := spec.OneKey(args)
	if !ok || w.s.env.Pinning > 0 && spec.Is(core.PubSub) { // a shard channel may not have its database's slot
		return nil, nil
	}
	if c.Has(core.ClientPrimary) && spec.LocksLinks(w.cx.Env, args) { // an applier does not lock linked keys in a batch
		return nil, nil
	}
	return spec, key
}

// needsOnlyKeys reports whether a command can run together with others under the locks of their keys.
func needsOnlyKeys(spec *core.Spec) bool {
	return spec.Lock == core.LockKeys && !spec.Blocks && !spec.Is(core.Protected|core.NoMulti|core.Immediate)
}

// oneByOne are the modes of a client that change how its next command is run or answered, and so prevent a batch.
const oneByOne = core.ClientAsking | core.ClientCaching | core.ClientSkipping | core.ClientCloseAfterReply |
	core.ClientReplyOff | core.ClientReplySkip | core.ClientReplySkipNext |
	core.ClientMulti | core.ClientDirtyExec | core.ClientInExec | core.ClientInScript |
	core.ClientPubSub | core.ClientMirrors | core.ClientMonitor | core.ClientReplica

// collect fills the batch with the parsed command, which ends at offset end of data, and with the commands after it.
// It reports whether the batch has at least two.
func (w *worker) collect(c *conn, data []byte, args [][]byte, end int) bool {
	if c.Has(oneByOne) || !c.Has(core.ClientAuthenticated) || w.inGate || w.s.obs.hotkeys.Active() || c.scope.getsBusy() {
		return false
	}
	if len(args) > keptArgs/4 { // a batch would gain less than copying them costs
		return false
	}
	b := &w.batch
	b.n, b.args = 0, append(b.args[:0], args...)
	args = b.args
	for {
		spec, key := w.batchable(&c.Client, args)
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

// runBatch locks and runs the collected commands of a client. It returns the offset of the first input that it has not
// consumed, and whether the connection must stop.
func (w *worker) runBatch(c *conn, before int) (consumed int, stop bool) {
	b := &w.batch
	consumed = before
	steps := b.steps[:b.n]
	if c.imports != nil { // before room is made for these keys
		c.imports.ExpectKeys()
	}
	timeEach := w.beginBatch(c, steps)
	ran := 0
	for i := 0; i < b.n; i++ { // a frame ends the batch: see clientKind.intercept
		st := &steps[i]
		w.bindStep(&c.Client, st)
		if !st.locked || costsTooMuch(&w.cx, st.spec, &c.scope) || w.tight() || st.spec.Links != nil && linksOtherSlots(&w.cx) {
			w.unlockSteps(steps) // this step may wait, so the worker must hold no lock
		}
		if !st.locked || st.spec != steps[b.run.from].spec || timeEach {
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
		if len(w.w.Buf) >= flushAt { // the replies are sent while they are in the cache, and the rest is parsed again
			break
		}
	}
	w.endRun(c, ran)
	if c.scope.quota.Joined() {
		if c.offloaded() { // the last command is charged with its reply
			ran--
		}
		c.scope.quota.Charge(ran, w.last)
	}
	w.unlockSteps(steps)
	return consumed, stop
}

// beginBatch frees memory for the steps, locks those of their slots that are free, and prefetches their keys. It reports
// whether each step must be timed by itself.
func (w *worker) beginBatch(c *conn, steps []step) (timeEach bool) {
	w.makeRoomFor(c, steps)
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
	w.beginRun(0)
	return w.s.obs.latency.TimeEach() || w.s.env.Usage.Load() != nil
}

// beginRun starts timing a run at a step. from may be the index after the last step.
func (w *worker) beginRun(from int) {
	b := &w.batch
	b.run = run{from: from, began: w.last}
	if from < b.n {
		b.run.calls = w.meter.perCmd[b.steps[from].spec.ID()].Calls
	}
}

// endRun is recordTime for the steps of the run before upTo. Each of them gets the average of those that completed.
func (w *worker) endRun(c *conn, upTo int) {
	r := &w.batch.run
	if upTo <= r.from {
		return
	}
	steps := w.batch.steps[r.from:upTo]
	spec, nanos := steps[0].spec, w.tick()-r.began
	w.meter.countTime(spec, nanos)
	if u := w.s.env.Usage.Load(); u != nil && len(steps) == 1 && steps[0].locked {
		u[steps[0].key.Slot].CPU += nanos
	}
	calls := w.meter.perCmd[spec.ID()].Calls - r.calls
	if calls <= 0 {
		return
	}
	average := nanos / calls
	c.scope.quota.CountCalls(spec.ID(), average, calls)
	if w.s.obs.latency.Tracking() {
		w.meter.times.Record(spec.ID(), average, uint64(calls))
	}
	if w.s.obs.latency.IsSlow(average) {
		for i := range steps {
			w.noteSlow(c, steps[i].spec, steps[i].args, average)
		}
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
func (w *worker) bindStep(c *core.Client, st *step) {
	w.cx.C, w.cx.Now = c, w.unixMillis()
	w.bindKey(st.spec, st.args, &st.key)
}

// bindKey is Ctx.BindKey without its three copies of the key.
func (w *worker) bindKey(spec *core.Spec, args [][]byte, key *core.Key) {
	w.cx.Spec, w.cx.Args = spec, args
	w.cx.Keys = append(w.cx.Keys[:0], core.Key{})
	k := &w.cx.Keys[0]
	k.Bytes, k.Slot, k.Hash, k.DB, k.Part = key.Bytes, key.Slot, key.Hash, key.DB, key.Part
}

// runStep admits, routes and runs the bound command of a batch.
func (w *worker) runStep(c *conn, st *step) verdict {
	if refusal := w.admit(c, st.spec, st.args, fromClient); refusal != "" {
		w.reject(c, st.spec, refusal)
		c.closing = c.closing || c.Has(core.ClientCloseAfterReply)
		return finished
	}
	if !st.locked {
		return w.place(c, st.spec, st.args)
	}
	if v, stopped := w.route(c, st.spec); stopped {
		c.closing = c.closing || c.Has(core.ClientCloseAfterReply)
		return v
	}
	w.run(c, st.spec, st.args)
	if len(w.cx.Ready) > 0 {
		w.serveReady()
	}
	return finished
}

// unlockSteps appends the batch's effects to the replication stream, and releases its locks.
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
