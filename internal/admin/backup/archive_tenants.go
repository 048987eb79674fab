package backup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/topology"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/slots"
)

// tenantsAt reads the tenants of a point. Every shard records them, so a gap in
// some shards does not matter.
func (a *Archive) tenantsAt(ctx context.Context, l *catalog.Lineage, at time.Time) (sourceTenants, error) {
	shared, err := l.Shared(catalog.Request{At: at, Before: a.Before, AcceptStale: true})
	if err != nil {
		return sourceTenants{}, err
	}
	return a.tenantsOf(ctx, l, shared)
}

func (a *Archive) tenantsOf(ctx context.Context, l *catalog.Lineage, shared string) (sourceTenants, error) {
	if shared == "" {
		return sourceTenants{standalone: l.Standalone}, nil
	}
	state, err := a.readShared(ctx, shared)
	if err != nil {
		return sourceTenants{}, fmt.Errorf("cannot read the definitions of the tenants: %w", err)
	}
	return tenantsOfState(state)
}

// nameTenants replaces the numbers of tenants with their names, and applies Archive.Tenant.
func (a *Archive) nameTenants(ctx context.Context, c *catalog.Catalog, flushes []Flush) []Flush {
	names := map[[2]string]string{} // by lineage and number
	slices.SortFunc(flushes, func(a, b Flush) int { return cmp.Compare(a.Before, b.Before) })
	for i, f := range flushes {
		key := [2]string{f.Lineage, f.Tenant}
		if f.Tenant != "" && names[key] == "" {
			for _, t := range a.tenantsBefore(ctx, c, f) {
				names[[2]string{f.Lineage, strconv.Itoa(int(t.Number))}] = t.Name
			}
		}
		flushes[i].Tenant = cmp.Or(names[key], f.Tenant)
	}
	return slices.DeleteFunc(flushes, func(f Flush) bool { return a.Tenant != "" && a.Tenant != cmp.Or(f.Tenant, topology.NoTenant) })
}

// checkTenant fails if Archive.Tenant did not exist during the time of a search.
func (a *Archive) checkTenant(ctx context.Context, lineages []*catalog.Lineage) error {
	if a.Tenant == "" || a.Tenant == topology.NoTenant {
		return nil
	}
	var known topology.TenantRefs
	for _, l := range lineages {
		for _, shared := range l.SharedStates() {
			tenants, err := a.tenantsOf(ctx, l, shared)
			if _, ok := tenants.find(a.Tenant); ok || err != nil {
				return err
			}
			known = append(known, tenants.refs...)
		}
	}
	return a.unknownTenant("the searched period", known)
}

func (a *Archive) unknownTenant(where string, known topology.TenantRefs) error {
	names := []string{topology.NoTenant}
	for _, t := range known {
		names = append(names, t.Name)
	}
	slices.Sort(names)
	return fmt.Errorf("%s has no tenant %.80q. It has these: %s", where, a.Tenant, strings.Join(slices.Compact(names), ", "))
}

func (a *Archive) tenantsBefore(ctx context.Context, c *catalog.Catalog, f Flush) topology.TenantRefs {
	var tenants sourceTenants
	at, _ := time.Parse(time.RFC3339, f.Before) // catalog.FormatTime wrote it.
	l, err := c.Choose(f.Lineage)
	if err == nil {
		tenants, err = a.tenantsAt(ctx, l, at)
	}
	if err != nil {
		a.Warn(fmt.Sprintf("The tenant of the %s after %s has no known name: %v", f.Command, f.Before, err))
	}
	return tenants.refs
}

// tenantSlots returns the slots that Archive.Tenant has at the latest point.
func (a *Archive) tenantSlots(ctx context.Context, l *catalog.Lineage) (*slots.Set, error) {
	tenants, err := a.tenantsAt(ctx, l, time.Time{})
	ref, ok := tenants.find(a.Tenant)
	if err == nil && !ok {
		err = a.unknownTenant("the latest point", tenants.refs)
	}
	return slotsOf(ref.Number), err
}
