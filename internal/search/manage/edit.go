package manage

import (
	"errors"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/redislog"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/source"
	"clusternode/internal/search/text"
	"clusternode/internal/sharedstate/sharing"
)

// handleEdit runs every command that changes definitions.
func (m *Manager) handleEdit(x *core.Ctx) {
	switch e, err := editOf(x); {
	case err != nil:
		reply(x, err)
	case e.Foreign:
		reply(x, m.replay(x, e))
	case m.shared == nil:
		reply(x, m.editStandalone(x, e))
	case sharing.MayWait(x):
		reply(x, m.editCluster(x, e))
	default:
		reply(x, notInUnit(e))
	}
}

func notInUnit(e catalog.Edit) error {
	return errtext.Wording("ERR In a cluster, " + strings.ToUpper(e.Name) + " cannot run in a transaction or a script")
}

func editOf(x *core.Ctx) (catalog.Edit, error) {
	e := catalog.Edit{DB: x.C.DB, Name: x.Spec.FullName(), Foreign: x.C.Has(core.ClientPrimary)}
	size, limit := 0, schema.MaxSize
	if catalog.IsDictionaryEdit(e.Name) {
		limit = catalog.MaxDictionaryBytes(e.DB)
	}
	for _, arg := range x.Args[1:] {
		if size += len(arg) + 1; size > limit+schema.MaxName+1 {
			return e, tooLarge(e, limit)
		}
		e.Args = append(e.Args, string(arg))
	}
	return e, nil
}

// tooLarge refuses an edit that has only the arguments within the limit. It names their number of fields if that is the cause.
func tooLarge(e catalog.Edit, limit int) error {
	if e.Name == "ft.create" && len(e.Args) > 0 {
		if _, err := schema.Parse(e.Args[0], e.Args[1:]); errors.Is(err, schema.ErrTooManyFields) {
			return err
		}
	}
	return errtext.Phrase("ERR The arguments of %s are limited to %d bytes", strings.ToUpper(e.Name), limit)
}

// plan is Edit.Plan with the checks of permissions, expressions and limits.
func (m *Manager) plan(x *core.Ctx, e catalog.Edit, set *catalog.Set) (catalog.Plan, error) {
	p, err := e.Plan(set)
	if err != nil {
		return p, err
	}
	use := core.KeyAccess
	if p.Emptied != nil {
		use |= core.KeyDelete
	}
	for _, d := range p.Touched {
		if err := m.permit(x, d, use); err != nil {
			return p, err
		}
	}
	if p.Defined != nil {
		if err := validate(p.Defined); err != nil {
			return p, err
		}
	}
	return p, set.CheckLimits(e.DB, p.Changes)
}

// validate makes the checks that package schema leaves out.
func validate(d *schema.Definition) error {
	if !text.KnownLanguage(d.Language) {
		return errtext.Phrase("ERR Invalid language: %.100q is not supported", d.Language)
	}
	if _, err := source.New(d); err != nil {
		return errtext.Wording("ERR " + strings.TrimPrefix(err.Error(), "ERR "))
	}
	return nil
}

// emptyFirst deletes the documents for a drop with DD, and returns the drop that remains to be done.
// The index goes last, so that the command can be repeated after any failure.
func (m *Manager) emptyFirst(x *core.Ctx, e catalog.Edit) (catalog.Edit, error) {
	p, err := m.plan(x, e, m.Indexes())
	if err != nil || p.Emptied == nil {
		return catalog.Edit{}, err
	}
	return catalog.Edit{DB: e.DB, Name: "ft._dropindexifx", Args: []string{p.Emptied.Name}}, m.deleteDocuments(x, p.Emptied)
}

// replay runs a command of a Redis or Valkey primary, or from its AOF. An error marks the replica as diverged,
// so it is returned only if the keys may differ.
func (m *Manager) replay(x *core.Ctx, e catalog.Edit) error {
	var err error = errtext.Wording("a cluster takes its indexes from the shared state")
	if m.shared == nil {
		_, err = m.commitStandalone(x, e)
	}
	if err != nil {
		m.NoteSkipped(1)
		m.o.Log.Warning("Skipped %s %.100q from the primary or the AOF: %s", strings.ToUpper(e.Name), e.Args[0], redislog.UserData(err.Error()))
	}
	if e.DeletesDocuments() {
		return errtext.Wording("ERR The documents were not deleted: it is not known which keys the index had in Redis")
	}
	return nil
}
