package topology

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/overview"
	"clusternode/slots"
)

// TenantUsage asks all reachable nodes, and returns the tenants sorted by name. The error names the nodes that are left out.
func (v *View) TenantUsage() ([]overview.Tenant, error) {
	infos := make([]string, len(v.Nodes))
	err := v.Each(v.Alive(), func(n *Node) (err error) {
		infos[slices.Index(v.Nodes, n)], err = n.Conn.Text("INFO", "tenants")
		return err
	})
	return v.SumTenants(func(n *Node) string { return infos[slices.Index(v.Nodes, n)] }), err
}

// SumTenants adds up the replies of the reachable nodes to INFO tenants.
func (v *View) SumTenants(info func(*Node) string) []overview.Tenant {
	byName := map[string]*overview.Tenant{}
	for _, n := range v.Alive() {
		for line := range strings.Lines(info(n)) {
			if line, ok := strings.CutPrefix(strings.TrimSpace(line), "tenant_"); ok {
				n.addTenantUsage(byName, line)
			}
		}
	}
	list := []overview.Tenant{}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		list = append(list, *byName[name])
	}
	return list
}

// addTenantUsage adds a line of the node's INFO tenants, without its prefix.
func (n *Node) addTenantUsage(byName map[string]*overview.Tenant, line string) {
	name, rest, _ := strings.Cut(line, ":")
	fields := map[string]string{}
	for field := range strings.SplitSeq(rest, ",") {
		key, value, _ := strings.Cut(field, "=")
		fields[key] = value
	}
	number := func(key string) int64 {
		value, _ := strconv.ParseInt(fields[key], 10, 64) // 0 if it is missing
		return value
	}
	t := byName[name]
	if t == nil {
		t = &overview.Tenant{
			Name: name, Number: number("number"), Slot: int(number("slot")), Sharded: number("slot") < 0, Passwords: number("passwords"),
			MaxMemory: number("maxmemory"), Policy: fields["maxmemory_policy"], MaxClients: number("maxclients"), RateLimit: number("rate_limit"),
		}
		byName[name] = t
	}
	t.Clients += number("clients")
	t.Commands += number("commands")
	t.Evicted += number("evicted_keys")
	t.Throttled += number("throttled_commands")
	if n.Replica() || !t.Sharded && !n.Slots.Has(slots.Slot(t.Slot%slots.Count)) {
		return
	}
	t.Memory += number("used_memory")
	t.Keys += number("keys")
	if !t.Sharded {
		t.Primary = n.Addr
	}
}
