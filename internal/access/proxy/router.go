package proxy

import (
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// router knows a client's backends, and which node serves each of its commands. It does no I/O.
type router struct {
	env  *core.Env
	db   int           // the selected database; the real number, also for a tenant
	keys []core.KeyPos // scratch space of slotOf

	local   *backend
	remotes []*backend

	routes     *routes
	byNode     []*backend // by the node's index in routes
	moved      redirect
	retryUntil time.Time // when refused requests are no longer repeated; zero until one is
}

// redirect is the latest MOVED, which holds until the view changes.
type redirect struct {
	slot slots.Slot
	node string // "": there is none
}

// locate returns the ID of the node for a request, or "" if its slot has no owner.
func (t *router) locate(r *request) string {
	switch {
	case r.target == toLocal:
		return t.routes.view.MyID()
	case t.moved.node != "" && t.moved.slot == r.slot:
		return t.moved.node
	}
	return t.routes.owner(r.slot)
}

// backends returns a new list of all backends, the local one first.
func (t *router) backends() []*backend { return append([]*backend{t.local}, t.remotes...) }

func (t *router) find(node string) *backend {
	if node == t.routes.view.MyID() {
		return t.local
	}
	if at := slices.IndexFunc(t.remotes, func(b *backend) bool { return b.node == node }); at >= 0 {
		return t.remotes[at]
	}
	return nil
}

func (t *router) nodeOf(b *backend) string {
	if b.local {
		return t.routes.view.MyID()
	}
	return b.node
}

// tenant returns the client's tenant, or 0.
func (t *router) tenant() slots.Tenant { return slots.TenantOf(t.db) }

// inPinnedTenant reports whether all keys, publishers and subscribers that concern the client are on one node.
func (t *router) inPinnedTenant() bool { return t.tenant().Pinned() }

func (t *router) pinned(db int) bool { return t.env.Pinning.Pins(db) }

// defaultSlot routes a command that needs a primary but names no key.
func (t *router) defaultSlot() slots.Slot {
	if t.pinned(t.db) {
		return slots.OfDatabase(t.db)
	}
	return t.routes.survey().nearSlot
}

// slotOf returns the slot of a command's keys in a database. found is false if it names none.
func (t *router) slotOf(c call, db int) (slot slots.Slot, found, crosses bool) {
	if t.pinned(db) {
		return slots.OfDatabase(db), true, false
	}
	if key, ok := c.spec.OneKey(c.args); ok {
		return slots.Of(key), true, false
	}
	var ok bool
	if t.keys, ok = c.spec.KeyPositions(c.args, t.keys[:0]); !ok || len(t.keys) == 0 {
		return 0, false, false
	}
	slot = slots.Of(c.args[t.keys[0].Arg])
	for _, key := range t.keys[1:] {
		if slots.Of(c.args[key.Arg]) != slot {
			return slot, true, true
		}
	}
	return slot, true, false
}

func (t *router) requestFor(c call) (r request, crosses bool) {
	slot, found, crosses := t.slotOf(c, t.db)
	if !found {
		slot = t.defaultSlot()
	}
	return request{raw: c.raw, slot: slot, writes: !c.spec.Is(core.ReadOnly)}, crosses
}

// dbAfter returns the database that is selected after a call in database db.
func (t *router) dbAfter(c call, db int) int {
	client := core.Client{DB: db, Flags: core.ClientProxied}
	if t.tenant() != 0 {
		client.Flags |= core.ClientTenant
	}
	return t.env.DBAfter(&client, c.spec, c.args, db)
}
