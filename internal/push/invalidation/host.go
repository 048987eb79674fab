package invalidation

import (
	"iter"

	"clusternode/slots"
	"clusternode/tracking"
)

// Order says what a posted invalidation must not overtake.
type Order uint8

const (
	// Direct puts the invalidation into the owner's mailbox at once.
	Direct Order = iota
	// BehindMessages also keeps it behind the pub/sub messages that wait for that owner.
	BehindMessages
)

// Poster sends pushes to the owner of their connections. The owner iterates over them on its own goroutine.
type Poster[C, O any] interface {
	// Post does not block, so the caller may hold slot locks.
	Post(owner O, pushes iter.Seq2[C, []byte], order Order)
}

// Host is the server. Any goroutine may call its methods, unless they say otherwise.
type Host[C, O any] interface {
	Poster[C, O]

	// Find returns the connection with a client ID, or the zero C if there is none.
	Find(id int64) C
	// Describe returns the facts about a connection that any goroutine may read.
	Describe(c C) Description[O]
	// Protocol returns the connection's RESP version, which is 0 once it is closed, and whether it has
	// subscriptions. Only the connection's owner may call it.
	Protocol(c C) (version int, subscribed bool)
	// RedirectsToProxy reports whether the target of a REDIRECT is a proxy client. If so, it also tells the proxy to
	// expect an invalidation. Only the connection's owner may call it.
	RedirectsToProxy(target C) bool

	// LoopOf returns the index of the connection's event loop, or -1 if goroutines serve it.
	LoopOf(c C) int
	// Loop returns the event loop with an index.
	Loop(index int) O

	// Replica reports whether the node is a replica.
	Replica() bool
	// Go runs f on a goroutine that the server's teardown waits for.
	Go(f func())
	// Stopping reports whether that teardown has begun.
	Stopping() bool
}

// Description is what [Host.Describe] returns.
type Description[O any] struct {
	State  *State
	Owner  O
	Tenant slots.Tenant
	Reader Reader // nil if the client may read all keys
}

// Reader is a user who may read only some keys. It is immutable and comparable.
type Reader interface {
	// MayReadIn reports whether the user may read a key in a database.
	MayReadIn(db int, key []byte) bool
	// MayReadAnywhere reports whether the user may read a key of that name in any database.
	MayReadAnywhere(key []byte) bool
}

// Worker is the caller, if it executes commands. Housekeeping passes nil instead.
type Worker[C, O any] interface {
	Poster[C, O]

	// Current returns the state and the RESP version of the client whose command is running, or nil.
	Current() (client *State, version int)
	// Names reports whether the running command has the key among its arguments.
	Names(key []byte) bool
	// PushAfterReply sends data to the current client, after its reply and its other pushes.
	PushAfterReply(data []byte)
	// CollectChange adds a key to the changes that the worker will pass to [Service.Broadcast].
	CollectChange(prefixes *tracking.Prefixes, db int, key []byte, by tracking.Client)
}
