package chaos

import (
	"regexp"
	"strconv"

	"clusternode/slots"
)

// Password is that of the default user in a Plan with Tenants.
const Password = "default-password"

var tenantArgs = []string{"--cluster-secret", "0123456789abcdef0123456789abcdef", "--requirepass", Password, "--masterauth", Password}

// Tenant is a tenant of a cluster. The zero value stands for the default user.
type Tenant struct {
	Name   string
	URL    string // as `cluster tenant add` printed it; it names the first node
	Number slots.Tenant

	password string
}

// tenantLibrary is loaded into each tenant once, and must survive all faults.
const tenantLibrary = "#!lua name=chaos\nredis.register_function('increment', function(keys) return redis.call('incr', keys[1]) end)"

var tenantURL = regexp.MustCompile(`redis://[^:]+:(\S+)@\S+`)

// AddTenant runs `clusternode cluster tenant add`, and waits until all nodes know the tenant.
func (c *Cluster) AddTenant(name string, options ...string) Tenant {
	c.t.Helper()
	out := c.Admin(append([]string{"tenant", c.Nodes[0].Addr, "add", name}, options...)...)
	printed := tenantURL.FindStringSubmatch(out)
	if printed == nil {
		c.t.Fatalf("tenant add printed no URL:\n%s", out)
	}
	added := Tenant{Name: name, URL: printed[0], password: printed[1]}
	line := regexp.MustCompile(`tenant_` + name + `:.*\bnumber=(\d+)`)
	for _, n := range c.Nodes {
		c.until("tenant "+name, func() string {
			found := line.FindStringSubmatch(n.Do("INFO", "tenants").Str)
			if found == nil {
				return n.Name + " does not know it"
			}
			number, err := strconv.Atoi(found[1])
			c.must(err)
			added.Number = slots.Tenant(number)
			return ""
		})
	}
	c.until("the library of tenant "+name, func() string {
		if _, err := c.Nodes[0].ask(Patience, "CLUSTER", "TENANT", "SETFUNCTIONS", name, tenantLibrary); err != nil {
			return err.Error()
		}
		for _, n := range c.Nodes {
			if len(n.Do("CLUSTER", "TENANT", "GETFUNCTIONS", name).Elems) == 0 {
				return n.Name + " does not have it"
			}
		}
		return ""
	})
	c.tenants = append(c.tenants, added)
	return added
}

// Slot returns the slot of a key in the tenant's database 0.
func (t Tenant) Slot(key string) slots.Slot {
	if t.Number.Pinned() {
		return t.Number.Slot()
	}
	return slots.Of([]byte(key))
}
