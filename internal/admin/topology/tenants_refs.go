package topology

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

// TenantInfo is a line of INFO tenants. Unlike CLUSTER TENANT LIST, that needs no access to password hashes.
type TenantInfo struct {
	TenantRef
	MaxMemory  int64
	UsedMemory int64 // on this node
	Evicts     bool  // its policy is not noeviction
	Evicted    int64 // keys, on this node
	Evicting   bool  // it is above its limit, so its next write evicts keys
}

// LimitOn returns the part of MaxMemory that the tenant may use on a primary.
func (t TenantInfo) LimitOn(n *Node) int64 {
	if t.Number.Pinned() {
		return t.MaxMemory
	}
	return int64(float64(t.MaxMemory) * float64(n.Slots.Len()) / slots.Count)
}

// ReadTenantInfo returns the tenants that a node knows, by ID.
func ReadTenantInfo(c *client.Conn) (map[string]TenantInfo, error) {
	info, err := c.Text("INFO", "tenants")
	return parseTenantInfo(info), err
}

func parseTenantInfo(info string) map[string]TenantInfo {
	all := map[string]TenantInfo{}
	for line := range strings.Lines(info) {
		line, isTenant := strings.CutPrefix(strings.TrimSpace(line), "tenant_")
		name, fields, hasID := strings.Cut(line, ":id=")
		if number := slots.TenantOf(int(client.InfoPart(fields, "number"))); isTenant && hasID && number != 0 {
			id, _, _ := strings.Cut(fields, ",")
			t := TenantInfo{TenantRef: TenantRef{name, id, number}, MaxMemory: client.InfoPart(fields, "maxmemory"), Evicted: client.InfoPart(fields, "evicted_keys")}
			t.UsedMemory = client.InfoPart(fields, "used_memory")
			t.Evicts = !strings.Contains(fields, "maxmemory_policy=noeviction")
			t.Evicting = t.Evicts && t.MaxMemory > 0 && t.UsedMemory > t.MaxMemory
			all[id] = t
		}
	}
	return all
}

// TenantRefs identifies the cluster's tenants, sorted by name.
func (v *View) TenantRefs() (refs TenantRefs, err error) {
	newest := v.Shared()
	if newest.Tenants == 0 {
		return nil, nil
	}
	current := v.Filter(func(n *Node) bool { return n.Conn != nil && n.Shared == newest })
	usage, err := ReadTenantInfo(current[0].Conn)
	for u := range maps.Values(usage) {
		refs = append(refs, u.TenantRef)
	}
	slices.SortFunc(refs, func(a, b TenantRef) int { return cmp.Compare(a.Name, b.Name) })
	return refs, err
}

// TenantKeys counts the keys of a tenant on the primaries that tell.
func (v *View) TenantKeys(t slots.Tenant) (total int) {
	for _, n := range v.Primaries() {
		for db, keys := range client.ParseKeyspace(n.infoSection("keyspace")) {
			if slots.TenantOf(db) == t {
				total += keys
			}
		}
	}
	return total
}

// holdsTenant reports whether a slot has a pinned tenant that the node knows or has keys of.
func (n *Node) holdsTenant(s slots.Slot) bool {
	if n.Shared.Version == 0 {
		return false
	}
	if n.tenantSlots == nil {
		n.tenantSlots = new(slots.Set)
		dbs := slices.Collect(maps.Keys(client.ParseKeyspace(n.infoSection("keyspace"))))
		for _, u := range parseTenantInfo(n.infoSection("tenants")) {
			dbs = append(dbs, u.Number.DB(0))
		}
		for _, db := range dbs {
			if t := slots.TenantOf(db); t.Pinned() {
				n.tenantSlots.Add(t.Slot())
			}
		}
	}
	return n.tenantSlots.Has(s)
}
