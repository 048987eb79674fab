package proxy

import (
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// kind says how the proxy handles a command.
type kind uint8

const (
	keyed      kind = iota // goes to the owner of its keys
	nodeLocal              // has no keys: the owner of a pinned database executes it, or else this node
	onPrimary              // has no keys, and needs a primary
	splittable             // split by slot if it must be
	blocking
	scan
	everyShard    // goes to all primaries, unless the database is pinned
	everyShardAll // goes to all primaries in any database
	setsState     // is replayed on the other backends
	subscription
	tracking
	caching
	replyMode
	waits
	multi
	exec
	discard
	watch
	unwatch
	reset
	quit
	ownNode        // describes the client, so this node executes it in any database
	everyNode      // goes to all members
	coordinated    // this node asks the shards itself, so the client outlives their failovers
	monitors       // a tenant's MONITOR
	onPrimaryAlone // like onPrimary, but all shards see its effect, so no other command may be in flight
)

// traitKinds has the kinds that the command table declares.
var traitKinds = map[trait.Set]kind{
	trait.OnPrimary: onPrimary, trait.Splits: splittable, trait.EveryShard: everyShard, trait.EveryShardAlways: everyShardAll,
	trait.EveryNode: everyNode, trait.OwnNode: ownNode, trait.SetsState: setsState, trait.Subscription: subscription,
}

// ownKinds has the commands for which the proxy has a handler of its own.
var ownKinds = map[string]kind{
	"multi": multi, "exec": exec, "discard": discard, "watch": watch, "unwatch": unwatch,
	"client|tracking": tracking, "client|caching": caching, "client|reply": replyMode,
	"scan": scan, "wait": waits, "waitaof": waits, "reset": reset, "quit": quit,
}

func classify(t *core.Table) []kind {
	kinds := make([]kind, t.Len())
	for id, spec := range t.Specs() {
		k, ok := ownKinds[spec.FullName()]
		for declared, declaredKind := range traitKinds {
			if spec.Traits.Has(declared) {
				k, ok = declaredKind, true
			}
		}
		switch hasKeys := len(spec.Keys) > 0 || spec.FindKeys != nil; {
		case ok:
		case hasKeys && spec.Is(core.Blocking):
			k = blocking
		case hasKeys:
			k = keyed
		case spec.QueriesDB || strings.HasPrefix(spec.FullName(), "ft."):
			k = coordinated
		case spec.Is(core.Write | core.ReadOnly):
			k = onPrimary
		default:
			k = nodeLocal
		}
		kinds[id] = k
	}
	return kinds
}
