package server

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/internal/script/store"
)

// functions returns the client's function libraries.
func (s *scope) functions() *script.Registry {
	if t := s.tenantScripts(); t != nil {
		return t.Functions()
	}
	return s.scripting.functions.Load()
}

// mustLoadFunctions reports whether a command needs libraries of a tenant that are not compiled yet. t may be nil.
func mustLoadFunctions(t *store.Tenant, spec *core.Spec, transaction []queued) bool {
	if t == nil || !t.FunctionsStale() {
		return false
	}
	if spec.Name == "exec" {
		return slices.ContainsFunc(transaction, func(q queued) bool { return t.ReadsFunctions(q.spec) })
	}
	return t.ReadsFunctions(spec)
}

// tenantBusyReply names the command that ends the tenant's busy script or function.
func (t *scripting) tenantBusyReply(tenant *store.Tenant) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.long {
		if l.busy && l.tenant == tenant {
			return l.busyReply()
		}
	}
	return errTenantBusy
}
