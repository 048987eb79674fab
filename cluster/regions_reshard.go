package cluster

import (
	"slices"
	"time"

	"clusternode/internal/region"
	"clusternode/slots"
)

// A slot migration waits for the standbys twice: before the target claims the slots, and before the source deletes
// their keys. Package region says which standbys count.

// deletionCheck is a primary's question whether the standbys have saved the new owners of its lost slots.
type deletionCheck struct {
	seq      uint64 // loss.seq
	token    uint64
	saved    []string
	again    time.Duration // when the question is repeated
	answered bool          // there is an answer that mayDelete has not seen
	waitsFor string
}

func (d *deletionCheck) confirm(id string, token uint64) {
	if token == d.token && !slices.Contains(d.saved, id) {
		d.saved, d.answered = append(d.saved, id), true
	}
}

// haveImport reports whether a standby in each region that counts has this primary's data up to the end of an import
// from another node. It asks those that may lack it.
func (rg *regions) haveImport(from string, end region.Mark) bool {
	if !rg.doc.regions.On() || rg.outrunStandbys {
		return true
	}
	missing := rg.regionState().GuardedRegions(from, rg.self.id)
	for _, n := range rg.order {
		if n.rec.Primary != rg.self.id || !slices.Contains(missing, n.rec.region.Name) {
			continue
		}
		sameStream := n.history == end.History || n.history == rg.data.History
		if sameStream && n.rec.region.Synced && n.pulse.offset.Load() >= end.Offset && rg.host.copies().answers(n) {
			missing = slices.DeleteFunc(missing, func(name string) bool { return name == n.rec.region.Name })
		} else if n.since == 0 {
			n.nextPing = rg.now
		}
	}
	return len(missing) == 0
}

// mayDelete reports whether the standbys have saved the new owners of lost slots. seq identifies the set.
func (rg *regions) mayDelete(lost *slots.Set, seq uint64) bool {
	d := &rg.deletion
	guarded := rg.doc.regions.On() && !rg.outrunStandbys
	if guarded && (d.seq != seq || d.token == 0) {
		*d = deletionCheck{seq: seq, token: rg.rand.Uint64() | 1, waitsFor: d.waitsFor}
	}
	if guarded && !d.answered && rg.now < d.again {
		return false
	}
	var ask []string
	var waitsFor string
	if guarded {
		owners := []string{rg.self.id}
		for _, n := range rg.order {
			if n != rg.self && n.owned > 0 && overlap(lost, &n.slots) {
				owners = append(owners, n.id)
			}
		}
		ask, waitsFor = rg.regionState().Unconfirmed(owners, func(id string) bool { return slices.Contains(d.saved, id) })
	}
	if waitsFor != d.waitsFor {
		d.waitsFor, rg.dirty.view = waitsFor, true
	}
	d.answered = false
	if len(ask) == 0 {
		*d = deletionCheck{}
		return true
	}
	if rg.now >= d.again {
		d.again = rg.now + repeatVoters
		question := (&regionMessage{step: regionAskOwners, token: d.token, knowledge: rg.recordKnowledge()}).append(nil)
		for _, id := range ask {
			if rg.nodes[id].link {
				rg.send(id, kindRegion, question)
			}
		}
	}
	return false
}
