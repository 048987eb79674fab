package isolation

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// Allowed reports whether a tenant may run a command or subcommand. It is false for a command that needs one of the
// traits for tenants and has none.
func Allowed(spec *core.Spec) bool {
	switch {
	case spec.Traits.Has(trait.Scoped | trait.Neutral):
		return true
	case spec.Traits.Has(trait.NoTenants), spec.Is(core.Admin | core.Protected | core.PubSub):
		return false
	case spec.Name == "help", spec.Handler == nil && len(spec.Subs) > 0:
		return true
	}
	namesKeys := len(spec.Keys) > 0 || spec.FindKeys != nil
	return namesKeys && spec.Lock == core.LockKeys && !spec.Blocks
}
