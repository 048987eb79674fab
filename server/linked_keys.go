package server

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/migration/transfer"
	"clusternode/slots"
)

// This file locks and routes the keys that a command reaches through the links of its own keys, such as the
// destinations of a time series. See core.Links.

// lockLinked adds the slots of the bound command's linked keys to a sorted set of locked slots. It never waits, because
// it ignores the lock order. If a slot is busy, it unlocks all and reports false. The caller then locks the returned set
// and tries again, since the links may have changed.
func lockLinked(x *core.Ctx, held []slots.Slot) (set []slots.Slot, locked bool) {
	more := slices.DeleteFunc(x.LinkedSlots(), func(s slots.Slot) bool {
		_, found := slices.BinarySearch(held, s)
		return found
	})
	if len(more) == 0 {
		return held, true
	}
	more, locked = slots.Sorted(more), true
	for i, s := range more {
		if locked = x.KS.TryLockBriefly(s); !locked {
			x.KS.UnlockMany(more[:i])
			x.KS.UnlockMany(held)
			break
		}
	}
	return slots.Sorted(append(held, more...)), locked
}

// linksOtherSlots reports whether the bound command needs more than the locks of its keys, which are held.
func linksOtherSlots(x *core.Ctx) bool {
	return x.Spec.LocksLinks(x.Env, x.Args) && len(x.LinkedSlots()) > 0
}

// mayLockLinks reports whether a transaction, whose keys are locked, may need further locks. Its own commands can change
// the links, so it must then lock on demand, as a script does.
func mayLockLinks(x *core.Ctx, cmds []queued) bool {
	return slices.ContainsFunc(cmds, func(q queued) bool { return q.spec.LocksLinks(x.Env, q.args) }) &&
		slices.ContainsFunc(cmds, func(q queued) bool { return x.MayLeadToLinks(q.spec, q.args, x.C.DB) })
}

// linksSeparated reports whether a call must wait until MIGRATE has brought a key and its linked keys together again.
// The key's slot is locked, and is migrating or importing.
func linksSeparated(x *core.Ctx, moves *transfer.Keys, spec *core.Spec, args [][]byte, k *core.Key) bool {
	follows := spec.FollowsLinks(args) || runsScript(spec)
	writes := spec.Is(core.Write | core.MayReplicate)
	if !follows && !writes {
		return false
	}
	if !x.C.Has(core.ClientAsking) && !k.Part.Find(k.Hash, k.Bytes).Exists() {
		return false // the client is redirected to the importing node, which decides
	}
	for _, name := range x.LinkedNames(spec, k) {
		other, ok := x.Linked(k, name)
		if !ok {
			continue
		}
		// MIGRATE sends a changed key again. That would overwrite what the target has written through the link.
		if writes && (moves.InFlight(k.DB, k.Bytes) || moves.InFlight(k.DB, name)) {
			return true
		}
		if follows && !other.Part.Find(other.Hash, name).Exists() {
			return true
		}
	}
	return false
}
