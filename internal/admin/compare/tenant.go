package compare

import (
	"cmp"
	"maps"
	"slices"

	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// noDB is the counterpart of a database that the other side cannot have. It counts as empty.
const noDB = -1

// databasePair is two databases that should be equal, by their real numbers.
type databasePair struct {
	source, target int
	tenant         string // these two name it in the report
	shown          int
}

// choose sets the databases to compare.
func (c *comparison) choose() error {
	from, err := c.o.Scope.Source(c.source.tenants, c.source.standalone)
	if err != nil {
		return err
	}
	to, err := c.o.Scope.Target(c.target.tenants, c.target.standalone)
	if err != nil {
		return err
	}
	if _, err := c.o.Databases.Between(from.Number, to.Number); err != nil {
		return err
	}
	c.from, c.to = from.Number, to.Number
	c.addPairs(cmp.Or(from.Name, to.Name), &from, &to)
	if !c.o.Scope.Whole() || len(c.o.Databases) > 0 || c.o.Sync != nil {
		return nil
	}
	// Names pair the tenants, because one that sync has filled has an ID of its own.
	for _, from := range c.source.tenants {
		if to, ok := c.target.tenants.Named(from.Name); ok {
			c.addPairs(from.Name, &from, &to)
		} else {
			c.addPairs(from.Name, &from, nil)
		}
	}
	for _, to := range c.target.tenants {
		if _, ok := c.source.tenants.Named(to.Name); !ok {
			c.addPairs(to.Name, nil, &to)
		}
	}
	return nil
}

// addPairs adds the databases of a tenant, which is nil for a side that lacks it.
func (c *comparison) addPairs(name string, from, to *topology.TenantRef) {
	if name != "" {
		c.tenants = append(c.tenants, tenantPair{name, from, to})
	}
	dbs := slices.Concat(c.source.usedBy(from), c.target.usedBy(to))
	if len(c.o.Databases) > 0 {
		dbs = slices.Collect(maps.Keys(c.o.Databases))
	}
	slices.Sort(dbs)
	for _, db := range slices.Compact(dbs) {
		target, _ := c.o.Databases.Target(db)
		c.pairs = append(c.pairs, databasePair{realDB(from, db), realDB(to, target), name, db})
	}
}

func realDB(t *topology.TenantRef, shown int) int {
	if t == nil || t.Number != 0 && shown >= slots.TenantDatabases {
		return noDB
	}
	return t.Number.DB(shown)
}

// usedBy returns the databases in which a tenant has keys, as it numbers them.
func (side *compareSide) usedBy(t *topology.TenantRef) (shown []int) {
	for db := range side.keys {
		if t != nil && slots.TenantOf(db) == t.Number {
			shown = append(shown, slots.ShownDB(db))
		}
	}
	return shown
}
