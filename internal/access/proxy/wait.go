package proxy

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"clusternode/cluster"
	servercmd "clusternode/internal/command/server"
	"clusternode/slots"
)

// WAIT and WAITAOF speak for all earlier writes of a connection, but only the node that executed a write can count its
// replicas. A write is unconfirmed until a wait for at least one replica has succeeded. If a write may be lost, no
// later wait of the connection may succeed.
//
// If its backend closes or its slot fails over, an unconfirmed write is in doubt until the present owner has shown that
// it has the write (wait_position.go).
//
// A slot migration takes the write along, so the next wait also asks the new owner. Only the former owner knows whether
// the keys have moved with the slot, because CLUSTER SETSLOT can take it without them. After a second move before that
// wait, the session has no backend that knows, so the write may be lost.

// waitHost is what a writeLog needs from its session.
type waitHost interface {
	requester
	transmit(b *backend) error
	replay(b *backend) error
	useRoutes()
	pause(attempts int) (waited bool, err error)
	flush() error
	disconnect() error
}

// writeLog records where a client has written, and answers WAIT and WAITAOF for those writes.
type writeLog struct {
	host   waitHost
	router *router
	output *output

	slots      *slots.Set            // of the unconfirmed writes; allocated at the first write
	migrated   *slots.Set            // those of slots whose new owner has not adopted the writes yet; nil: none
	redirected map[slots.Slot]string // the node of each unconfirmed write that did not go to the owner in the view
	positions  map[uint32]written    // of the unconfirmed writes, by the hash of their replication ID
	unexpected []byte                // the sink of receivePosition

	untraced bool // positions does not cover all unconfirmed writes
	doubted  bool // the nodes that executed them may not answer for them any more
	lost     bool // an unconfirmed write may be lost
	reported bool // a wait has failed for that reason
	wrote    bool // there was a write since the last wait
	orphaned bool // no backend can answer for the latest writes
}

// unanswerable reports whether a wait must fail, whatever the nodes would reply.
func (w *writeLog) unanswerable() bool { return w.mayBeLost() || w.orphaned }

func (w *writeLog) mayBeLost() bool { return w.lost || w.doubted && w.untraced }

// note records a request that a backend has executed.
func (w *writeLog) note(b *backend, r *request) {
	switch {
	case !r.writes:
	case r.target == toLocal: // the node has only coordinated it
		b.wrote = b.wrote || w.router.routes.view.IsPrimary(w.router.nodeOf(b))
	case w.router.routes.owner(r.slot) == w.router.nodeOf(b):
		w.add(b, r.slot).Add(r.slot)
	default:
		w.add(b, r.slot)
		v := w.router.routes.view
		migrating := v.IsPrimary(w.router.nodeOf(b)) && !v.Failed(w.router.routes.owner(r.slot))
		w.addRedirected(r.slot, w.router.nodeOf(b), migrating)
	}
}

// noteForAllSlots records a write that all primaries execute.
func (w *writeLog) noteForAllSlots(b *backend) {
	var own slots.Slot
	for owned := range w.router.routes.view.Table.Owned() {
		if w.router.routes.owner(owned.First) == w.router.nodeOf(b) {
			own = owned.First
			break
		}
	}
	w.add(b, own).Union(slots.Full())
}

// add records a write to one of a backend's slots, and returns the set to which the caller adds its slots.
func (w *writeLog) add(b *backend, slot slots.Slot) *slots.Set {
	b.wrote, b.unconfirmed = true, true
	b.tracing.executed, b.tracing.slot = true, slot
	w.wrote, w.orphaned = true, false
	if w.slots == nil {
		w.slots = new(slots.Set)
	}
	return w.slots
}

// addRedirected records a write after MOVED or ASK. Unless the slot is migrating, node has replaced the owner in a failover.
func (w *writeLog) addRedirected(slot slots.Slot, node string, migrating bool) {
	if w.redirected == nil {
		w.redirected = map[slots.Slot]string{}
	}
	earlier, has := w.redirected[slot]
	w.doubted = w.doubted || w.slots.Has(slot) && !migrating
	w.untraced = w.untraced || migrating // the owner in the view will never have its position
	w.lost = w.lost || has && earlier != node
	w.redirected[slot] = node
}

// forget is called when a backend can no longer answer for its writes.
func (w *writeLog) forget(b *backend) {
	w.doubted = w.doubted || b.unconfirmed
	w.orphaned = w.orphaned || b.wrote && !b.unconfirmed && !w.wrote
	b.wrote, b.unconfirmed = false, false
}

// restart is called after RESET or a change of the tenant, which close the remote backends. The next write starts anew.
func (w *writeLog) restart() {
	w.forget(w.router.local)
	*w = writeLog{host: w.host, router: w.router, output: w.output, orphaned: w.orphaned || w.doubted || w.lost}
}

// ownerChanges has, for each slot, the numbers of the last views in which its owner changed.
type ownerChanges struct {
	count     uint32
	succeeded [slots.Count]uint32 // the owner restarted, or another node of its shard replaced it
	bySlot    [slots.Count]uint32 // any other change
	lossy     [slots.Count]uint32 // like bySlot, but without the last change if that is a migration
}

// changesUntil returns the ownerChanges of the routes that replace r. It is r's own if no owner has changed.
func (r *routes) changesUntil(next *routes) *ownerChanges {
	changes := r.changes
	if r.view.Table == next.view.Table {
		return changes
	}
	for slot := range slots.Slot(slots.Count) {
		sameOwner := r.owner(slot) == next.owner(slot)
		if sameOwner && !restarted(r.view.OwnerBoot(slot), next.view.OwnerBoot(slot)) {
			continue
		}
		if changes == r.changes {
			changes = new(*r.changes)
			changes.count++
		}
		if shard := r.view.ShardOf(slot); sameOwner || shard != "" && shard == next.view.ShardOf(slot) {
			changes.succeeded[slot] = changes.count
			continue
		}
		changes.lossy[slot], changes.bySlot[slot] = changes.bySlot[slot], changes.count
		if !r.migrates(slot, next) {
			changes.lossy[slot] = changes.count
		}
	}
	return changes
}

func restarted(before, after cluster.Boot) bool {
	return before != after && before != cluster.Boot{} && after != cluster.Boot{}
}

// migrates reports whether a slot that leaves its shard has a new owner, although its owner in r is working.
func (r *routes) migrates(slot slots.Slot, next *routes) bool {
	source := r.owner(slot)
	working := !r.view.Failed(source) && !next.view.Failed(source)
	return working && next.owner(slot) != ""
}

// follow is called when the session changes its routes. It may have skipped some in between.
func (w *writeLog) follow(from, to *routes) {
	if w.slots == nil || w.lost || from.changes == to.changes {
		return
	}
	changed := func(slot slots.Slot) bool { return to.changes.bySlot[slot] > from.changes.count }
	succeeded := func(slot slots.Slot) bool { return to.changes.succeeded[slot] > from.changes.count }
	for slot := range w.slots.All() {
		w.doubted = w.doubted || succeeded(slot)
		switch {
		case to.changes.lossy[slot] > from.changes.count, changed(slot) && w.migrated != nil && w.migrated.Has(slot):
			w.lost = true
		case changed(slot):
			if w.migrated == nil {
				w.migrated = new(slots.Set)
			}
			w.migrated.Add(slot)
		}
	}
	for slot, node := range w.redirected {
		switch owner := to.owner(slot); {
		case owner == node:
			// That is usually the failover that caused the redirect, so it alone must not make the write count as lost.
			w.doubted = w.doubted || succeeded(slot) && !w.untraced
		case owner != "" && changed(slot):
			w.lost = true
		case owner != "" && succeeded(slot):
			w.doubted = true
		default:
			continue
		}
		delete(w.redirected, slot)
		w.slots.Add(slot)
	}
}

func (w *writeLog) confirm(backends []*backend) {
	for _, b := range backends {
		b.unconfirmed = false
	}
	if w.slots != nil {
		*w.slots = slots.Set{}
	}
	clear(w.positions)
	w.migrated, w.redirected, w.untraced = nil, nil, false
}

// wait executes WAIT or WAITAOF, unless no backend has executed a write. While writes are in doubt, it waits for their
// owners as other commands do, but not beyond its timeout.
func (w *writeLog) wait(c call, want servercmd.WaitFor) (answered bool, err error) {
	defer func() { w.router.retryUntil = time.Time{} }()
	began, raw := time.Now(), c.raw
	for attempts := 0; ; attempts++ {
		backends, err := w.writtenTo()
		if err == nil {
			err = w.host.flush()
		}
		switch {
		case err != nil:
			return false, err
		case w.unanswerable():
			return true, w.failWait(c, want)
		case w.doubted:
		case len(backends) == 0:
			return false, nil
		default:
			if attempts > 0 {
				raw = withTimeLeft(c, time.Since(began))
			}
			w.router.retryUntil = time.Time{}
			if answered, err := w.mergeWaits(c, raw, want, backends); answered || err != nil {
				return true, err
			}
		}
		timedOut := want.Until != 0 && time.Now().UnixMilli() >= want.Until
		if timedOut || want.Replicas <= 0 && want.Local == 0 {
			return true, w.failWait(c, want)
		}
		if waited, err := w.host.pause(attempts); err != nil {
			return false, err
		} else if !waited {
			return true, w.failWait(c, want)
		}
	}
}

// writtenTo returns the open backends that have executed writes, and are still primaries.
func (w *writeLog) writtenTo() (backends []*backend, err error) {
	w.host.useRoutes()
	if err := w.adoptMigrated(); err != nil {
		return nil, err
	}
	for _, b := range w.router.backends() {
		node := w.router.nodeOf(b)
		demoted := !w.router.routes.view.IsPrimary(node) && !w.redirectedTo(node)
		if demoted || !b.local && !b.usable() {
			w.forget(b)
		}
	}
	if err := w.inherit(); err != nil || w.doubted {
		return nil, err
	}
	for _, b := range w.router.backends() {
		switch {
		case !b.wrote:
		case b.unconfirmed && w.drained(w.router.nodeOf(b)): // the new owners have adopted its writes
			b.wrote, b.unconfirmed = false, false
		case w.drained(w.router.nodeOf(b)): // it may have no replicas left, and the wait would never end
			w.forget(b)
		default:
			if !b.local {
				if err := w.host.replay(b); err != nil {
					return nil, &brokenError{err.Error()}
				}
			}
			backends = append(backends, b)
		}
	}
	return backends, nil
}

// adoptMigrated makes the new owners of migrated slots answer for the unconfirmed writes in them.
func (w *writeLog) adoptMigrated() error {
	if w.migrated == nil || w.lost {
		return nil
	}
	moved := w.migrated
	w.migrated, w.untraced = nil, true // the keys have other positions in their new shard
	for _, b := range w.router.backends() {
		if !b.unconfirmed {
			continue
		}
		if sent, err := w.sentKeys(b, moved); err != nil || !sent {
			w.lost = true
			return err
		}
	}
	var owners []string
	for slot := range moved.All() {
		if owner := w.router.routes.owner(slot); !slices.Contains(owners, owner) {
			owners = append(owners, owner)
		}
	}
	for _, owner := range owners {
		adopted, err := w.adopt(owner)
		if err != nil || !adopted {
			w.lost = true
			return err
		}
	}
	return nil
}

// sentKeys asks a node whether all its keys in the moved slots have gone to the new owners. Release 0.4.0 cannot tell.
func (w *writeLog) sentKeys(b *backend, moved *slots.Set) (bool, error) {
	if !b.local && !b.usable() {
		return false, nil
	}
	var gone slots.Set
	for slot := range moved.All() {
		if w.router.routes.owner(slot) != w.router.nodeOf(b) {
			gone.Add(slot)
		}
	}
	frame, err := w.probe(b, encode([]byte("@proxy"), []byte("moved"), moved.AppendBitmap(nil), gone.AppendBitmap(nil)))
	return strings.HasSuffix(frame, " 1"), err
}

// probe returns the reply to a control command, or "" if the node refuses the command or does not know it.
func (w *writeLog) probe(b *backend, command []byte) (string, error) {
	b.unsent = append(b.unsent, command...)
	if err := w.host.transmit(b); err != nil {
		return "", err
	}
	frame, isFrame, err := w.host.receive(b, new([]byte))
	if err != nil || !isFrame || b.skipping {
		return "", cmp.Or(err, w.host.resume(b))
	}
	return frame, nil
}

// adopt makes a node count everything in its replication stream as written by the client. Release 0.4.0 cannot.
func (w *writeLog) adopt(node string) (adopted bool, err error) {
	b, err := w.host.connect(node)
	if _, unusable := errors.AsType[*unusableError](err); unusable {
		w.router.retryUntil = time.Time{}
		return false, nil
	} else if err != nil {
		return false, err
	}
	if frame, err := w.probe(b, controlAdopt); frame == "" {
		return false, err
	}
	b.wrote, b.unconfirmed = true, true
	return true, nil
}

// drained reports whether a primary has no slots left.
func (w *writeLog) drained(node string) bool {
	return !slices.Contains(w.router.routes.survey().primaries, node) && !w.redirectedTo(node)
}

// redirectedTo reports whether a node may be a primary that the view does not show yet.
func (w *writeLog) redirectedTo(node string) bool {
	for _, to := range w.redirected {
		if to == node {
			return true
		}
	}
	return false
}

// mergeWaits sends a wait to the backends. It does not reply if the writes have come into doubt meanwhile.
func (w *writeLog) mergeWaits(c call, raw []byte, want servercmd.WaitFor, backends []*backend) (replied bool, err error) {
	for _, b := range backends {
		if err := w.host.sendAlone(b, false, raw); err != nil {
			return false, err
		}
	}
	var local, replicas int64
	answered, problem := false, ""
	for _, b := range backends {
		var reply []byte
		_, refused, err := w.host.receive(b, &reply)
		if err == nil {
			err = w.host.resume(b)
		}
		switch text := errorText(reply); {
		case err != nil:
			return false, err
		case refused, strings.Contains(text, "cannot be used with replica instances"):
			w.forget(b)
		case text != "":
			problem = text
		case answered:
			l, r := waitCounts(reply)
			local, replicas = min(local, l), min(replicas, r)
		default:
			local, replicas = waitCounts(reply)
			answered = true
		}
	}
	w.host.useRoutes() // a slot may have changed owner during the wait
	switch {
	case w.unanswerable():
		return true, w.failWait(c, want)
	case w.doubted:
		return false, nil
	case problem != "":
		w.output.w.Error(problem)
		return true, nil
	case replicas >= max(want.Replicas, 1) && local >= want.Local:
		w.confirm(backends)
	}
	w.replyWait(c, local, replicas)
	return true, nil
}

func waitCounts(reply []byte) (local, replicas int64) {
	if reply[0] != '*' {
		replicas, _ = cutHeader(reply)
	} else if counts := elementsOf(reply); len(counts) == 2 {
		local, _ = cutHeader(counts[0])
		replicas, _ = cutHeader(counts[1])
	}
	return local, replicas
}

// failWait replies that nothing is confirmed. It disconnects a client that has been told so and still goes on writing
// and waiting, because a pool would otherwise keep a connection on which no wait can succeed.
func (w *writeLog) failWait(c call, want servercmd.WaitFor) error {
	failed := w.mayBeLost() && (want.Replicas > 0 || want.Local > 0)
	disconnect := failed && w.reported && w.wrote
	w.reported = w.reported || failed
	w.replyWait(c, 0, 0)
	if disconnect {
		return w.host.disconnect()
	}
	return nil
}

func (w *writeLog) replyWait(c call, local, replicas int64) {
	w.wrote = false
	if c.spec.Name == "waitaof" {
		w.output.w.Array(2)
		w.output.w.Int(local)
	}
	w.output.w.Int(replicas)
}
