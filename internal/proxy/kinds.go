package proxy

import (
	"strings"

	"clusternode/command"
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
	ownNode     // describes the client, so this node executes it in any database
	everyNode   // goes to all members
	coordinated // this node asks the shards itself, so the client outlives their failovers
)

var namedKinds = map[kind][]string{
	onPrimary:     {"function|list", "function|dump", "function|stats", "script|show"},
	splittable:    {"mget", "mset", "del", "unlink", "exists", "touch"},
	scan:          {"scan"},
	everyShard:    {"dbsize", "keys", "randomkey", "flushdb", "script|load", "script|exists", "script|flush", "script|kill", "function|kill"},
	everyShardAll: {"flushall", "function|load", "function|delete", "function|flush", "function|restore"},
	setsState:     {"auth", "hello", "select", "client|setname", "client|setinfo", "client|no-evict", "client|no-touch"},
	subscription:  {"subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe"},
	tracking:      {"client|tracking"},
	caching:       {"client|caching"},
	replyMode:     {"client|reply"},
	waits:         {"wait", "waitaof"},
	multi:         {"multi"},
	exec:          {"exec"},
	discard:       {"discard"},
	watch:         {"watch"},
	unwatch:       {"unwatch"},
	reset:         {"reset"},
	quit:          {"quit"},
	ownNode:       {"client|id", "client|getredir", "client|trackinginfo"},
}

func classify(t *command.Table) []kind {
	named := map[string]kind{}
	for k, names := range namedKinds {
		for _, name := range names {
			named[name] = k
		}
	}
	kinds := make([]kind, t.Len())
	for id := range kinds {
		spec := t.ByID(id)
		k, ok := named[spec.FullName()]
		switch hasKeys := len(spec.Keys) > 0 || spec.FindKeys != nil; {
		case ok:
		case command.ProxyAsksAllNodes(spec):
			k = everyNode
		case hasKeys && spec.Is(command.Blocking):
			k = blocking
		case hasKeys:
			k = keyed
		case spec.QueriesDB || strings.HasPrefix(spec.FullName(), "ft."):
			k = coordinated
		case spec.Is(command.Write | command.ReadOnly):
			k = onPrimary
		default:
			k = nodeLocal
		}
		kinds[id] = k
	}
	return kinds
}

// inSubscriberMode reports whether a RESP2 subscriber may send a command.
func inSubscriberMode(spec *command.Spec, k kind) bool {
	return k == subscription || k == reset || k == quit || spec.FullName() == "ping"
}
