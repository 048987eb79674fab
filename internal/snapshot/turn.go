package snapshot

import (
	"time"

	"clusternode/internal/sys/cpus"
)

// turn lets a snapshot leave room for clients. While they are served it rests for one
// and a half times as long as it has worked where it has no processor of its own. Who
// reads it (a replica) may share the processors, too, and is held back as well. One that
// sends slots away rests on every machine, but shorter: it waits for work of the target,
// whose clients have the rest.
type turn struct {
	s     *Service
	moves bool      // it sends slots away
	since time.Time // when it went on last
}

const (
	// workAtLeast is between two rests, and restAtMost one: a sink may have blocked.
	workAtLeast = time.Millisecond / 2
	restAtMost  = 10 * time.Millisecond
	// hurryFrom is how many bytes writers may have saved before the snapshot rests no
	// more: else they save faster than it takes them, and memory grows.
	hurryFrom = 4 << 20
)

// ClientLoad is what clients have done in the last fraction of a second, per second.
type ClientLoad struct {
	Commands float64
	KeyUses  float64 // reads and changes of keys
}

// busy reports whether the node is serving clients. Commands without keys count less, because
// a client that only polls for the end of the snapshot should not delay it.
func (l ClientLoad) busy() bool { return l.KeyUses > 100 || l.Commands > 1000 }

// giveWay is called between two pieces of work, with nothing held.
func (t *turn) giveWay() {
	now := time.Now()
	worked, rest := now.Sub(t.since), time.Duration(0)
	if worked < workAtLeast {
		return
	}
	if t.s.host.Load().busy() {
		switch {
		case t.moves:
			rest = worked / 2
		case cpus.Available() <= t.s.host.EventLoops()+1:
			rest = worked * 3 / 2
		}
	}
	if rest > 0 {
		time.Sleep(min(rest, restAtMost))
		now = time.Now()
	}
	t.since = now
}
