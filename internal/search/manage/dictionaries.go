package manage

import (
	"clusternode/internal/command/core"
	"clusternode/internal/search/catalog"
	"clusternode/internal/sharedstate"
	"clusternode/internal/sharedstate/sharing"
)

// handleDictionaryEdit runs FT.DICTADD and FT.DICTDEL. Unlike other edits, they reply with a count, and
// never fail because they were repeated.
func (m *Manager) handleDictionaryEdit(x *core.Ctx) {
	var p catalog.Plan
	e, err := editOf(x)
	switch {
	case err != nil:
	case e.Foreign:
		err = m.replay(x, e)
	case m.shared == nil:
		p, err = m.commitStandalone(x, e)
	case sharing.MayWait(x):
		p, err = m.editSharedDictionary(x, e)
	default:
		err = notInUnit(e)
	}
	if err != nil {
		reply(x, err)
		return
	}
	x.W.Int(int64(p.Words))
}

func (m *Manager) editSharedDictionary(x *core.Ctx, e catalog.Edit) (p catalog.Plan, err error) {
	var refusal error
	err = m.shared.UpdateIndexes(e.DB, func(state *sharedstate.State) []sharedstate.Change {
		if p, refusal = m.plan(x, e, catalog.Read(state, m.Indexes())); refusal != nil {
			return nil
		}
		return p.Changes
	})
	if err != nil {
		return p, err
	}
	return p, refusal
}

func (m *Manager) handleDictDump(x *core.Ctx) {
	replySet(x, m.Indexes().Dictionary(x.C.DB, string(x.Args[1])).Sorted())
}
