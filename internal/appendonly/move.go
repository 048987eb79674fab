package appendonly

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// MoveFiles closes the AOF, moves its files to a directory of the same name in parent, and calls then. Whether that
// succeeds or not, the AOF begins anew afterwards with the data that the node has, if appendonly is on. The caller holds the gate.
func (a *AOF) MoveFiles(parent string, then func() error) error {
	a.switching.Lock()
	defer a.switching.Unlock()
	if err := a.switchOff(); err != nil {
		return err
	}
	a.giveUpRewrite()
	err := a.moveFiles(filepath.Join(parent, a.cfg.String("appenddirname")))
	if err == nil {
		err = then()
	}
	if a.cfg.Bool("appendonly") {
		err = errors.Join(err, a.startAOF())
	}
	return err
}

// SetStaleAside moves the files of an AOF that is off to the directory <appendfilename>.outdated, and replaces what an
// earlier call has put there. Until the AOF has a new base, a start with appendonly then loads the dump file.
func (a *AOF) SetStaleAside() error {
	a.switching.Lock()
	defer a.switching.Unlock()
	if a.Current() != nil || a.starting.Load() {
		return nil
	}
	a.giveUpRewrite()
	dir, name := a.aofDir(), a.cfg.String("appendfilename")
	if _, err := a.fs.Size(filepath.Join(dir, name+".manifest")); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	to := a.cfg.Path("appendfilename") + ".outdated"
	err := a.lockDir(dir, name) // the files may be those of another node
	if err == nil {
		err = a.removeDir(to)
	}
	if err == nil {
		err = a.moveFiles(to)
	}
	if err != nil {
		return fmt.Errorf("cannot move the outdated AOF files to %s: %w", to, err)
	}
	a.log.Notice("The files of an earlier AOF have been moved to %s. Delete them if this node has all its keys.", to)
	return nil
}

// removeDir removes a directory with its files, if it exists.
func (a *AOF) removeDir(dir string) error {
	files, err := a.fs.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, file := range files {
		err = errors.Join(err, a.fs.Remove(filepath.Join(dir, file)))
	}
	if err != nil {
		return err
	}
	return a.fs.Remove(dir)
}

// moveFiles leaves the lock file, and the files of other nodes that share the directory.
func (a *AOF) moveFiles(to string) error {
	from, name := a.aofDir(), a.cfg.String("appendfilename")
	all, err := a.fs.List(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	part := regexp.MustCompile(`^(\.\d+\.(base|incr)\.(rdb|aof))?$`)
	var files []string
	if slices.Contains(all, name+".manifest") { // first: after a crash, a manifest without its files would stop the node
		files = append(files, name+".manifest")
	}
	for _, file := range all {
		if rest, ok := strings.CutPrefix(file, name); ok && part.MatchString(rest) {
			files = append(files, file)
		}
	}
	if err := a.fs.Mkdir(to); err != nil {
		return err
	}
	for _, file := range files {
		if err := a.fs.Rename(filepath.Join(from, file), filepath.Join(to, file)); err != nil {
			return err
		}
		if err := errors.Join(a.fs.SyncDir(to), a.fs.SyncDir(from)); err != nil {
			return err
		}
	}
	return a.fs.SyncDir(filepath.Dir(to))
}
