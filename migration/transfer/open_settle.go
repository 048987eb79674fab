package transfer

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"maps"
	"math"
	"math/rand/v2"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/verify/digest"
	"clusternode/keyspace"
	"clusternode/slots"
)

// The source settles a slot by listing its keys to the target, which deletes its copies of them. It deletes only equal
// ones. No key changes while it may have a copy, so a different value means that the source has lost writes.

const (
	stepFence openStep = "fence"
	stepPurge openStep = "purge"

	// settlePatience is how long writes wait for unsettled slots.
	settlePatience = 2 * time.Second
	settleRetry    = 20 * time.Millisecond
	// purgeLimit allows for the digest of a huge value.
	purgeLimit = time.Minute

	// A call is limited to 60 KiB. A keyCopy needs 110 bytes besides its name, which grows by a third.
	purgeBytes, keyCopyBytes, maxCopyName = 32 << 10, 110, 4 << 10
)

// ErrUnsettled refuses a write while the target of a migration has not deleted the copies of an interrupted MIGRATE.
const ErrUnsettled = "TRYAGAIN A MIGRATE of this slot was interrupted, and its target has not responded since. " +
	"Start that node, or wait for its failover"

const errCannotSettle = cluster.Error("TRYAGAIN The node cannot delete copies of migrating keys now")

// keyCopy describes a key of the source.
type keyCopy struct {
	DB     int
	Name   []byte
	Hashed bool `json:",omitempty"` // Name is the SHA-256 of a name that is longer than maxCopyName
	Value  uint64
}

// settleAll runs until no slot is unsettled.
func (o *OpenSlots) settleAll() {
	began := time.Now()
	timer := time.AfterFunc(settlePatience, o.refuseUnsettled)
	defer timer.Stop()
	for warned := false; ; {
		unsettled := o.nextUnsettled()
		if unsettled == nil {
			return
		}
		var failure error
		for slot := range unsettled.All() {
			failure = cmp.Or(o.settle(slot), failure)
		}
		if failure != nil && !warned && time.Since(began) > settlePatience {
			warned = true
			o.Log.Warning("Migrating slots take no writes until their target has deleted the copies of an "+
				"interrupted MIGRATE: %v", failure)
		}
		if failure != nil && !netx.Sleep(o.Stopping, settleRetry) {
			return
		}
	}
}

// nextUnsettled returns nil if settleAll has to end.
func (o *OpenSlots) nextUnsettled() *slots.Set {
	o.mu.Lock()
	defer o.mu.Unlock()
	unsettled := o.view.Load().Unsettled
	if unsettled == nil {
		o.settling = false
		o.overdue.Store(false)
	}
	return unsettled
}

func (o *OpenSlots) refuseUnsettled() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.overdue.Store(o.settling)
	o.update()
}

// settle makes one attempt.
func (o *OpenSlots) settle(slot slots.Slot) error {
	release, ok := o.guard(slot, nil)
	if !ok {
		return errCannotSettle
	}
	defer release()
	v := o.view.Load()
	target := v.SyncMigrationTarget(slot)
	if !v.IsUnsettled(slot) {
		return nil
	}
	if !o.maySend(slot, v.Promotions) || !o.Host.Serves() { // a fence would only disturb the successor
		return errCannotSettle
	}
	fence := openRequest{Step: stepFence, Slot: slot}
	ticket, err := o.ask(target, fence, settlePatience)
	if err != nil {
		return err
	}
	err = o.listKeys(slot, func(keys []keyCopy) error {
		if !o.maySend(slot, v.Promotions) {
			return errCannotSettle
		}
		_, err := o.ask(target, openRequest{Step: stepPurge, Slot: slot, Ticket: ticket, Keys: keys}, purgeLimit)
		return err
	})
	if err != nil {
		return err
	}
	if _, err := o.ask(target, fence, settlePatience); err != nil { // the bus may have sent a purge twice
		return err
	}
	o.Keys.moves.sweep(0) // the target would refuse these connections
	return o.Node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.Settle(now, slot, v.Promotions)
		return nil
	})
}

// listKeys calls send with the keys of a frozen slot, in batches. The last batch may be empty.
func (o *OpenSlots) listKeys(slot slots.Slot, send func([]keyCopy) error) error {
	var dbs []int
	o.Host.WithSlot(slot, func(x *core.Ctx, _ bool) {
		for db := range x.KS.SlotParts(slot) {
			dbs = append(dbs, db)
		}
	})
	var batch []keyCopy
	size := 0
	for _, db := range dbs {
		for cursor, done := uint64(0), false; !done; {
			var found []keyCopy
			o.Host.WithSlot(slot, func(x *core.Ctx, _ bool) {
				p := x.KS.Part(db, slot)
				cursor, done = p.Scan(cursor, 100, func(e keyspace.Entry) {
					name, hashed := copyName(e.Key())
					found = append(found, keyCopy{db, bytes.Clone(name), hashed, valueDigest(p, e)})
				})
			})
			for _, k := range found {
				batch, size = append(batch, k), size+keyCopyBytes+len(k.Name)
				if size < purgeBytes {
					continue
				}
				if err := send(batch); err != nil {
					return err
				}
				batch, size = nil, 0
			}
		}
	}
	return send(batch)
}

func copyName(key []byte) (name []byte, hashed bool) {
	if len(key) <= maxCopyName {
		return key, false
	}
	sum := sha256.Sum256(key)
	return sum[:], true
}

// valueDigest leaves out hash fields with a TTL, because the two sides remove them at different times.
func valueDigest(p *keyspace.Part, e keyspace.Entry) uint64 {
	summary := digest.OfValue(p.Space(), core.ValueOf(e), math.MaxInt64)
	return summary.Sum()
}

func (o *OpenSlots) raiseFence(slot slots.Slot) (ticket uint64) {
	ticket = rand.Uint64()
	o.fence.Raise(slot, o.Host.LastConnection(), ticket)
	return ticket
}

// purge deletes the target's copies of some keys. It fails on a node that may have been replaced, whose successor could
// have other copies.
func (o *OpenSlots) purge(r openRequest) error {
	allowed := false
	o.Host.WithSlot(r.Slot, func(x *core.Ctx, writable bool) {
		leased := o.Node.Leased() > 0
		v := o.Node.View()
		owns := v.Table.Owner(r.Slot) == v.Table.Myself()
		allowed = writable && leased && !v.IsReplica() && !owns && o.fence.Accepts(r.Slot, r.Ticket)
		if !allowed {
			return
		}
		parts := maps.Collect(x.KS.SlotParts(r.Slot))
		for _, k := range r.Keys {
			if p := parts[k.DB]; p != nil {
				deleteCopy(x, p, k)
			}
		}
	})
	if !allowed || !o.Host.AwaitSlotCommit(r.Slot, time.Now().Add(settlePatience)) {
		return errCannotSettle
	}
	return nil
}

func deleteCopy(x *core.Ctx, p *keyspace.Part, c keyCopy) {
	name := c.Name
	if c.Hashed {
		name = nil
		p.Each(func(e keyspace.Entry) bool {
			if sum, hashed := copyName(e.Key()); hashed && bytes.Equal(sum, c.Name) {
				name = bytes.Clone(e.Key())
			}
			return name == nil
		})
		if name == nil {
			return
		}
	}
	k := core.Key{Bytes: name, Slot: p.Slot(), Hash: x.KS.Hash(name), DB: c.DB, Part: p}
	if e := core.LiveEntry(x, &k); e.Exists() && valueDigest(p, e) == c.Value {
		x.RemoveMigrated(&k)
	}
}
