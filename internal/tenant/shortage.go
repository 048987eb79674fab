package tenant

import (
	"time"

	"clusternode/internal/command/errtext"
)

// ErrConnections is the reply to a login that Crowding refuses. Clients recognize its first words.
const ErrConnections = errtext.Wording("ERR max number of clients reached: the node is short of connections, and this tenant has its share")

// shortageLasts is how long the health checks report that a tenant was refused or disconnected.
const shortageLasts = time.Minute

func (t *Tenant) noteShortage() { t.shortage.Store(new(time.Now())) }

// CountEviction records that a client was disconnected because the node is short of memory or connections.
func (t *Tenant) CountEviction() {
	if t != nil {
		t.Stats.EvictedClients.Add(1)
		t.noteShortage()
	}
}

// ExceededShare reports whether the tenant has recently been refused or disconnected for using more than its share.
func (t *Tenant) ExceededShare() bool {
	at := t.shortage.Load()
	return at != nil && time.Since(*at) < shortageLasts
}

// Crowding returns the tenant that must give up a connection when another client logs in as t, or nil. The node has so
// many connections, including that client's, and accepts at most limit. The result may be t itself.
//
// A client's tenant is unknown until it logs in, so the last connections of the node are kept free for logins.
func (r *Registry) Crowding(t *Tenant, connections, limit int64) *Tenant {
	usable := limit - min(max(limit/20, 2), 256)
	if connections <= usable || len(r.All()) < 2 {
		return nil
	}
	largest, most, users := t, t.Stats.Clients.Load()+1, int64(1)
	for _, other := range r.All() {
		n := other.Stats.Clients.Load()
		if other == t || n == 0 {
			continue
		}
		users++
		if n > most {
			largest, most = other, n
		}
	}
	share := usable / max(users, 2)
	switch {
	case t.Stats.Clients.Load() >= max(share, 1):
		t.Stats.Rejected.Add(1)
		t.noteShortage()
		return t
	case largest != t && most > share:
		return largest
	}
	return nil
}
