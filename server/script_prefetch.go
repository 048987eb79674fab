package server

import "clusternode/internal/command/core"

// prefetchScripts requests the memory of the first keys of the bound script command and
// of the same commands that follow it in a pipeline. Scripts are not run as a batch,
// because each may leave its loop, but their cache misses can still overlap (see batch.go).
//
// Without a pipeline, the three steps of a lookup overlap with the start of the script
// instead: the first is taken here, the second in runScript and the third in Call.
func (w *worker) prefetchScripts(c *conn, spec *core.Spec, args [][]byte) {
	rest := w.handOff.unparsed
	if len(rest) == 0 {
		if w.scripts.prefetched = 0; len(w.cx.Keys) > 0 {
			w.s.ks.Part(c.DB, w.cx.Keys[0].Slot).WarmPart()
		}
		return
	}
	if w.scripts.prefetched > 0 {
		w.scripts.prefetched--
		return
	}
	b := &w.batch
	steps, name := b.steps[:0], args[0]
	for {
		// Without keys, the argument is not a key. Prefetching it does no harm.
		if len(args) > 3 {
			ks, slot := w.s.ks, w.s.env.Pinning.Of(c.DB, args[3])
			ks.WarmSlot(c.DB, slot)
			key := core.Key{Slot: slot, Hash: ks.Hash(args[3]), Part: ks.Part(c.DB, slot)}
			steps = append(steps, step{spec: spec, key: key, locked: ks.TryLock(slot)})
		}
		if w.scripts.prefetched == maxBatch-1 || len(rest) == 0 {
			break
		}
		next, n, err := c.parser.Next(rest, b.args[:0], c.limits())
		if n == 0 || err != nil || len(next) == 0 || string(next[0]) != string(name) {
			c.parser.Reset() // it will be parsed again
			break
		}
		b.args, args, rest = next, next, rest[n:]
		w.scripts.prefetched++
	}
	readAhead(steps)
	for i := range steps {
		if steps[i].locked {
			w.s.ks.Unlock(steps[i].key.Slot)
		}
	}
}
