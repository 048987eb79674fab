package compare

import (
	"maps"
	"slices"

	"clusternode/internal/admin/topology"
)

// tenantPair is a tenant on both sides. from or to is nil if that side lacks it, and zero if that side is no tenant.
type tenantPair struct {
	name     string
	from, to *topology.TenantRef
}

func (c *comparison) tenantLibraryDifferences() (found []Difference, err error) {
	for _, p := range c.tenants {
		source, err := c.source.librariesOf(p.from)
		if err != nil {
			return nil, err
		}
		target, err := c.target.librariesOf(p.to)
		if err != nil {
			return nil, err
		}
		all := topology.LibrarySet{}
		maps.Copy(all, source)
		// As in sync, a target that has other databases too may have their libraries.
		if len(c.o.Databases) == 0 && p.to != nil && p.to.Number != 0 {
			maps.Copy(all, target)
		}
		for _, name := range slices.Sorted(maps.Keys(all)) {
			detail := "the code differs"
			switch {
			case source[name] == target[name]:
				continue
			case target[name] == "":
				detail = "only the source has it"
			case source[name] == "":
				detail = "only the target has it"
			}
			found = append(found, Difference{Kind: DiffersFunction, Tenant: p.name, Library: name, Detail: detail})
		}
	}
	return found, nil
}

func (side *compareSide) librariesOf(t *topology.TenantRef) (topology.LibrarySet, error) {
	if t == nil {
		return nil, nil
	}
	set, err := side.v.Filter(ownsSlots)[0].LibrariesOf(*t)
	if err != nil {
		return nil, side.explain(err)
	}
	return set, nil
}
