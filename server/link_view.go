package server

import "time"

// linkView is the link to the primary at one moment.
type linkView struct {
	follows bool // else the rest is void
	host    string
	port    int
	state   linkState
	up      bool
	lastIO  int64 // s since the primary was heard; -1: it is not connected
	// readOffset is that of the last byte that came, offset of the last one that
	// is applied.
	readOffset, offset int64

	syncing bool // a full resynchronization goes on: then also, in bytes and s,
	// syncTotal is 0 while it is not known.
	syncTotal, syncRead, syncLeft, syncLastIO int64

	downSince int64 // s; -1: it was never up. Void while it is up
}

// linkView looks at the link.
func (s *Server) linkView() (v linkView) {
	l := &s.link
	if v.host, v.port, v.follows = s.followed(); !v.follows {
		return v
	}
	v.state = l.get()
	v.up = v.state == linkConnected
	v.lastIO, v.downSince = -1, -1
	now := s.sinceStart()
	if v.up {
		v.lastIO = (now - l.heard.Load()) / int64(time.Second)
	} else if since := l.downSince.Load(); since > 0 {
		v.downSince = time.Now().Unix() - since
	}
	v.offset = s.repl.Stream.Offset()
	v.readOffset = v.offset + l.unapplied.Load()
	if v.state == linkSync {
		v.syncing = true
		v.syncTotal, v.syncRead = max(l.sync.size.Load(), 0), l.sync.read.Load()
		v.syncLeft = l.sync.size.Load() - v.syncRead
		v.syncLastIO = (now - l.sync.heard.Load()) / int64(time.Second)
	}
	return v
}
