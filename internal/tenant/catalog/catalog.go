package catalog

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/slots"
)

// Catalog is what one shared state says about tenants. It is immutable.
type Catalog struct {
	// Tenants are sorted by name.
	Tenants []tenant.Definition
	// Invalid has an error for each entry that is missing from Tenants.
	Invalid []error

	state  *sharedstate.State
	stored []string // the entries of Tenants
}

// Read decodes the tenants of a state. It takes the unchanged ones from previous, which may be nil.
func Read(state *sharedstate.State, previous *Catalog) *Catalog {
	if previous == nil {
		previous = new(Catalog)
	}
	if previous.state.Sum() == state.Sum() {
		return previous
	}
	n := state.Len(sharedstate.Tenant)
	c := &Catalog{state: state, Tenants: make([]tenant.Definition, 0, n), stored: make([]string, 0, n)}
	for name, text := range state.All(sharedstate.Tenant) {
		d, err := previous.decode(name, text)
		if err != nil {
			c.Invalid = append(c.Invalid, fmt.Errorf("the tenant %.80q: %w", name, err))
			continue
		}
		c.Tenants, c.stored = append(c.Tenants, d), append(c.stored, text)
	}
	return c
}

func (c *Catalog) decode(name, text string) (tenant.Definition, error) {
	if at, ok := c.search(name); ok && c.stored[at] == text {
		return c.Tenants[at], nil
	}
	d, err := tenant.Decode(text)
	if err == nil && d.Name != name {
		err = fmt.Errorf("its definition has the name %s", d.Name)
	}
	return d, err
}

func (c *Catalog) search(name string) (int, bool) {
	return slices.BinarySearchFunc(c.Tenants, name, func(d tenant.Definition, name string) int { return strings.Compare(d.Name, name) })
}

// Find returns the first tenant that matches.
func (c *Catalog) Find(match func(*tenant.Definition) bool) (tenant.Definition, bool) {
	for i := range c.Tenants {
		if match(&c.Tenants[i]) {
			return c.Tenants[i], true
		}
	}
	return tenant.Definition{}, false
}

// InUse reports whether a tenant has a number.
func (c *Catalog) InUse(number slots.Tenant) bool {
	_, ok := c.Find(func(d *tenant.Definition) bool { return d.Number == number })
	return ok
}

// Store returns the change that saves a definition.
func Store(d tenant.Definition) sharedstate.Change {
	return sharedstate.Change{Kind: sharedstate.Tenant, Name: d.Name, Value: d.Encode()}
}

// Concerns reports whether a change is about tenants. Restoring a shared state leaves such changes out.
func Concerns(c sharedstate.Change) bool {
	return c.Kind == sharedstate.Tenant || c.Kind == sharedstate.TenantRecord || c.Kind == sharedstate.TenantLibraries
}

// State returns the state that the catalog was read from.
func (c *Catalog) State() *sharedstate.State { return c.state }
