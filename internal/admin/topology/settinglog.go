package topology

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"clusternode/internal/admin/client"
)

// SettingLog records the directives that a run changes temporarily, so that the next run can restore them if this
// one is killed. Each change is a file, which the run keeps locked. It is safe for concurrent use.
type SettingLog struct {
	dir string

	mu   sync.Mutex
	held map[string]*os.File // by path
}

// SettingChange is the content of a file.
type SettingChange struct {
	Name      string `json:"name"`
	Original  string `json:"original"`
	Temporary string `json:"temporary"`
}

// NewSettingLog returns a log in the user's state directory.
func NewSettingLog(getenv func(string) string) *SettingLog {
	l := &SettingLog{dir: filepath.Join(os.TempDir(), fmt.Sprint("clusternode-", os.Getuid())), held: map[string]*os.File{}}
	if dir := getenv("XDG_STATE_HOME"); dir != "" {
		l.dir = filepath.Join(dir, "clusternode")
	} else if home := getenv("HOME"); home != "" {
		l.dir = filepath.Join(home, ".local", "state", "clusternode")
	}
	return l
}

// prefix starts the names of a node's files. A restart changes the run ID, and also resets the directives.
func (l *SettingLog) prefix(runID string) string {
	return filepath.Join(l.dir, hex.EncodeToString([]byte(runID[:min(len(runID), 40)]))+".")
}

// private fails if another user could have written to the directory.
func (l *SettingLog) private() error {
	st, err := os.Lstat(l.dir)
	if err == nil && (!st.IsDir() || st.Mode()&0o022 != 0 || int(st.Sys().(*syscall.Stat_t).Uid) != os.Getuid()) {
		err = fmt.Errorf("%s is not a directory that only this user can write to", l.dir)
	}
	return err
}

// Record must be called before the change. An error is a warning for the user.
func (l *SettingLog) Record(c *client.Conn, runID string, change SettingChange) error {
	if err := l.write(runID, change); err != nil {
		return fmt.Errorf("if this command is killed, run CONFIG SET %s %s on %s, because the setting cannot be recorded: %w", change.Name, change.Original, c.Addr, err)
	}
	return nil
}

func (l *SettingLog) write(runID string, change SettingChange) error {
	if runID == "" {
		return errors.New("the node does not report its run_id")
	}
	if err := errors.Join(os.MkdirAll(l.dir, 0o700), l.private()); err != nil {
		return err
	}
	l.Forget(runID, change.Name)
	f, err := l.lock(l.prefix(runID)+change.Name, os.O_CREATE)
	if err != nil {
		return err
	}
	if err := f.Truncate(0); err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(f).Encode(change), f.Sync())
}

// lock opens a file, unless a run that is still alive holds it.
func (l *SettingLog) lock(path string, flag int) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|flag, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		return nil, fmt.Errorf("cannot lock %s: %w", path, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held[path] = f
	return f, nil
}

// Forget removes the record of a directive that has its original value again.
func (l *SettingLog) Forget(runID, name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	path := l.prefix(runID) + name
	if f := l.held[path]; f != nil {
		os.Remove(path) // If it stays, the next run finds nothing to restore.
		f.Close()
		delete(l.held, path)
	}
}

// Close leaves the remaining records to the next run.
func (l *SettingLog) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.held {
		f.Close()
	}
	clear(l.held)
}

// restore undoes what earlier runs have left on a node, and returns it. A directive that somebody has set to another
// value since stays as it is.
func (l *SettingLog) restore(c *client.Conn) (restored []SettingChange, err error) {
	if c.RunID == "" || l.private() != nil {
		return nil, nil
	}
	entries, _ := os.ReadDir(l.dir) // What cannot be read cannot be restored.
	for _, entry := range entries {
		path := filepath.Join(l.dir, entry.Name())
		name, ok := strings.CutPrefix(path, l.prefix(c.RunID))
		if !ok {
			continue
		}
		f, err := l.lock(path, 0)
		if err != nil {
			continue
		}
		var change SettingChange
		if json.NewDecoder(f).Decode(&change) == nil { // Otherwise the run ended before it changed anything.
			current, err := c.ConfigValue(name)
			if err == nil && (current == change.Temporary || current == "") {
				_, err = c.Do("CONFIG", "SET", name, change.Original)
				restored = append(restored, change)
			}
			if err != nil {
				return nil, fmt.Errorf("cannot restore %s %s, which an earlier run has changed: %w", name, change.Original, err)
			}
		}
		l.Forget(c.RunID, name)
	}
	return restored, nil
}

// RestoreSettings undoes the temporary changes that a killed run has left on the nodes.
func (s *Access) RestoreSettings(log *SettingLog, v *View) error {
	for _, n := range v.Alive() {
		restored, err := log.restore(n.Conn)
		if err != nil {
			return err
		}
		for _, change := range restored {
			s.notef("Restored %s %s on %s, which an earlier run had left at %s.", change.Name, change.Original, n.Addr, change.Temporary)
		}
	}
	return nil
}
