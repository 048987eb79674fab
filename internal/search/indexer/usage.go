package indexer

import (
	"clusternode/internal/search/index"
	"clusternode/keyspace"
)

// usage decides how much of an index's memory counts toward maxmemory and a tenant's limit.
//
// Evicting a key frees its part of the index only later, at a merge, and a merge needs memory for a
// while. If all that counted, eviction would go on until no key is left. So only the share of the live
// documents counts, and a removal takes effect as soon as it is queued.
type usage struct {
	account     *keyspace.IndexAccount // nil once the index is released
	documents   int64
	perDocument float64 // bytes
	compact     int64   // bytes of the live documents, without buffers
}

func (u *usage) measure(info index.Info) {
	segments := info.PostingBytes + info.DocumentBytes + info.ValueBytes + info.KeyTableBytes
	u.documents = info.Documents
	u.compact = info.LiveSealedBytes + info.LiveVectorBytes
	u.perDocument = float64(segments) / float64(max(info.Documents+info.Deleted, 1))
	u.perDocument += float64(info.LiveVectorBytes) / float64(max(info.Documents, 1))
}

// accountLocked reports the index's memory to the keyspace.
func (l *liveIndex) accountLocked() {
	u := &l.usage
	if u.account == nil {
		return
	}
	used, counted := l.memoryLocked(), int64(0)
	if !l.todo.rebuild {
		counted = int64(u.perDocument * float64(max(u.documents-int64(l.queue.removals), 0)))
	}
	u.account.Set(used, max(used-counted, 0))
}

// LiveBytes is a low estimate of the memory that a new build of all indexes would take at its peak.
func (in *Indexer) LiveBytes() (sum int64) {
	for _, l := range in.all() {
		l.mu.Lock()
		if u := &l.usage; !l.todo.rebuild {
			remaining := max(u.documents-int64(l.queue.removals), 0)
			sum += int64(float64(u.compact) * float64(remaining) / float64(max(u.documents, 1)))
		}
		l.mu.Unlock()
	}
	return sum
}

func (l *liveIndex) memoryLocked() int64 { return l.arena.Used() + l.queue.bytes }
