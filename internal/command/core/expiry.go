package core

import (
	"clusternode/keyspace"
	"clusternode/resp"
)

// ExpireCondition holds the options of EXPIRE that make it depend on the current TTL.
type ExpireCondition struct{ NX, XX, GT, LT bool }

// ParseExpireCondition parses the options after the time. If they are invalid, text is the error to reply.
func ParseExpireCondition(args [][]byte) (o ExpireCondition, text string) {
	for _, a := range args {
		switch {
		case EqualFold(a, "nx"):
			o.NX = true
		case EqualFold(a, "xx"):
			o.XX = true
		case EqualFold(a, "gt"):
			o.GT = true
		case EqualFold(a, "lt"):
			o.LT = true
		default:
			return o, "ERR Unsupported option " + resp.Quoted(a)
		}
	}
	switch {
	case o.NX && (o.XX || o.GT || o.LT):
		return o, "ERR NX and XX, GT or LT options at the same time are not compatible"
	case o.GT && o.LT:
		return o, "ERR GT and LT options at the same time are not compatible"
	}
	return o, ""
}

// ExpireTime returns the time at which an entry expires, and whether it has a TTL.
func ExpireTime(e keyspace.Entry) (at int64, has bool) {
	if !e.HasExpire() {
		return 0, false
	}
	return e.ExpireAt(), true
}

// Allows reports whether an entry may be given the time at. Without an expiry
// a key lives for ever: later than any time.
func (o ExpireCondition) Allows(e keyspace.Entry, at int64) bool {
	current, has := ExpireTime(e)
	switch {
	case o.NX && has, o.XX && !has:
		return false
	case o.GT && (!has || at <= current):
		return false
	case o.LT && has && at >= current:
		return false
	}
	return true
}

// TTLElapsed reports whether a new expiration time is in the past, so that the key must be deleted at once. A replica
// waits for the DEL of its primary instead. A time from a primary or an AOF never counts, because a later command may
// extend it.
func TTLElapsed(c *Ctx, at int64) bool {
	return at <= c.Now && !FromPrimary(c) && !c.Env.Node.Replica() && !c.Env.Settings.ImportMode.Load()
}

// BadExpire replies that the expire time is invalid, and returns false.
func BadExpire(c *Ctx) bool {
	c.W.Error(resp.InvalidExpire(c.Spec.FullName()))
	return false
}
