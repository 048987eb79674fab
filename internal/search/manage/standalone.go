package manage

import (
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/search/catalog"
	"clusternode/internal/sharedstate/sharing"
	"clusternode/slots"
)

func (m *Manager) editStandalone(x *core.Ctx, e catalog.Edit) (err error) {
	if e.DeletesDocuments() {
		if e, err = m.emptyFirst(x, e); err != nil || e.Name == "" {
			return err
		}
	}
	_, err = m.commitStandalone(x, e)
	return err
}

// commitStandalone changes the definitions while no other command runs, so that snapshots and the
// replication stream have the changes in the same order.
func (m *Manager) commitStandalone(x *core.Ctx, e catalog.Edit) (p catalog.Plan, err error) {
	commit := func() (err error) {
		p, err = m.plan(x, e, m.Indexes())
		if err != nil || len(p.Changes) == 0 {
			return err
		}
		next, err := m.Indexes().With(p.Changes...)
		if err != nil {
			return err
		}
		if p.Unsupported != nil {
			m.o.Log.Warning("Ignored an option of the search index %q: %s", p.Defined.Name, strings.TrimPrefix(p.Unsupported.Error(), "ERR "))
		}
		m.install(next)
		x.Stats.Dirty++
		x.PropagateNothing()
		x.Propagate(e.DB, []byte(catalog.Carrier), []byte(catalog.Message(p.Changes)))
		return nil
	}
	if sharing.MayWait(x) {
		err = m.o.Host.Exclusive(x, commit)
	} else {
		err = commit()
	}
	return p, err
}

// FollowStream makes a standalone server apply the changes that its primary and its AOF carry.
// The table must not be in use yet.
func (m *Manager) FollowStream(table *core.Table) {
	spec := table.Original(catalog.Carrier)
	ping := spec.Handler
	spec.Handler = func(x *core.Ctx) {
		if len(x.Args) == 2 && x.C.Has(core.ClientPrimary) && catalog.IsMessage(x.Args[1]) {
			m.applyMessage(m.Indexes(), string(x.Args[1]))
			x.Stats.Dirty++
		}
		ping(x)
	}
}

// Flushed drops the indexes of the databases that the running FLUSHDB or FLUSHALL has emptied. In a
// cluster, a flush empties only one shard; see DropAfterFlush.
func (m *Manager) Flushed(x *core.Ctx) {
	all := x.Spec.FullName() == "flushall"
	isFlush := all || x.Spec.FullName() == "flushdb" // DEBUG RELOAD reports a flush too
	if !isFlush || m.shared != nil || m.Indexes() == nil {
		return
	}
	m.install(m.Indexes().Without(func(db int) bool { return all || db == x.C.DB }))
	x.Stats.Dirty++
}

// Saved returns the definitions for a snapshot. The caller holds the gate.
func (m *Manager) Saved() string { return m.Indexes().Encode() }

// LiveBytes is Indexer.LiveBytes.
func (m *Manager) LiveBytes() int64 { return m.o.Indexer.LiveBytes() }

// Loaded takes the definitions of data that was loaded, in the form of Saved. They replace the current
// ones unless merge is set. The caller holds the gate.
func (m *Manager) Loaded(saved string, merge bool) {
	if merge {
		m.applyMessage(m.Indexes(), saved)
	} else {
		m.applyMessage(nil, saved)
		m.o.Indexer.Restore()
	}
}

// NoteSkipped counts definitions of another server that were not applied. The caller logs them.
func (m *Manager) NoteSkipped(count int) { m.skipped.Add(int64(count)) }

// Skipped returns that count since the node started, or since ResetSkipped.
func (m *Manager) Skipped() int64 { return m.skipped.Load() }

// ResetSkipped is for CONFIG RESETSTAT, with which an operator acknowledges the loss.
func (m *Manager) ResetSkipped() { m.skipped.Store(0) }

// applyMessage never fails, because the keys are usable without their indexes.
func (m *Manager) applyMessage(base *catalog.Set, message string) {
	next, err := base.Apply(message)
	if err != nil {
		m.o.Log.Warning("Some search indexes must be created again: %v", err)
		next = base
	}
	if m.shared != nil {
		m.reportIgnored(next)
		return
	}
	for _, problem := range next.Invalid() {
		m.o.Log.Warning("This server cannot use %s", problem)
	}
	ks := m.o.Env.KS
	m.install(next.Without(func(db int) bool {
		exists := db < ks.Databases() || slots.TenantOf(db) != 0 && ks.AcceptsTenants()
		if !exists {
			m.NoteSkipped(1)
			m.o.Log.Warning("Skipped a search index, alias or synonym group of database %d, which this server does not have", db)
		}
		return !exists
	}))
}
