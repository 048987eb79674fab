package isolation

import (
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// InTransaction returns the form in which a tenant's transaction runs a command, or nil if it cannot. The transaction
// must not need the global lock, because the tenant decides how long it takes.
func InTransaction(env *core.Env, spec *core.Spec, args [][]byte) *core.Spec {
	if spec.LockFor(env, args) == core.LockKeys && !spec.Blocks {
		return spec
	}
	if !spec.Traits.Has(trait.SkipsGate) {
		return nil
	}
	variant := *spec
	variant.Blocks, variant.Tries = false, false
	variant.Cost = func(*core.Ctx) int64 { return int64(time.Second) } // it may wait for the event loops
	return &variant
}
