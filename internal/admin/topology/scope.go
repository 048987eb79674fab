package topology

import (
	"cmp"
	"fmt"
	"slices"

	"clusternode/slots"
)

// NoTenant stands in options for the databases that belong to no tenant. No tenant can have this name.
const NoTenant = "default"

// TenantRef identifies a tenant. The zero value stands for the databases that belong to no tenant.
type TenantRef struct {
	Name   string       `json:"name"`
	ID     string       `json:"id"`
	Number slots.Tenant `json:"number"`
}

// TenantRefs are the tenants of a cluster or a backup.
type TenantRefs []TenantRef

func (all TenantRefs) find(match func(TenantRef) bool) (TenantRef, bool) {
	if at := slices.IndexFunc(all, match); at >= 0 {
		return all[at], true
	}
	return TenantRef{}, false
}

// Named finds a tenant by its name. NoTenant is always found.
func (all TenantRefs) Named(name string) (TenantRef, bool) {
	t, ok := all.find(func(t TenantRef) bool { return t.Name == name })
	return t, ok || name == NoTenant
}

// WithID finds a tenant by its ID.
func (all TenantRefs) WithID(id string) (TenantRef, bool) {
	return all.find(func(t TenantRef) bool { return t.ID == id })
}

// Numbered finds a tenant by its number.
func (all TenantRefs) Numbered(number slots.Tenant) (TenantRef, bool) {
	return all.find(func(t TenantRef) bool { return t.Number == number })
}

// Scope has the options --tenant and --from-tenant of a tool with a source and a target.
type Scope struct{ Tenant, FromTenant string }

// Whole reports whether neither option is given.
func (s Scope) Whole() bool { return s == Scope{} }

// IntoTenant reports whether the target is a tenant.
func (s Scope) IntoTenant() bool { return s.Tenant != "" && s.Tenant != NoTenant }

// Source chooses among the source's tenants. A cluster's own databases go into a tenant only on request, because they
// may have the data of other applications.
func (s Scope) Source(all TenantRefs, standalone bool) (TenantRef, error) {
	if s.Whole() || s.FromTenant == "" && standalone {
		return TenantRef{}, nil
	}
	name := cmp.Or(s.FromTenant, s.Tenant)
	t, ok := all.Named(name)
	if !ok {
		return t, fmt.Errorf("the source has no tenant %.80q. Name another with --from-tenant, or use --from-tenant %s for the databases that belong to no tenant", name, NoTenant)
	}
	return t, nil
}

// Target chooses among the target's tenants.
func (s Scope) Target(all TenantRefs, standalone bool) (TenantRef, error) {
	if s.Tenant == "" && s.FromTenant != "" && !standalone {
		return TenantRef{}, Usagef("the target is a cluster: name its tenant with --tenant, or use --tenant %s for the databases that belong to no tenant", NoTenant)
	}
	t, ok := all.Named(cmp.Or(s.Tenant, NoTenant))
	if !ok {
		return t, fmt.Errorf("the target has no tenant %.80q: create it with the tenant subcommand", s.Tenant)
	}
	return t, nil
}

// Between converts the numbers that clients see into real ones. With a tenant on a side, an empty map stands for all
// of its databases.
func (m DatabaseMap) Between(from, to slots.Tenant) (DatabaseMap, error) {
	if from == 0 && to == 0 {
		return m, nil
	}
	converted := DatabaseMap{}
	for db := 0; len(m) == 0 && db < slots.TenantDatabases; db++ {
		converted[from.DB(db)] = to.DB(db)
	}
	for source, target := range m {
		if from != 0 && source >= slots.TenantDatabases || to != 0 && target >= slots.TenantDatabases {
			return nil, Usagef("--map-db %d=%d: a tenant has only the databases 0 to %d", source, target, slots.TenantDatabases-1)
		}
		converted[from.DB(source)] = to.DB(target)
	}
	return converted, nil
}

// BeyondTenant is the error for a source that uses a database which no tenant has.
func BeyondTenant(db int) error {
	return fmt.Errorf("the source uses database %d, but a tenant has only 0 to %d. List the databases to copy with --map-db, such as --map-db 0=0,%d=1", db, slots.TenantDatabases-1, db)
}
