package gossip

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"clusternode/cluster"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/sharedstate"
	"clusternode/internal/vfs"
)

// sharedFile keeps the shared settings, users and libraries beside nodes.conf. It is written independently of that, by
// one goroutine at a time.
type sharedFile struct {
	files  vfs.FS
	path   string
	writer sharedstate.Writer
}

// load adds the file to what nodes.conf says. Without a nodes.conf, it is a leftover of another node.
func (f *sharedFile) load(saved *cluster.Saved) error {
	content, err := vfs.ReadFile(f.files, f.path, sharedstate.MaxFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err == nil && saved == nil:
		err = f.files.Rename(f.path, f.path+".old")
	case err == nil:
		if _, err := sharedstate.ParseFile(content); errors.Is(err, sharedstate.ErrCorrupt) {
			_ = keepDamaged(f.files, f.path, sharedstate.MaxFile) // a full disk must not prevent the repair by other nodes
		}
		err = saved.LoadShared(content)
	}
	if errors.Is(err, sharedstate.ErrNewer) {
		err = fmt.Errorf("%w. If no newer release has run here, the byte at offset 8 is damaged: move the file away, and other nodes will supply the state", err)
	}
	if err != nil {
		err = damage.Votes.MarkIf(vfs.Unreadable(err) || sharedstate.DamagedFormat(content), err)
		return fmt.Errorf("unrecoverable error: cannot use %s: %w", f.path, err)
	}
	return nil
}

func (f *sharedFile) save(list []sharedstate.Held) (err error) {
	if b, replace := f.writer.Next(list); replace {
		err = replacePrivate(f.files, f.path, b)
	} else {
		err = f.append(b)
	}
	if err != nil {
		f.writer = sharedstate.Writer{}
	}
	return err
}

// replacePrivate atomically writes a file that only its owner can read.
func replacePrivate(files vfs.FS, path string, b []byte) error {
	return vfs.ReplaceBy(files, filepath.Dir(path), path+".tmp", path, func(w io.Writer) error {
		if file, ok := w.(interface{ Chmod(fs.FileMode) error }); ok {
			_ = file.Chmod(0o600) // it has password hashes, but some file systems have no modes
		}
		_, err := w.Write(b)
		return err
	})
}

func (f *sharedFile) append(b []byte) error {
	if _, err := f.files.Size(f.path); err != nil { // Append would create a file without a header
		return err
	}
	file, err := f.files.Append(f.path)
	if err != nil {
		return err
	}
	if _, err = file.Write(b); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}

// saveShared begins the next write of the file, if one is due.
func (d *driver) saveShared() {
	if list, due := d.machine.NextSharedFile(); due {
		done := make(chan error, 1)
		d.sharedDone = done
		go func() { done <- d.store.shared.save(list) }()
	}
}

func (d *driver) sharedSaved(err error) {
	d.sharedDone = nil
	d.machine.SharedFileSaved(clock(), err)
}

// saveSharedLast completes the file when the node closes.
func (d *driver) saveSharedLast() {
	for range 2 { // the write that is under way, and what has changed since
		if d.saveShared(); d.sharedDone != nil {
			d.sharedSaved(<-d.sharedDone)
		}
	}
}
