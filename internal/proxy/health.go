package proxy

import (
	"maps"
	"sync"
	"time"

	"clusternode/internal/errtext"
)

// linkFailures remembers the nodes to which the last attempt to open a link has failed.
type linkFailures struct {
	mu     sync.Mutex
	byNode map[string]linkFailure
}

type linkFailure struct {
	cause       string
	first, last time.Time
}

// failureLife is how long a failure counts if no client needs the node again.
const failureLife = time.Minute

// note records the result of an attempt.
func (t *linkFailures) note(node string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(t.byNode, func(_ string, f linkFailure) bool { return now.Sub(f.last) > failureLife })
	if err == nil {
		delete(t.byNode, node)
		return
	}
	if t.byNode == nil {
		t.byNode = map[string]linkFailure{}
	}
	f, known := t.byNode[node]
	if !known {
		f.first = now
	}
	f.cause, f.last = errtext.Cause(err), now
	t.byNode[node] = f
}
