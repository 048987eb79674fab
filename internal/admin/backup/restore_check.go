package backup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

// maxExamples is one more than SomeOf shows.
const maxExamples = 11

func aboutToEvict(p topology.PrimaryState) bool { return p.Overfull() && p.Evicts }

// mayHaveEvicted reports whether the replies to RESTORE are no proof that the keys exist.
func (w *writer) mayHaveEvicted() bool {
	uncertain := w.target.anyPrimary(func(p topology.PrimaryState) bool { return !p.Known || aboutToEvict(p) })
	return uncertain || w.target.watch.Evicted > 0 || len(w.tenants.evicted) > 0
}

// checkKeys reads the files again, and fails if the target lacks one of the keys that it has accepted.
func (w *writer) checkKeys() error {
	w.Note("Checking the keys, because %s ...", w.describeEvictions())
	checked := newLedger()
	checked.began = w.sent.began
	r := w.newRestorer(w.found, checked, *slots.Full())
	r.exchange = r.checkBatch
	r.namesOnly = true
	if err := r.all(w.dumps); err != nil {
		return fmt.Errorf("cannot check the restored keys: %w", err)
	}
	for i := range checked.slots { // Refused keys are accounted for already.
		missing := &checked.slots[i].keys[absent]
		*missing = max(*missing+len(checked.slots[i].refused)-len(w.sent.slots[i].refused), 0)
	}
	w.checked = checked
	if n := checked.total(absent); n > 0 {
		return fmt.Errorf("%s, and lacks %s of the restore, unless clients have deleted them: %s\n%s", w.describeEvictions(), errtext.Count(n, "key"), SomeOf(checked.examples), w.tenants.memoryAdvice())
	}
	if w.target.watch.Evicted == 0 && len(w.tenants.evicted) == 0 && slices.ContainsFunc(w.target.view.Primaries(), w.overfilled) {
		return fmt.Errorf("a primary is above its maxmemory and will evict keys\n%s", w.tenants.memoryAdvice())
	}
	w.result.Warnings = append(w.result.Warnings, fmt.Sprintf("All restored keys exist, but %s.", w.describeEvictions()))
	return nil
}

// overfilled reports whether a primary is about to evict, and has keys of this restore.
func (w *writer) overfilled(n *topology.Node) bool {
	for slot := range n.Slots.All() {
		if restored, kept := w.sent.slots[slot].settle(); restored+kept > 0 {
			return aboutToEvict(w.target.state(n))
		}
	}
	return false
}

func (w *writer) describeEvictions() string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(w.tenants.evicted)) {
		parts = append(parts, fmt.Sprintf("tenant %s has evicted %s", name, errtext.Count(int(w.tenants.evicted[name]), "key")))
	}
	switch evicted := int(w.target.watch.Evicted); {
	case len(parts) > 0:
		return strings.Join(parts, ", ")
	case evicted > 0:
		return "the target has evicted " + errtext.Count(evicted, "key")
	case w.target.anyPrimary(aboutToEvict):
		return "the target is above its maxmemory"
	case w.target.anyPrimary(func(p topology.PrimaryState) bool { return p.Proxied }):
		return "the target is a proxy port, which hides evictions and failovers"
	}
	return "the target refuses INFO, which would show evictions and restarts"
}

// checkBatch is the exchange that looks keys up after the restore.
func (r *restorer) checkBatch(to *sender, b *batch, _ map[string]bool, moved *batch) error {
	exists, err := lookUp(to.to, b, moved)
	if exists == nil {
		return err
	}
	r.progress.add(len(b.keys), "on "+to.to.Addr)
	now := to.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, k := range b.keys {
		if exists[b.key(i)] || k.expired(now) {
			continue
		}
		r.slots[k.slot].keys[absent]++
		if len(r.examples) < maxExamples {
			r.examples = append(r.examples, b.key(i))
		}
	}
	return nil
}

// lookUp returns the keys of a batch that exist. If a slot has migrated, it adds the batch to moved and returns nil.
func lookUp(n *topology.Node, b, moved *batch) (map[string]bool, error) {
	names := make([]string, len(b.keys))
	for i := range names {
		names[i] = b.key(i)
	}
	found, err := n.ExistingKeys(names)
	if isMoved(err) {
		for i := range names {
			moved.add(b, i)
		}
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	exists := make(map[string]bool, len(found))
	for _, name := range found {
		exists[name] = true
	}
	return exists, nil
}
