package replica

import (
	"time"

	"clusternode/internal/vfs"
)

// cluster-replica-validity-factor limits the age of a replica's data: the time since it was
// last known to be current, which Link.heard holds. The primary's stream renews it.
// A handshake or an unfinished full resynchronization does not.

// DataAge is how long the node's data may have been out of date.
func (l *Link) DataAge() time.Duration { return time.Duration(l.sinceStart() - l.heard.Load()) }

// NoteFileAge makes the data that is loaded at startup as old as its file.
func (l *Link) NoteFileAge(f vfs.File) {
	if info, err := f.Stat(); err == nil && info.ModTime().Unix() > 0 {
		l.heard.Store(min(int64(info.ModTime().Sub(l.start)), 0))
	}
}

// NoteServing renews the data of a primary that held its lease at that time. The age matters once it is demoted.
func (l *Link) NoteServing(at time.Time) { l.heard.Store(int64(at.Sub(l.start))) }
