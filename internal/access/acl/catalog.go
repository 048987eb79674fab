package acl

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// Catalog resolves the command and category names in rules. Commands have their original
// names there, regardless of rename-command.
type Catalog struct {
	specs  []*core.Spec // by ID
	byName map[string]*core.Spec

	databaseUse          []databaseUse // by ID
	databases            int64         // how many the node has, without those of tenants
	tenantAdministration []int         // the IDs of the commands that give a user the tenants' data anyway
}

// NewCatalog indexes a command table.
func NewCatalog(t *core.Table) *Catalog {
	c := &Catalog{specs: t.Specs(), byName: make(map[string]*core.Spec, t.Len()), databases: slots.FirstTenantDB}
	for _, s := range c.specs {
		c.byName[s.FullName()] = s
		c.databaseUse = append(c.databaseUse, databaseUseOf(s))
		if name := s.FullName(); name == "cluster|tenant" || name == "cluster|syncslots" {
			c.tenantAdministration = append(c.tenantAdministration, s.ID())
		}
		if s.Alias() != "" {
			c.byName[s.Parent().Name+"|"+s.Alias()] = s
		}
	}
	return c
}

// Categories lists the names of all categories, without '@'.
func Categories() []string { return (^core.Categories(0)).Names() }

// Category returns the commands and subcommands of a category, and whether it exists.
func (c *Catalog) Category(name string) (members []*core.Spec, ok bool) {
	bit := slices.Index(Categories(), lower(name))
	if bit < 0 {
		return nil, false
	}
	for _, s := range c.specs {
		if s.AllCategories()&(1<<bit) != 0 {
			members = append(members, s)
		}
	}
	return members, true
}

// subcommands returns the subcommands that have permissions of their own.
func subcommands(s *core.Spec) []*core.Spec {
	if s.InnerSubs {
		return nil
	}
	return s.Subs
}

// lower converts ASCII letters only, and leaves other bytes as they are.
func lower(s string) string {
	b := []byte(s)
	for i, c := range b {
		b[i] = lowerByte(c)
	}
	return string(b)
}

func lowerByte(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}
