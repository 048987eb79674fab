package core

import (
	"math"

	"clusternode/internal/encoding/longdouble"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
	"clusternode/slots"
)

// A command that waits for keys (BLPOP, XREAD BLOCK, ...) first tries, like its
// sibling that does not wait. When there is nothing to take it asks for Block
// and returns without a reply. The executor registers the client with the keys
// and keeps its arguments; whoever changes one of the keys runs the handler
// again, in the order in which clients came, until it replies.

// Wait is what a handler waits for.
type Wait struct {
	Keys  []Key       // one of Ctx.Keys or several; empty: the handler does not wait
	Until int64       // unix milliseconds; 0: for ever
	Type  object.Type // a key of another type is no reason to try again
	// Gone: that the key is removed, or has another type, is a reason, too.
	Gone bool
	// Retry is when the handler runs again even if no key changes, in unix
	// milliseconds; 0: never.
	Retry int64
	// For is what the handler waits for if it is no key; the server's.
	For any
}

// Takes reports whether an entry has the type that the handler waits for.
func (w *Wait) Takes(e keyspace.Entry) bool { return object.Type(e.Type()) == w.Type }

// On reports whether the handler waits.
func (w *Wait) On() bool { return len(w.Keys) > 0 || w.For != nil }

// ReadyKey is a key that somebody waits for, and that may have what they want.
type ReadyKey struct {
	DB   int
	Slot slots.Slot
	Hash uint64
	Key  string
}

// CanWait reports whether the command may wait: within EXEC nothing does, nor
// does what the primary sent: the handler replies at once what it replies after the
// time is up.
func (c *Ctx) CanWait() bool { return c.C.Flags&(ClientInExec|ClientPrimary) == 0 }

// Block makes the client wait; the handler returns without a reply. It is for
// those who asked CanWait.
func (c *Ctx) Block(w Wait) { c.Wait = w }

// MarkReady lists a key whose blocked clients must retry their commands after the running one.
func MarkReady(c *Ctx, k *Key) {
	c.addReady(ReadyKey{DB: k.DB, Slot: k.Slot, Hash: k.Hash, Key: string(k.Bytes)})
}

// fewReady is the length of Ready from which a transaction or script lists each key only once.
const fewReady = 8

// addReady lists a key. Waiting clients are served after a transaction or script, which may
// change their key any number of times.
func (c *Ctx) addReady(k ReadyKey) {
	switch {
	case len(c.Ready) < fewReady:
		c.readySet = nil
	case c.C != nil && c.C.Flags&ClientInExec != 0:
		if c.readySet[k] {
			return
		}
		if c.readySet == nil {
			c.readySet = make(map[ReadyKey]bool)
		}
		c.readySet[k] = true
	}
	c.Ready = append(c.Ready, k)
}

// PopKeys describes the keys of BLPOP, BZPOPMIN and their like: all arguments before the timeout.
var PopKeys = []KeySpec{Range(1, -2, 1, KeyRW|KeyAccess|KeyDelete)}

// ParseTimeout reads a timeout in seconds. until is unix milliseconds, 0 for ever; ok
// is false after an error was replied.
func ParseTimeout(c *Ctx, arg []byte) (until int64, ok bool) {
	v, ok := longdouble.Parse(arg)
	if !ok {
		c.W.Error("ERR timeout is not a float or out of range")
		return 0, false
	}
	millis, fits := v.CeilThousandfold()
	switch {
	case !fits && v.Negative, millis < 0:
		c.W.Error("ERR timeout is negative")
	case !fits, millis > math.MaxInt64-c.Now:
		c.W.Error("ERR timeout is out of range")
	case millis == 0:
		return 0, true
	default:
		return c.Now + millis, true
	}
	return 0, false
}

// BlockOnKeys makes the client wait for one of keys to hold a value of that type; in
// EXEC it replies what the end of the time would.
func BlockOnKeys(c *Ctx, t object.Type, keys []Key, until int64) {
	if !c.CanWait() {
		c.W.NullArray()
		return
	}
	c.Block(Wait{Keys: keys, Until: until, Type: t})
}

// TimeoutMillis reads a timeout in milliseconds. until is when it ends, unix
// milliseconds, 0 for ever; problem is the error to reply, "" if there is none.
func TimeoutMillis(arg []byte, now int64) (until int64, problem string) {
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return 0, "ERR timeout is not an integer or out of range"
	case n < 0:
		return 0, "ERR timeout is negative"
	case n > math.MaxInt64-now:
		return 0, "ERR timeout is out of range"
	case n == 0:
		return 0, ""
	}
	return now + n, ""
}
