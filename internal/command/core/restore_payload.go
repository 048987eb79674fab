package core

import (
	"errors"
	"io"

	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
)

// Received is the value of a RESTORE whose payload is so long that it was read as it came,
// before the command was complete. In the command there is an empty one in its place. Its trees
// are where the key will be, so that RESTORE has nothing to do but to store their roots.
type Received struct {
	// Copy is the payload for replicas, as the server keeps it; nil: nobody wanted it then.
	Copy    any
	size    int
	version int // of the payload
	guest   keyspace.Guest
	value   rdb.Value
	err     error
}

// Receive reads the payload of size bytes for a key that is to be restored. The executor has
// entered; in may leave the keyspace while it waits. An error says that in has ended.
func (e *Env) Receive(ks *keyspace.Keyspace, db int, key []byte, in io.Reader, size int64) (*Received, error) {
	r := &Received{size: int(size), guest: ks.Invite(db, e.Pinning.Of(db, key))}
	r.value, r.version, r.err = rdb.ReadPayloadAndVersion(in, size, r.guest.Space(), RDBLimits(e), e.Debug.AnySum.Load())
	if errors.Is(r.err, rdb.ErrPayloadEnds) {
		r.guest.Go()
		return nil, r.err
	}
	return r, nil
}

// TakeReceived is the value for a key of the partition. If the database that it was made in is another
// one now, it is copied.
func TakeReceived(r *Received, p *keyspace.Part) (rdb.Value, error) {
	if r.err != nil || r.guest.Space() == p.Space() {
		v := r.value
		r.value = rdb.Value{}
		return v, r.err
	}
	v := r.value
	var err error
	v.Bytes, err = object.Copy(p.Space(), r.guest.Space(), v.Type, v.Enc, v.Bytes)
	return v, err
}

// PropagateReceived puts the payload of the value into the command that replicas get.
func PropagateReceived(r *Received, c *Ctx, k *Key, v rdb.Value) {
	if r.Copy != nil {
		c.rewriteLong(r.size, r.Copy)
		return
	}
	c.RewriteArg(rdb.AppendPayload(nil, k.Part.Space(), v, DumpOptions(c)))
}

// ReceivedVersion returns the RDB version in the footer of the payload.
func ReceivedVersion(r *Received) int { return r.version }

// Drop frees what no key has got. The executor has entered.
func (r *Received) Drop() {
	r.guest.Discard(r.value.Type, r.value.Enc, r.value.Bytes)
	r.guest.Go()
}
