package sharing

import (
	"maps"
	"sync"
	"time"
)

// removalMemory is how long a client may take to send one command to every node.
const removalMemory = time.Minute

// removals remembers the passwords or libraries that were removed through other nodes. A client that sends the removal
// to every node expects each of them to succeed once, as they would without sharing.
type removals struct {
	mu      sync.Mutex
	at      map[string]time.Time
	sweptAt time.Time
}

func (r *removals) add(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if now.Sub(r.sweptAt) > removalMemory {
		maps.DeleteFunc(r.at, func(_ string, at time.Time) bool { return now.Sub(at) > removalMemory })
		r.sweptAt = now
	}
	if r.at == nil {
		r.at = map[string]time.Time{}
	}
	r.at[key] = now
}

func (r *removals) has(key string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at, ok := r.at[key]
	return ok && time.Since(at) <= removalMemory
}

// forget is called when a client of this node has asked for the removal.
func (r *removals) forget(keys ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, key := range keys {
		delete(r.at, key)
	}
}
