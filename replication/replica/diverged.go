package replica

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/replication"
	"clusternode/replication/replstate"
)

// A replica has diverged when a command of its primary failed on it. It goes on applying the stream,
// but its offset no longer describes its data: it must not be promoted automatically, and its next
// connection asks for a full resynchronization. Only under the autopilot does it drop the link by
// itself (diverged_resync.go): the same command may fail again, and every attempt costs the primary a snapshot.
//
// A marker file beside the RDB file carries the state across restarts. It is written before the failed
// command enters the node's stream, and removed only when the files no longer hold the diverged data.

const (
	markerSuffix   = ".diverged"
	maxCommandName = 64
	filesPoll      = 100 * time.Millisecond
	saveRetry      = 5 * time.Second
)

type divergence struct {
	command atomic.Pointer[string] // the first one that failed; nil: the data has not diverged

	mu     sync.Mutex // orders changes of command and of the file
	marker string     // path of the file; "": there is none
	count  int        // how often the data has diverged
}

// Diverged returns the name of the first command that the replica could not apply, or "".
func (l *Link) Diverged() string {
	if name := l.diverged.command.Load(); name != nil {
		return *name
	}
	return ""
}

func (l *Link) markerPath() string {
	return filepath.Join(l.cfg.String("dir"), l.cfg.String("dbfilename")+markerSuffix)
}

// loadMarker restores the state at startup.
func (l *Link) loadMarker() {
	path := l.markerPath()
	if _, err := l.fs.Size(path); err != nil {
		return
	}
	var text []byte
	if f, err := l.fs.Open(path); err == nil {
		text, _ = io.ReadAll(io.LimitReader(f, maxCommandName)) // the file counts, even without a name in it
		f.Close()
	}
	name := printableName(string(text))
	l.diverged.marker = path
	l.diverged.command.Store(&name)
	if l.Edited() {
		l.warnOfEdit(path)
		return
	}
	l.log.Warning("The data on disk is that of a replica that could not apply '%s' (see %s)", name, filepath.Base(path))
}

// printableName cuts a command name at its first unusual byte. It is shown without authentication.
func printableName(text string) string {
	text = strings.ToLower(text[:min(len(text), maxCommandName)])
	rest := strings.TrimLeft(text, "abcdefghijklmnopqrstuvwxyz0123456789|._-")
	if len(rest) == len(text) {
		return "unknown"
	}
	return text[:len(text)-len(rest)]
}

// noteFailure marks the data as diverged, unless the command changes no data. text is its error reply.
// The caller may hold slot locks. They are held during the file's sync, which happens once.
func (l *Link) noteFailure(name, text string) {
	if rest, unknown := strings.CutPrefix(text, "ERR unknown command '"); unknown {
		name = rest
	}
	switch name = printableName(name); name {
	case "ping", "replconf", "publish", "spublish", "cluster|setslot":
		return
	}
	d := &l.diverged
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.command.CompareAndSwap(nil, &name) {
		return
	}
	d.count++
	d.marker = l.markerPath()
	l.log.Warning("This replica has diverged from its master: it could not apply '%s'. It will not be promoted automatically "+
		"until a full resynchronization. To start one, run CLIENT KILL TYPE master on this replica.", name)
	l.node.DisconnectReplicas("this replica has diverged") // one may be waiting for a snapshot; the others resume
	if err := l.writeMarker(d.marker, name); err != nil {
		l.log.Warning("Can't write %s, so a restart would hide the divergence: %s", d.marker, errtext.Cause(err))
	}
}

func (l *Link) writeMarker(path, name string) error {
	f, err := l.fs.Create(path)
	if err != nil {
		return err
	}
	_, err = io.WriteString(f, name+"\n")
	return errors.Join(err, f.Sync(), f.Close(), l.fs.SyncDir(filepath.Dir(path)))
}

// clearDivergence resets the state and reports whether it was set. remove deletes the marker,
// unless the data has diverged again by then.
func (l *Link) clearDivergence() (remove func(), was bool) {
	d := &l.diverged
	d.mu.Lock()
	defer d.mu.Unlock()
	count := d.count
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.count != count {
			return
		}
		if err := errors.Join(l.fs.Remove(d.marker), l.fs.SyncDir(filepath.Dir(d.marker))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.log.Warning("Can't remove %s: %v", d.marker, err)
		}
	}, d.command.Swap(nil) != nil
}

// repaired is called under the gate when a full resynchronization has replaced the data. rewrites is the result of
// Link.rewrites from before the AOF got the new data.
func (l *Link) repaired(rewrites int64) {
	remove, was := l.clearDivergence()
	if !was {
		return
	}
	l.resync.failure.Store(nil)
	l.log.Notice("The full resynchronization has repaired this replica's divergence")
	l.tasks.Go(func() {
		for {
			wait := filesPoll
			if l.cfg.Bool("appendonly") { // a full resynchronization is followed by a rewrite
				if v := l.aofStats(); v.Rewrites > rewrites && !v.Rewriting && !v.Scheduled {
					break
				}
			} else if l.replaceDump() {
				break
			} else {
				wait = saveRetry
			}
			select {
			case <-time.After(wait):
			case <-l.stopping:
				return
			}
		}
		remove()
	})
}

// rewrites counts the AOF's new base files.
func (l *Link) rewrites() int64 {
	if l.aofStats == nil {
		return 0
	}
	return l.aofStats().Rewrites
}

// replaceDump saves over the RDB file, if there is one: a diskless load leaves the old one in place.
func (l *Link) replaceDump() (done bool) {
	_, err := l.fs.Size(l.cfg.Path("dbfilename"))
	return errors.Is(err, fs.ErrNotExist) || l.Up() && l.snaps.Save() == nil
}

// AcceptDivergedData makes diverged data authoritative when an operator has made the node a primary.
// It gets a replication ID without a predecessor, so that no other node continues from its own copy.
// The caller holds the gate.
func (l *Link) AcceptDivergedData() {
	l.AcceptEditedData()
	remove, was := l.clearDivergence()
	if !was {
		return
	}
	l.log.Warning("This node is a master now although its data had diverged. All replicas need a full resynchronization.")
	l.node.SetIdentity(replication.NewIdentity(replstate.RandomID()))
	l.tasks.Go(remove)
}
