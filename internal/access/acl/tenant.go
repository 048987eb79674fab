package acl

import (
	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
)

// TenantSelector returns the permissions that all tenants share.
func (r *Registry) TenantSelector(allows func(*core.Spec) bool) *Selector {
	s := newSelector(r.Options())
	s.allKeys, s.allChannels, s.ofTenant = true, true, true
	for id, spec := range r.catalog.specs {
		s.allowed[id] = allows(spec)
	}
	return s
}

// NewTenantAccount returns the account of a tenant. It is in no registry, so ACL neither shows nor changes it.
func NewTenantAccount(t *tenant.Tenant, permissions *Selector) *Account {
	a := &Account{tenant: t}
	a.set(&User{name: t.Definition().Name, enabled: true, selectors: []*Selector{permissions}})
	return a
}

// Tenant returns the tenant of the account, or nil.
func (a *Account) Tenant() *tenant.Tenant { return a.tenant }

// Revoke takes all permissions from the connections that still hold the account.
func (a *Account) Revoke() { a.set(&User{name: a.User().name, deleted: true}) }

// Retire is Revoke, but lets a transaction or script that has begun run to its end.
func (a *Account) Retire() {
	u := a.User()
	a.set(&User{name: u.name, deleted: true, selectors: u.selectors})
}
