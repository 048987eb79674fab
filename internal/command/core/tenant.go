package core

import (
	"clusternode/internal/tenant"
	"clusternode/resp"
	"clusternode/slots"
)

// TenantVersion is the version of Redis that a tenant sees.
const TenantVersion = tenant.Version

// Errors of a tenant's login.
const (
	ErrTenantChange     = "ERR A connection cannot change its tenant in a transaction, or while it watches, subscribes or tracks. Use RESET first"
	ErrTenantMaxClients = "ERR max number of clients reached"
)

// TenantAccess is implemented by an Access that has tenants.
type TenantAccess interface {
	// LoginTenant precedes Login, which follows only if the client is not admitted and there is no problem.
	LoginTenant(c *Ctx, user, password []byte) (admitted bool, problem string)
}

// SetTenant makes the client belong to a tenant, or to none. After a change it is in database 0.
func (c *Client) SetTenant(t slots.Tenant) {
	if t == c.Tenant() {
		return
	}
	if c.DB, c.Flags = t.DB(0), c.Flags&^ClientTenant; t != 0 {
		c.Flags = c.Flags&^ClientNoEvict | ClientTenant
	}
}

// UnblockForTenants declares that the handler never waits if the client is a tenant. Its transactions and scripts then
// need no global lock for the command. The table must not be in use yet.
func (s *Spec) UnblockForTenants() {
	variant := *s
	variant.Blocks, variant.Tries = false, false
	s.tenant = &variant
}

// For returns the spec that runs a client's command.
func (s *Spec) For(c *Client) *Spec {
	if c.Has(ClientTenant) && s.tenant != nil {
		return s.tenant
	}
	return s
}

// VersionFor returns the version of Redis that a client sees.
func (s *Settings) VersionFor(c *Client) string {
	if c.Has(ClientTenant) {
		return TenantVersion
	}
	return s.ReportedVersion()
}

// Tenant returns the tenant that the client is logged in as, or 0. Tools and the replication stream use tenants'
// databases too, by their real numbers.
func (c *Client) Tenant() slots.Tenant {
	if !c.Has(ClientTenant) {
		return 0
	}
	return slots.TenantOf(c.DB)
}

// ShownDB returns the number with which the client has selected its database.
func (c *Client) ShownDB() int { return c.DB - int(c.Tenant()) }

// ResolveDB returns the database that a client means by a number, and whether it can use that.
func (e *Env) ResolveDB(c *Client, n int64) (db int, ok bool) {
	switch db = int(n); {
	case c.Has(ClientTenant):
		return c.Tenant().DB(db), n >= 0 && n < slots.TenantDatabases
	case slots.TenantOf(db) == 0:
		return db, n == 0 || n > 0 && db < e.KS.Databases() && !OnlyDB0(e)
	case c.Has(ClientPrimary | ClientImports):
		return db, true
	}
	return db, !c.Has(ClientProxied) && e.Tenants.OfDB(db) != nil
}

// HasOnlyDB0 reports whether the client has no second database to move a key to.
func HasOnlyDB0(c *Ctx) bool { return OnlyDB0(c.Env) && slots.TenantOf(c.C.DB) == 0 }

// DBAfter returns the database that is selected after a client's call in database db.
func (e *Env) DBAfter(c *Client, s *Spec, args [][]byte, db int) int {
	if s.Name != "select" {
		return db
	}
	n, ok := resp.ParseInt(args[1])
	if next, exists := e.ResolveDB(c, n); ok && exists {
		return next
	}
	return db
}
