package command

import (
	"clusternode/resp"
	"clusternode/slots"
)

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
		return db, n == 0 || n > 0 && db < e.KS.Databases() && !e.onlyDB0()
	case c.Has(ClientPrimary | ClientImports):
		return db, true
	}
	return db, !c.Has(ClientProxied) && e.Tenants.OfDB(db) != nil
}

// hasOnlyDB0 reports whether the client has no second database to move a key to.
func (c *Ctx) hasOnlyDB0() bool { return c.Env.onlyDB0() && slots.TenantOf(c.C.DB) == 0 }

// DBAfter returns the database that is selected after a client's call in database db.
func (e *Env) DBAfter(c *Client, s *Spec, args [][]byte, db int) int {
	if s.Name != "select" {
		return db
	}
	n, ok := resp.ParseInt(args[1])
	if next, exists := e.ResolveDB(c, n); ok && exists && e.ClusterDatabases > 0 {
		return next
	}
	return db
}
