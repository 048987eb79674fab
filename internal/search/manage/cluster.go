package manage

import (
	"clusternode/internal/command/core"
	"clusternode/internal/search/catalog"
	"clusternode/internal/sharedstate"
	"clusternode/internal/sharedstate/sharing"
)

// JoinCluster makes the shared state the only source of definitions. Call it before the data is loaded.
func (m *Manager) JoinCluster(shared *sharing.Service, routes sharing.Routes) {
	m.shared = shared
	for _, spec := range m.o.Env.Table.Specs() {
		if catalog.IsEdit(spec.FullName()) {
			routes.AddIndexCommand(spec)
		}
	}
	shared.AddIndexes(m.applyShared)
	m.repeats.forget() // the saved state is not a recent change
}

func (m *Manager) applyShared(state *sharedstate.State) (problems []string) {
	previous := m.Indexes()
	next := catalog.Read(state, previous)
	if len(catalog.Diff(previous, next)) > 0 {
		m.repeats.note(previous, next)
	}
	m.install(next)
	return next.Invalid()
}

func (m *Manager) editCluster(x *core.Ctx, e catalog.Edit) error {
	refusal, err := m.tryCluster(x, e)
	if err != nil {
		return err
	}
	// A success is claimed too, so that the same command fails the second time on this node.
	repeated := m.repeats.claim(m.Indexes(), func(before *catalog.Set) []sharedstate.Change {
		p, _ := e.Plan(before) // without changes after an error
		for _, d := range p.Touched {
			if !m.o.Host.AllowsPrefixes(x, d.Prefixes, core.KeyAccess, false) {
				return nil
			}
		}
		return p.Changes
	})
	if repeated && !x.C.Has(core.ClientProxied) { // a client of the proxy knows only one server
		return nil
	}
	return refusal
}

// tryCluster returns a refusal if the edit does not fit the latest definitions. This node has then applied them.
func (m *Manager) tryCluster(x *core.Ctx, e catalog.Edit) (refusal, err error) {
	if m.Indexes() == nil && m.shared.LacksVoters() { // clients drop an index before they create it
		if p, refusal := e.Plan(nil); len(p.Changes) == 0 {
			return refusal, nil
		}
	}
	if e.DeletesDocuments() {
		// An outdated alias or definition would select the wrong keys.
		if err := m.shared.UpdateIndexes(e.DB, func(*sharedstate.State) []sharedstate.Change { return nil }); err != nil {
			return nil, err
		}
		if e, err = m.emptyFirst(x, e); e.Name == "" {
			return err, nil
		} else if err != nil {
			return nil, err
		}
	}
	err = m.shared.UpdateIndexes(e.DB, func(state *sharedstate.State) []sharedstate.Change {
		var p catalog.Plan
		if p, refusal = m.plan(x, e, catalog.Read(state, m.Indexes())); refusal != nil {
			return nil
		}
		return p.Changes
	})
	return refusal, err
}

// reportIgnored logs the indexes of loaded data that the cluster does not have.
func (m *Manager) reportIgnored(loaded *catalog.Set) {
	for _, x := range loaded.All() {
		if m.Indexes().Get(x.DB, x.Name) == nil {
			m.o.Log.Warning("Ignored the search index %q of database %d in the loaded data: a cluster takes its indexes from the shared state. "+
				"If you need it and FT._LIST lacks it, use FT.CREATE with the arguments %.200q", x.Name, x.DB, x.Arguments())
		}
	}
}
