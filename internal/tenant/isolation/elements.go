package isolation

import (
	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
)

// The cost of a command on a collection is estimated from the number of elements, so HGET or LMOVE would copy a huge
// element on an event loop. A tenant therefore remembers the keys on which it has seen one.

// LargeElement is the size, in bytes, from which an element should not be copied on an event loop.
const LargeElement = 4 << 20

const collections = core.CatHash | core.CatList | core.CatSet | core.CatSortedSet | core.CatStream

// NoteLargeElement records that the command that is bound to x reads or writes a LargeElement.
func NoteLargeElement(x *core.Ctx, t *tenant.Tenant) {
	if x.Spec == nil || x.Spec.Cats&collections == 0 {
		return
	}
	for i := range min(len(x.Keys), 2) {
		t.LargeElements.Add(x.Keys[i].Hash)
	}
}

// UsesLargeElement reports whether the bound command may meet such an element. The slots of its keys are locked.
func UsesLargeElement(x *core.Ctx, t *tenant.Tenant) bool {
	return x.Spec.Cats&collections != 0 && findsLargeElement(x, t)
}

func findsLargeElement(x *core.Ctx, t *tenant.Tenant) bool {
	readsAll := x.Spec.Arity == 2 && x.Spec.Cost != nil // such as HGETALL
	for i := range x.Keys {
		if !readsAll && !t.LargeElements.Has(x.Keys[i].Hash) {
			continue
		}
		x.BindParts()
		if storedSize(&x.Keys[i]) >= LargeElement {
			if !readsAll {
				NoteLargeElement(x, t) // it may be moved
			}
			return true
		}
	}
	return false
}
