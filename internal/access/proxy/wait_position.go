package proxy

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/datasafety/lineage"
	"clusternode/slots"
)

// "@proxy position" follows the writes of each batch, and returns the replication ID and the offset of the last one.
// If the node that executed them cannot answer for them any more, "@proxy inherit" asks the present owner of their
// slots whether its lineage contains those positions. It does not matter why the owner has changed, or how often.
// wait_node.go has the node's side.

// written is the end of a client's unconfirmed writes under one replication ID.
type written struct {
	offset int64
	slot   slots.Slot // of one of them; its owner must have them all
}

// tracing is a backend's part in finding the positions of its writes.
type tracing struct {
	reports bool // the node knows "@proxy position" and "@proxy inherit"; releases up to 0.5.0 do not
	writing bool // the requests that are being sent may write
	asked   bool // the reply to "@proxy position" has not been read yet

	reply    string // to that command; "" if there is none
	executed bool   // a write that the reply covers
	slot     slots.Slot
}

// askPosition adds "@proxy position" to requests that may write.
func (b *backend) askPosition() {
	t := &b.tracing
	if t.writing && t.reports {
		b.unsent, t.asked = append(b.unsent, controlPosition...), true
	}
	t.writing = false
}

// receivePosition reads the reply to askPosition, which follows those to the requests.
func (w *writeLog) receivePosition(b *backend) error {
	t := &b.tracing
	if !t.asked {
		return nil
	}
	t.asked = false
	var err error
	t.reply, _, err = w.host.receive(b, &w.unexpected)
	w.unexpected = nil
	if _, broken := errors.AsType[*brokenError](err); broken && b.link.Err() != nil {
		return nil // all requests have their replies, so the client can go on
	}
	return err
}

// trace records the position of the writes that were noted for a backend. Call it before the backend is used again.
func (w *writeLog) trace(b *backend) error {
	t := &b.tracing
	err := w.receivePosition(b)
	if t.executed {
		w.addPosition(t.reply, t.slot)
	}
	t.reply, t.executed = "", false
	return err
}

// addPosition takes a reply of WriteMark.Report.
func (w *writeLog) addPosition(reply string, slot slots.Slot) {
	_, position, wrote := strings.Cut(reply, " ")
	if reply != "" && !wrote {
		return
	}
	id, offset, _ := strings.Cut(position, " ")
	p := parsePosition(id, offset)
	if p.ID == 0 {
		w.untraced = true
		return
	}
	if w.positions == nil {
		w.positions = map[uint32]written{}
	}
	w.positions[p.ID] = written{max(p.Offset, w.positions[p.ID].offset), slot}
}

// parsePosition returns the zero value for invalid numbers.
func parsePosition(id, offset string) lineage.Position {
	hash, idErr := strconv.ParseUint(id, 10, 32)
	n, err := strconv.ParseInt(offset, 10, 64)
	if idErr != nil || err != nil {
		return lineage.Position{}
	}
	return lineage.Position{ID: uint32(hash), Offset: n}
}

// inheritance is what one owner must have.
type inheritance struct {
	slots     slots.Set
	positions [][]byte // pairs of a replication ID and an offset
}

// inheritances divides the unconfirmed writes among the present owners. It returns nil if it cannot tell who has which.
func (w *writeLog) inheritances() map[string]*inheritance {
	routes := w.router.routes
	byOwner, byShard := map[string]*inheritance{}, map[string]bool{}
	for slot := range w.slots.All() {
		owner, shard := routes.owner(slot), routes.view.ShardOf(slot)
		if byOwner[owner] == nil {
			if byShard[shard] { // a failover has taken only some of the shard's slots
				return nil
			}
			byOwner[owner], byShard[shard] = new(inheritance), true
		}
		byOwner[owner].slots.Add(slot)
	}
	for id, last := range w.positions {
		in := byOwner[routes.owner(last.slot)]
		if in == nil {
			return nil
		}
		in.positions = append(in.positions, strconv.AppendUint(nil, uint64(id), 10))
		in.positions = append(in.positions, strconv.AppendInt(nil, last.offset, 10))
	}
	return byOwner
}

// inherit makes the present owners answer for writes that are in doubt. They stay in doubt while an owner is
// unreachable or not serving, or the view lags behind a redirect.
func (w *writeLog) inherit() error {
	if !w.doubted || w.unanswerable() || len(w.redirected) > 0 {
		return nil
	}
	byOwner := w.inheritances()
	w.lost = byOwner == nil
	for _, owner := range slices.Sorted(maps.Keys(byOwner)) {
		if inherited, err := w.inheritOn(owner, byOwner[owner]); !inherited {
			return err
		}
	}
	w.doubted = false
	return nil
}

// inheritOn asks one owner. If that will never answer for the writes, they count as lost.
func (w *writeLog) inheritOn(owner string, in *inheritance) (inherited bool, err error) {
	b, err := w.host.connect(owner)
	if unusable, ok := errors.AsType[*unusableError](err); ok {
		w.lost = unusable.final
		return false, nil
	} else if err != nil {
		return false, err
	}
	if !b.tracing.reports {
		w.lost = true
		return false, nil
	}
	args := append([][]byte{[]byte("@proxy"), []byte("inherit"), in.slots.AppendBitmap(nil)}, in.positions...)
	frame, err := w.probe(b, encode(args...))
	if !strings.HasSuffix(frame, inheritDone) {
		w.lost = !strings.HasSuffix(frame, inheritLater)
		return false, err
	}
	b.wrote, b.unconfirmed = true, true
	return true, nil
}
