package pubsub

import (
	"sync"

	"clusternode/slots"
)

// Namespaces holds the registries of a node. Each tenant has its own, so no name or pattern can reach another tenant's
// subscribers, or slow its publishers. Its methods may be called from any goroutine.
type Namespaces[C any, O comparable] struct {
	*Registry[C, O] // of the clients that are no tenant

	empty   *Registry[C, O]
	tenants sync.Map // slots.Tenant to *Registry, from the tenant's first subscription on
}

// NewNamespaces returns namespaces without subscriptions.
func NewNamespaces[C any, O comparable]() *Namespaces[C, O] {
	return &Namespaces[C, O]{Registry: New[C, O](), empty: newRegistry[C, O](1)}
}

// Of returns the registry of a tenant, or of tenant 0, for lookups. Use Open to subscribe.
func (n *Namespaces[C, O]) Of(t slots.Tenant) *Registry[C, O] {
	if t == 0 {
		return n.Registry
	}
	return n.find(t)
}

func (n *Namespaces[C, O]) find(t slots.Tenant) *Registry[C, O] {
	if r, ok := n.tenants.Load(t); ok {
		return r.(*Registry[C, O])
	}
	return n.empty
}

// Open is like Of, but creates the registry if necessary.
func (n *Namespaces[C, O]) Open(t slots.Tenant) *Registry[C, O] {
	if r := n.Of(t); r != n.empty {
		return r
	}
	created := newRegistry[C, O](tenantTableShards)
	created.tenant = t
	r, _ := n.tenants.LoadOrStore(t, created)
	return r.(*Registry[C, O])
}

// All iterates over the registries, beginning with that of tenant 0.
func (n *Namespaces[C, O]) All(yield func(slots.Tenant, *Registry[C, O]) bool) {
	if yield(0, n.Registry) {
		n.tenants.Range(func(t, r any) bool { return yield(t.(slots.Tenant), r.(*Registry[C, O])) })
	}
}

// Prune frees the registries of removed tenants. Their remaining members get no more messages.
func (n *Namespaces[C, O]) Prune(removed func(slots.Tenant) bool) {
	for t := range n.All {
		if t != 0 && removed(t) {
			n.tenants.Delete(t)
		}
	}
}

// AllTopics is the sum of Topics over all registries.
func (n *Namespaces[C, O]) AllTopics(k Kind) (sum int) {
	for _, r := range n.All {
		sum += r.Topics(k)
	}
	return sum
}

// NeedsBus reports whether a subscription of a kind can get messages from other nodes. A pinned tenant's publishers and
// subscribers are all on the owner of its slot.
func (n *Namespaces[C, O]) NeedsBus(k Kind) bool {
	for t, r := range n.All {
		if !t.Pinned() && r.Topics(k) > 0 {
			return true
		}
	}
	return false
}

// Stranded lists the subscriptions of the pinned tenants whose slot this node gains with the next table. They remain
// from an earlier ownership, and have missed what was published on another node since.
func (n *Namespaces[C, O]) Stranded(current, next *slots.Table) (out []Leaving[C, O]) {
	owns := func(table *slots.Table, s slots.Slot) bool { return table != nil && table.Owner(s) == table.Myself() }
	for t, r := range n.All {
		if t.Pinned() && !owns(current, t.Slot()) && owns(next, t.Slot()) {
			for k := range kinds {
				out = append(out, r.Select(k, func(string) bool { return true })...)
			}
		}
	}
	return out
}

// Tenant returns the tenant of the member's registry, or 0.
func (m *Member[C, O]) Tenant() slots.Tenant { return m.r.tenant }
