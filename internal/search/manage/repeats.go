package manage

import (
	"slices"
	"sync"
	"time"

	"clusternode/internal/search/catalog"
	"clusternode/internal/sharedstate"
)

const (
	// repeatWindow is how long a client may take to send one command to every node.
	repeatWindow   = time.Minute
	maxTransitions = 32
)

// repeats remembers the recent changes of a cluster's definitions. Jedis 5 sends FT.CREATE and similar
// commands to every node, and expects each to succeed once, although the first has changed all nodes.
type repeats struct {
	mu     sync.Mutex
	recent []*transition // the oldest first
}

// transition is one new version of the definitions, which may include several commands.
type transition struct {
	before, after *catalog.Set
	at            time.Time
	claimed       []string // for each command that this node has answered, the first entry that it changed
}

func (t *transition) expired() bool { return time.Since(t.at) > repeatWindow }

func (r *repeats) note(before, after *catalog.Set) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recent = slices.DeleteFunc(r.recent, (*transition).expired)
	if len(r.recent) == maxTransitions {
		r.recent = slices.Delete(r.recent, 0, 1)
	}
	r.recent = append(r.recent, &transition{before: before, after: after, at: time.Now()})
}

func (r *repeats) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recent = nil
}

// claim reports, once, whether a command's changes were made recently and are still in effect.
// changesOf returns what the command would have changed in an earlier set.
func (r *repeats) claim(current *catalog.Set, changesOf func(before *catalog.Set) []sharedstate.Change) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range slices.Backward(r.recent) {
		if t.expired() {
			break
		}
		changes := changesOf(t.before)
		if t.before.Includes(changes) || !t.after.Includes(changes) {
			continue
		}
		if !current.Includes(changes) || slices.Contains(t.claimed, changes[0].Name) {
			return false
		}
		t.claimed = append(t.claimed, changes[0].Name)
		return true
	}
	return false
}
