package memusage

import (
	"fmt"

	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// tenantNames has the tenants that any node knows.
type tenantNames map[slots.Tenant]string

func readTenantNames(v *topology.View, surveys map[*topology.Node]*survey) tenantNames {
	names := tenantNames{0: topology.NoTenant}
	for _, t := range v.SumTenants(func(n *topology.Node) string { return surveys[n].info }) {
		names[slots.Tenant(t.Number)] = t.Name
	}
	return names
}

// of returns the owner of a database. A removed tenant keeps its keys for a moment.
func (names tenantNames) of(db int) string {
	if name, ok := names[slots.TenantOf(db)]; ok {
		return name
	}
	return fmt.Sprintf("(unknown tenant %d)", slots.TenantOf(db))
}

// selector returns a function that reports whether a database belongs to a tenant. The name "" selects all.
func (names tenantNames) selector(tenant string) (func(db int) bool, error) {
	if tenant == "" {
		return func(int) bool { return true }, nil
	}
	for number, name := range names {
		if name == tenant {
			return func(db int) bool { return slots.TenantOf(db) == number }, nil
		}
	}
	return nil, fmt.Errorf("the cluster has no tenant %s", tenant)
}
