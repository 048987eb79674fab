package sharing

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/search/catalog"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/slots"
)

const errSearchNeedsVoters = errtext.Wording("ERR Search indexes in a cluster need fixed voters. Set cluster-secret on all nodes, " +
	"and run CLUSTER VOTERS SET 3. For a test cluster, use 'clusternode local --search'")

// indexes is the part for search indexes. It has no switch.
type indexes struct {
	follow func(*sharedstate.State) (problems []string)
	// updating is held during a change, so that many of them cannot delay the revocation of a user; capacity 1.
	updating chan struct{}
}

// AddIndexes gives follow the saved state, and later each new one, like Part.Apply. Call it after AddTenants.
func (s *Service) AddIndexes(follow func(*sharedstate.State) (problems []string)) {
	s.indexes = &indexes{follow: follow, updating: make(chan struct{}, 1)}
	s.indexes.apply(s.Shared())
}

func (p *indexes) apply(s cluster.Shared) (problems []string) {
	if s.Version == 0 { // the state is left over from a cluster that the node has left
		return p.follow(nil)
	}
	return p.follow(s.State)
}

// LacksVoters reports whether the cluster cannot share anything, because it has no fixed voters.
func (s *Service) LacksVoters() bool { return s.bus.View().Voters().State == "off" }

// UpdateIndexes is Update for the search indexes of a database.
func (s *Service) UpdateIndexes(db int, edit func(*sharedstate.State) []sharedstate.Change) error {
	select {
	case s.indexes.updating <- struct{}{}:
		defer func() { <-s.indexes.updating }()
	case <-time.After(patience):
		return &timeoutError{waitsFor: "earlier changes of search indexes"}
	}
	if s.LacksVoters() {
		return errSearchNeedsVoters
	}
	return s.Update(func(state *sharedstate.State) ([]sharedstate.Change, error) {
		if number := slots.TenantOf(db); number != 0 {
			if _, ok := s.tenants.read(state).Find(func(d *tenant.Definition) bool { return d.Number == number }); !ok {
				return nil, errtext.Wording("ERR The tenant has been removed")
			}
		}
		changes := edit(state)
		if !state.UsesExtendedSearch() && slices.ContainsFunc(changes, sharedstate.Change.UsesExtendedSearch) {
			return changes, s.checkExtendedSearchSupport()
		}
		if len(changes) > 0 && !state.UsesSearch() {
			return changes, s.checkSearchSupport()
		}
		return changes, nil
	})
}

// checkSearchSupport refuses the first index while a member could not build it.
func (s *Service) checkSearchSupport() error {
	lacking, err := s.membersWithout(cluster.CapSearch)
	if lacking != "" {
		return errtext.Phrase("ERR The first search index needs a release with search on every node. Upgrade, start or remove: %s", lacking)
	}
	return err
}

// checkExtendedSearchSupport refuses the first entry in the extended format while a member could not use it.
func (s *Service) checkExtendedSearchSupport() error {
	lacking, err := s.membersWithout(cluster.CapExtendedSearch)
	if lacking != "" {
		return errtext.Phrase("ERR This command uses a search feature that needs version 0.5.0 on every node. Upgrade, start or remove: %s", lacking)
	}
	return err
}

// membersWithout lists the members that are not known to have a capability, or returns "".
func (s *Service) membersWithout(want cluster.Capabilities) (string, error) {
	members := s.bus.View().MemberIDs()
	err := s.ask(time.Now().Add(laggards), func(m *cluster.Machine, _, _ time.Duration) error {
		if m.AllSupport(want) {
			return nil
		}
		lacking := slices.DeleteFunc(slices.Clone(members), func(id string) bool { return m.Supports(id, want) })
		return &cluster.SharedPending{WaitsFor: listOf(lacking, maxListed, ", ")} // a new member's record may be on its way
	})
	if late, ok := errors.AsType[*timeoutError](err); ok {
		return cmp.Or(late.waitsFor, "a node that is joining"), nil
	}
	return "", err
}

// dropIndexesOf returns the changes that remove the search indexes of a tenant.
func dropIndexesOf(state *sharedstate.State, number slots.Tenant) []sharedstate.Change {
	all := catalog.Read(state, nil)
	return catalog.Diff(all, all.Without(func(db int) bool { return slots.TenantOf(db) == number }))
}

// AddIndexCommand lets the handler of a command wait for UpdateIndexes. The command then changes nothing
// on its own node, so replicas accept it too.
func (r Routes) AddIndexCommand(spec *core.Spec) {
	shared := *spec
	shared.Lock, shared.Blocks = core.LockKeys, true
	shared.Flags &^= core.Write
	r[spec] = route{shared: &shared}
}
