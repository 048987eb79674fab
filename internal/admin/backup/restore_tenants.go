package backup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/tenant"
	"clusternode/slots"
)

// placement gives the target's database for each of the source. With the zero value, the databases that belong to no
// tenant keep their numbers.
type placement struct {
	tenants   map[slots.Tenant]slots.Tenant // 0 stands for no tenant
	databases topology.DatabaseMap          // within a tenant
	planned   map[slots.Tenant]bool         // numbers that stand for the tenants that a dry run does not create
}

// isPlanned reports whether a database exists only in the plan of a dry run.
func (p *placement) isPlanned(db int) bool { return p.planned[slots.TenantOf(db)] }

func (p *placement) target(source int) (db int, ok bool) {
	if p.tenants == nil {
		return p.databases.Target(source)
	}
	to, mapped := p.tenants[slots.TenantOf(source)]
	shown, listed := p.databases.Target(slots.ShownDB(source))
	return to.DB(shown), mapped && listed && (to == 0 || shown < slots.TenantDatabases)
}

func (p *placement) source(target int) (db int, ok bool) {
	if p.tenants == nil {
		return p.databases.Source(target)
	}
	shown, listed := p.databases.Source(slots.ShownDB(target))
	for from, to := range p.tenants {
		if to == slots.TenantOf(target) {
			return from.DB(shown), listed && (from == 0 || shown < slots.TenantDatabases)
		}
	}
	return 0, false
}

// selectTenants applies the options that name tenants of the source.
func (s *restoreRun) selectTenants(src sourceTenants) (err error) {
	s.source, s.skipped = src, map[slots.Tenant]bool{}
	for _, name := range s.SkipTenants {
		ref, ok := src.find(name)
		if !ok || src.exported {
			return fmt.Errorf("--skip-tenant: the source has no tenant %.80q that can be left out", name)
		}
		s.skipped[ref.Number] = true
	}
	ref, named := src.find(s.Scope.FromTenant)
	switch {
	case src.exported && s.Scope.FromTenant == "":
		ref = src.refs[0]
	case src.exported && ref != src.refs[0]:
		return fmt.Errorf("the source has only tenant %s", src.refs[0].Name)
	case s.Scope.Whole():
		return nil
	case !named:
		ref, err = s.Scope.Source(src.refs, src.standalone)
	}
	s.only = &ref
	return err
}

// tenantRestore maps the source's tenants to those of the target, and creates the missing ones.
type tenantRestore struct {
	*restoreRun
	found   *surveyed
	targets topology.TenantRefs // that get keys
	missing []tenant.Definition
	created int // of missing

	libraries map[slots.Tenant]topology.LibrarySet // by the number in the source

	evicted  map[string]int64       // by name, since the first write
	counters map[tenantOnNode]int64 // evicted_keys at the last look
	overfull string                 // a target that was about to evict at the last look
	excess   int64                  // the bytes above the limits of all such targets
}

// plan sets found.placement, or fails if a wanted key has no place. It changes nothing. mayCreate allows a restore of
// all tenants to create them.
func (r *tenantRestore) plan(mayCreate bool) error {
	r.found.placement.databases = r.MapDatabases
	if r.only == nil && len(r.source.refs) == 0 && r.found.someTenant() == 0 {
		return nil
	}
	existing, err := r.target.view.TenantRefs()
	if err != nil {
		return err
	}
	r.found.tenants = map[slots.Tenant]slots.Tenant{}
	if r.only != nil {
		return r.planOne(existing)
	}
	return r.planAll(existing, mayCreate)
}

func (r *tenantRestore) planAll(existing topology.TenantRefs, mayCreate bool) error {
	r.found.tenants[0] = 0
	r.found.removed = r.source.wasRemoved
	needed := r.found.wantedTenants()
	for _, from := range r.source.refs {
		to, same := existing.WithID(from.ID)
		_, taken := existing.Named(from.Name)
		switch {
		case !r.hasDatabase(from.Number.DB(0)):
		case same:
			r.assign(from, to)
		case mayCreate && !taken && r.planCreation(from):
		case !needed[from.Number]:
			r.Note("Tenant %s has no keys to restore, and is left out.", from.Name)
		case taken:
			return fmt.Errorf("%w. To restore the rest, add --skip-tenant %s", errOtherTenant(from.Name), from.Name)
		default:
			return fmt.Errorf("the source has keys of tenant %s, which the target lacks. Restore it first with --tenant %[1]s, or leave it out with --skip-tenant %[1]s. "+
				"To leave out all tenants, use --tenant %s", from.Name, topology.NoTenant)
		}
		delete(needed, from.Number)
	}
	for _, number := range slices.Sorted(maps.Keys(needed)) {
		if number != 0 && !r.source.wasRemoved(number) {
			return errors.Join(r.source.unreadable, errUndefinedTenant(number))
		}
	}
	if len(r.targets) > 0 {
		r.Note("The restore includes %s of the target. To leave tenants as they are, use --tenant %s.", errtext.Count(len(r.targets), "tenant"), topology.NoTenant)
	}
	return nil
}

func errOtherTenant(name string) error {
	return fmt.Errorf("the target's tenant %s only has the same name as that of the source. To give it that data, use --tenant %[1]s --from-tenant %[1]s", name)
}

func (r *tenantRestore) planOne(existing topology.TenantRefs) error {
	from, implied, standalone := *r.only, r.Scope.FromTenant == "", r.target.view.Nodes[0].Standalone()
	if err := r.checkSource(); err != nil {
		return err
	}
	to, err := topology.Scope{Tenant: r.Scope.Tenant, FromTenant: cmp.Or(from.Name, topology.NoTenant)}.Target(existing, standalone)
	switch mayCreate := from.Name == r.Scope.Tenant && !standalone && !r.NoShared && r.Slots == nil; {
	case err != nil && mayCreate && r.planCreation(from):
		to = from
	case err != nil:
		return err
	case implied && to.Name == from.Name && to.ID != from.ID:
		return errOtherTenant(to.Name)
	default:
		r.assign(from, to)
	}
	_, err = r.MapDatabases.Between(from.Number, to.Number)
	return err
}

// checkSource fails if the chosen part of the source does not fit the options.
func (r *tenantRestore) checkSource() error {
	from := r.only
	if from.Number != 0 && len(r.Databases) > 0 && slices.Max(r.Databases) >= slots.TenantDatabases {
		return topology.Usagef("a tenant has only the databases 0 to %d", slots.TenantDatabases-1)
	}
	if from.Number != 0 && from.ID == "" && !r.found.wantedTenants()[from.Number] {
		return fmt.Errorf("the source has no keys to restore under the number %s", from.Name)
	}
	if from.Number != 0 || !r.Scope.IntoTenant() {
		return nil
	}
	if number := r.found.someTenant(); number != 0 && r.Scope.FromTenant == "" {
		return errUndefinedTenant(number)
	}
	for g := range r.found.groups {
		if g.fate == keyWanted && g.db >= slots.TenantDatabases && len(r.MapDatabases) == 0 {
			return topology.BeyondTenant(g.db)
		}
	}
	return nil
}

func (r *tenantRestore) assign(from, to topology.TenantRef) {
	if r.found.tenants[from.Number] = to.Number; to.Number != 0 {
		r.targets = append(r.targets, to)
	}
}

// planCreation reports false if the source lacks the tenant's definition.
func (r *tenantRestore) planCreation(from topology.TenantRef) bool {
	at := slices.IndexFunc(r.source.definitions, func(d tenant.Definition) bool { return refOf(d) == from })
	if at >= 0 {
		r.missing = append(r.missing, r.source.definitions[at])
	}
	return at >= 0
}

func (r *tenantRestore) missingNames() (names []string) {
	for _, d := range r.missing {
		names = append(names, d.Name)
	}
	return names
}

// check fails if the target cannot have tenants.
func (r *tenantRestore) check() error {
	if len(r.missing) == 0 {
		return nil
	}
	err := errors.New("the target is not a cluster")
	if !r.target.view.Nodes[0].Standalone() {
		err = r.target.view.CheckSharing()
	}
	if err != nil {
		return fmt.Errorf("cannot create the source's tenants: %w. To leave them out, use --tenant %s", err, topology.NoTenant)
	}
	r.Note("%s will be created, with the passwords and limits of the source: %s.", errtext.Count(len(r.missing), "tenant"), SomeOf(r.missingNames()))
	return nil
}

// begin creates the missing tenants, and waits until all primaries know the targets.
func (r *tenantRestore) begin() error {
	create := r.create
	if r.DryRun {
		create = r.reserve
	}
	for _, d := range r.missing[r.created:] {
		to, err := create(d)
		if err != nil {
			return fmt.Errorf("cannot create tenant %s: %w", d.Name, err)
		}
		r.assign(refOf(d), to)
		r.created++
	}
	return r.Await(client.Timeout, r.observe)
}

func (r *tenantRestore) create(d tenant.Definition) (topology.TenantRef, error) {
	created, err := r.target.view.RecreateTenant(d)
	return refOf(created), err
}

// reserve finds a number that no tenant of the target has. A pinned tenant keeps its slot.
func (r *tenantRestore) reserve(d tenant.Definition) (topology.TenantRef, error) {
	existing, err := r.target.view.TenantRefs()
	if r.found.planned == nil {
		r.found.planned = map[slots.Tenant]bool{}
	}
	ref := refOf(d)
	for serial := 0; ; serial++ {
		if _, taken := existing.Numbered(ref.Number); !taken && !r.found.planned[ref.Number] {
			r.found.planned[ref.Number] = true
			return ref, err
		}
		ref.Number = slots.ShardedTenant(serial)
		if d.Number.Pinned() {
			ref.Number = slots.PinnedTenant(d.Number.Slot(), serial)
		}
	}
}
