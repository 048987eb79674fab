package replica

import (
	"path/filepath"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/health"
	"clusternode/replication"
)

// Data from an edited file is a kind of divergence (diverged.go): its replication ID and offset do not describe it. It
// shares that state and its marker file, with health.EditedFile in place of a command name.

// Edited reports whether the data comes from an edited file, and has been neither replaced nor served as a primary's.
func (l *Link) Edited() bool { return l.Diverged() == health.EditedFile }

// NoteEdited marks the loaded data as edited. Call it before the files get new checksums.
func (l *Link) NoteEdited() {
	d := &l.diverged
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.command.CompareAndSwap(nil, new(health.EditedFile)) {
		return
	}
	d.count++
	d.marker = l.markerPath()
	l.warnOfEdit(d.marker)
	if err := l.writeMarker(d.marker, health.EditedFile); err != nil {
		l.log.Warning("Can't write %s, so a restart would hide the edit: %s", d.marker, errtext.Cause(err))
	}
}

func (l *Link) warnOfEdit(marker string) {
	l.log.Warning("The data comes from an edited file (see %s). It allows no partial resynchronization, "+
		"and in a cluster an intact copy takes precedence", filepath.Base(marker))
}

// AcceptEditedData makes edited data authoritative when a primary begins to serve it. The node forgets the replication
// ID of the file, so that no replica continues from its own copy. The caller holds the gate.
func (l *Link) AcceptEditedData() {
	if !l.Edited() {
		return
	}
	l.log.Warning("This node is a master with the data of an edited file. All replicas need a full resynchronization.")
	l.node.SetIdentity(replication.NewIdentity(l.repl.Identity().ID))
	remove, _ := l.clearDivergence()
	l.tasks.Go(func() {
		for l.aof != nil && !l.aof.SavePosition() {
			select {
			case <-time.After(time.Second):
			case <-l.stopping:
				return
			}
		}
		remove()
	})
}
