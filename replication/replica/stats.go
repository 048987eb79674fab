package replica

import "time"

// Stats is the link to the primary at one moment.
type Stats struct {
	Follows bool // else the rest is void
	Host    string
	Port    int
	State   State
	Up      bool
	LastIO  int64 // s since the primary was heard; -1: it is not connected
	// ReadOffset is that of the last byte that came, Offset of the last one that
	// is applied.
	ReadOffset, Offset int64

	Syncing bool // a full resynchronization goes on: then also, in bytes and s,
	// SyncTotal is 0 while it is not known.
	SyncTotal, SyncRead, SyncLeft, SyncLastIO int64

	DownSince int64 // s; -1: it was never up. Void while it is up
}

// Stats looks at the link.
func (l *Link) Stats() (v Stats) {
	if v.Host, v.Port, v.Follows = l.Primary(); !v.Follows {
		return v
	}
	v.State = l.State()
	v.Up = v.State == Connected
	v.LastIO, v.DownSince = -1, -1
	now := l.sinceStart()
	if v.Up {
		v.LastIO = (now - l.heard.Load()) / int64(time.Second)
	} else if since := l.downSince.Load(); since > 0 {
		v.DownSince = time.Now().Unix() - since
	}
	v.Offset = l.repl.Stream.Offset()
	v.ReadOffset = v.Offset + l.unapplied.Load()
	if in := l.input.Load(); in != nil {
		queue := in.ahead.state()
		v.ReadOffset = max(v.Offset, min(v.ReadOffset+queue.size, queue.end))
	}
	if v.State == Sync {
		v.Syncing = true
		v.SyncTotal, v.SyncRead = max(l.sync.size.Load(), 0), l.sync.read.Load()
		v.SyncLeft = l.sync.size.Load() - v.SyncRead
		v.SyncLastIO = (now - l.sync.heard.Load()) / int64(time.Second)
	}
	return v
}

// BufferBytes returns the bytes that have arrived but are not applied: the queue, and an incomplete or running transaction.
func (l *Link) BufferBytes() int64 {
	in := l.input.Load()
	if in == nil {
		return 0
	}
	return l.unapplied.Load() + in.ahead.state().size
}
