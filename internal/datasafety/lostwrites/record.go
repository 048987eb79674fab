package lostwrites

import (
	"cmp"
	"net"
	"slices"
	"strconv"
)

// maxEntries bounds each list of a record.
const maxEntries = 64

// nothing is stream.Kept if the files have no part of the stream.
const nothing = -1

// record is what a primary must know after a crash.
type record struct {
	Streams  []stream `json:"streams"` // the oldest first
	Replicas []string `json:"replicas"`
	// Ahead lists the replicas that are known to have lost writes.
	Ahead []Replica `json:"ahead,omitempty"`
	// Dumps identifies the node's own RDB file, and during a save also the next one.
	Dumps []string `json:"dumps"`
}

// stream is the replication stream under one ID.
type stream struct {
	ID string `json:"id"`
	// Kept is an offset up to which the files have the stream, even if they end under another ID.
	Kept int64 `json:"kept"`
	// Crashed means that a crash has ended the stream, and that the writes after Kept are lost.
	Crashed bool `json:"crashed,omitempty"`
	// Superseded means that the primary has accepted other writes since the crash.
	Superseded bool `json:"superseded,omitempty"`
}

// Replica is a replica, and the end of its data.
type Replica struct {
	Host   string `json:"host"`
	Port   int    `json:"port"`
	ReplID string `json:"replid"`
	// Offset is that of its last write. It may also be a later one.
	Offset int64 `json:"offset"`
}

// Addr returns the address of the replica as host:port.
func (r Replica) Addr() string { return net.JoinHostPort(r.Host, strconv.Itoa(r.Port)) }

func (r *record) index(id string) int {
	return slices.IndexFunc(r.Streams, func(s stream) bool { return s.ID == id })
}

func (r *record) hasCrashed() bool {
	return slices.ContainsFunc(r.Streams, func(s stream) bool { return s.Crashed })
}

// addStream notes that the files have a stream up to kept, and reports whether its ID is new.
func (r *record) addStream(id string, kept int64) bool {
	if at := r.index(id); at >= 0 {
		if s := &r.Streams[at]; !s.Crashed {
			s.Kept = max(s.Kept, kept)
		}
		return false
	}
	r.Streams = appendBounded(r.Streams, stream{ID: id, Kept: kept})
	return true
}

func appendBounded[T any](list []T, v T) []T {
	return append(list[max(len(list)-maxEntries+1, 0):], v)
}

// crash ends the streams at the position that the node has loaded. complete means that the files have every write
// that the last process acknowledged.
func (r *record) crash(f Files, complete bool) {
	loaded := r.index(f.ReplID)
	var incomplete []stream
	for i, s := range r.Streams {
		if !s.Crashed && (complete || i < loaded) {
			continue
		}
		switch {
		case i != loaded:
		case f.AOF:
			s.Kept = f.Offset
		default: // only PINGs may have followed the save
			s.Kept = max(s.Kept, f.Offset)
		}
		s.Crashed = true
		incomplete = append(incomplete, s)
	}
	r.Streams = incomplete
}

// report takes in what a replica has, and reports whether it is ahead. A replica that REPLICAOF has directed to this
// primary gives its data up.
func (r *record) report(replica Replica, directed bool) (ahead bool) {
	at := r.index(replica.ReplID)
	ahead = !directed && at >= 0 && r.Streams[at].Crashed && replica.Offset > r.Streams[at].Kept
	r.Ahead = slices.DeleteFunc(r.Ahead, func(o Replica) bool { return o.Addr() == replica.Addr() })
	if ahead {
		r.Ahead = appendBounded(r.Ahead, replica)
	}
	return ahead
}

// supersede notes that the primary has accepted a write.
func (r *record) supersede() {
	for i := range r.Streams {
		r.Streams[i].Superseded = r.Streams[i].Crashed
	}
}

// superseded reports whether the primary has writes that a replica which is ahead lacks.
func (r *record) superseded(replica Replica) bool {
	at := r.index(replica.ReplID)
	return at < 0 || r.Streams[at].Superseded
}

// compare orders replicas that are ahead, the most up to date last.
func (r *record) compare(a, b Replica) int {
	return cmp.Or(cmp.Compare(r.index(a.ReplID), r.index(b.ReplID)), cmp.Compare(a.Offset, b.Offset))
}

// giveUp accepts the loss of all writes that the files lack.
func (r *record) giveUp() {
	r.Ahead = nil
	r.Streams = slices.DeleteFunc(r.Streams, func(s stream) bool { return s.Crashed })
}
