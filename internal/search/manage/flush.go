package manage

import (
	"context"
	"slices"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/search/catalog"
	"clusternode/internal/sharedstate"
	"clusternode/slots"
)

// With search-flush-drops-indexes, a flush in a cluster has a second step, which drops the indexes of each
// database that has been flushed on all shards. It follows the flush, so the archive's last restore point
// before the flush has the indexes. Every shard takes it before it replies.

const hasKeysService = "search.haskeys/1"

// FlushMayDrop reports whether DropAfterFlush must follow the bound command.
func (m *Manager) FlushMayDrop(x *core.Ctx) bool {
	isFlush := x.Spec.FullName() == "flushall" || x.Spec.FullName() == "flushdb"
	isClient := !x.C.Has(core.ClientPrimary | core.ClientImports)
	return m.shared != nil && isFlush && isClient && m.o.Settings.Load().FlushDropsIndexes && m.Indexes() != nil
}

// flushedDatabases returns the databases with definitions that the bound flush has emptied on this shard.
func (m *Manager) flushedDatabases(x *core.Ctx) []int {
	var tenant slots.Tenant
	if x.FlushesTenant() {
		tenant = slots.TenantOf(x.C.DB)
	}
	return slices.DeleteFunc(m.Indexes().Databases(), func(db int) bool {
		if x.Spec.FullName() == "flushdb" {
			return db != x.C.DB
		}
		return slots.TenantOf(db) != tenant
	})
}

// DropAfterFlush waits like a handler that Blocks. Its error is a complete reply.
func (m *Manager) DropAfterFlush(x *core.Ctx) error {
	var whole []int
	var err error
	for _, db := range m.flushedDatabases(x) {
		othersHaveKeys := false
		if !x.C.Has(core.ClientProxied) { // the proxy sends a flush to all shards
			othersHaveKeys, err = m.othersHaveKeys(x, db)
		}
		if err != nil {
			break
		}
		if !othersHaveKeys {
			whole = append(whole, db)
		}
	}
	if err == nil && len(whole) > 0 {
		err = m.shared.UpdateIndexes(whole[0], func(state *sharedstate.State) []sharedstate.Change {
			all := catalog.Read(state, m.Indexes())
			return catalog.Diff(all, all.Without(func(db int) bool { return slices.Contains(whole, db) }))
		})
	}
	if err != nil {
		return errtext.Phrase("ERR The keys were deleted, but the search indexes may still exist. Use FT.DROPINDEX for them. The cause: %v", err)
	}
	return nil
}

// othersHaveKeys asks the other shards. A cluster client flushes each one separately, and the last finds no keys.
func (m *Manager) othersHaveKeys(x *core.Ctx, db int) (found bool, err error) {
	defer func(selected int) { x.C.DB = selected }(x.C.DB)
	x.C.DB = db
	err = m.o.Fanout.Run(context.Background(), x, fanout.Options{}, func(round *fanout.Round) error {
		answers, err := round.All(hasKeysService, []byte(m.o.Env.Cluster.View().MyID()))
		found = slices.ContainsFunc(answers, func(answer []byte) bool { return len(answer) > 0 })
		return err
	})
	return found, err
}

// answerHasKeys ignores the keys of the node that asks, because they were written after its flush.
func (m *Manager) answerHasKeys(_ context.Context, r *fanout.Request) ([]byte, error) {
	if string(r.Payload) != m.o.Env.Cluster.View().MyID() && m.o.Env.KS.HasKeysIn(r.DB, r.Slots) {
		return []byte{1}, nil
	}
	return nil, nil
}
