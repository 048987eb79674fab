package sharing

import (
	"sync/atomic"

	"clusternode/cluster"
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/catalog"
	"clusternode/slots"
)

// tenants is the part that keeps Env.Tenants up to date. It has no switch. tenants_commands.go has CLUSTER TENANT.
type tenants struct {
	service *Service
	env     *core.Env
	users   *acl.Registry
	decoded atomic.Pointer[catalog.Catalog] // the last result of read

	functions *tenantFunctions
}

// AddTenants adds the part for tenants, and applies the saved state. Call it after Connect and before the data is loaded.
func (s *Service) AddTenants(env *core.Env, users *acl.Registry) {
	s.tenants = &tenants{service: s, env: env, users: users}
	s.tenants.apply(s.Shared())
}

func (t *tenants) read(state *sharedstate.State) *catalog.Catalog {
	c := catalog.Read(state, t.decoded.Load())
	t.decoded.Store(c)
	return c
}

// apply is like Part.Apply.
func (t *tenants) apply(s cluster.Shared) (problems []string) {
	if s.Version == 0 { // the state is left over from a cluster that the node has left
		s.State = nil
	}
	c, myID := t.read(s.State), t.service.bus.View().MyID()
	t.env.Tenants.Apply(tenant.State{
		Tenants: c.Tenants, Confirmed: s.Confirmed,
		Removed:   func(number slots.Tenant) bool { return c.RemovedFor(myID, number) },
		Libraries: func(number slots.Tenant) string { return catalog.Libraries(s.State, number) },
	})
	for _, err := range c.Invalid[:min(len(c.Invalid), maxListed)] {
		problems = append(problems, err.Error())
	}
	return problems
}

// ChangeTenant changes the settings of the tenant with an ID. It waits like Update, may call edit several times, and
// returns edit's error unchanged. Unchanged settings make no new version.
func (s *Service) ChangeTenant(id string, edit func(*tenant.Settings) error) error {
	return s.Update(func(state *sharedstate.State) ([]sharedstate.Change, error) {
		d, ok := s.tenants.read(state).Find(func(d *tenant.Definition) bool { return d.ID == id })
		if !ok {
			return nil, errtext.Wording("ERR The tenant has been removed")
		}
		before := d.Settings
		if err := edit(&d.Settings); err != nil || d.Settings == before {
			return nil, err
		}
		return []sharedstate.Change{catalog.Store(d)}, nil
	})
}
