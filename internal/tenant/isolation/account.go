package isolation

import (
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/slots"
)

// AccountOf returns the account of a tenant, for work that another node requests on its behalf. It returns nil if the
// tenant is unknown or not confirmed.
func AccountOf(env *core.Env, number slots.Tenant) *acl.Account {
	g, installed := env.Access.(*guard)
	if !installed || !env.Tenants.Confirmed() {
		return nil
	}
	if l := g.loginOf(env.Tenants.Find(number)); l != nil {
		return l.account
	}
	return nil
}
