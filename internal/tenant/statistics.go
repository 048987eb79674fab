package tenant

// These methods add to the command statistics of a connection's tenant. They do nothing without a tenant.

// CountCalls counts calls of a command that have taken nanos each.
func (c *Connection) CountCalls(id int, nanos, calls int64) {
	if c.tenant != nil {
		c.tenant.countCalls(id, nanos, calls)
	}
}

// countCalls is separate so that CountCalls is inlined for clients without a tenant.
func (t *Tenant) countCalls(id int, nanos, calls int64) {
	t.Stats.ByCommand.Command(id).Record(nanos, calls)
}

// CountFailure counts a call that has run and replied with an error.
func (c *Connection) CountFailure(id int) {
	if c.tenant != nil {
		c.tenant.Stats.ByCommand.Command(id).Failed.Add(1)
	}
}

// CountRejection counts a call that has not run.
func (c *Connection) CountRejection(id int) {
	if c.tenant != nil {
		c.tenant.Stats.ByCommand.Command(id).Rejected.Add(1)
	}
}

// CountError counts an error reply by its code.
func (c *Connection) CountError(code string) {
	if c.tenant != nil {
		c.tenant.Stats.ByCommand.CountError(code)
	}
}
