package appendonly

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A backup of the last save has the same fingerprint as the RDB file, but an operator who restores it wants the later
// writes undone. So the list of a write log also has a stamp of that file: its modification time. The stamp counts only
// while the AOF's lock file, which is never written, has its own. A copy of the directory may have changed both.
//
// The change time and the inode are no evidence: cp -p of the file looks like a chown that changes nothing, or like
// cp -a of the directory. In doubt the log is loaded, because that loses no write.

// fileState is what stat says about a file. It is zero for a missing file.
type fileState struct {
	inode    uint64
	modified int64
	changed  int64
}

func stateOf(path string) fileState {
	var st unix.Stat_t
	if unix.Stat(path, &st) != nil {
		return fileState{}
	}
	return fileState{st.Ino, st.Mtim.Nano(), st.Ctim.Nano()}
}

// stampPrefix returns how the stamps begin that count.
func (f *logFiles) stampPrefix() string {
	lock := stateOf(filepath.Join(f.sub, f.name+".lock"))
	return fmt.Sprintf("stamp@%d@", lock.modified)
}

func (f *logFiles) stamp(file fileState) string {
	return fmt.Sprintf("%s%d", f.stampPrefix(), file.modified)
}

// restored reports whether the stamps among the words of the list show that a program has written the RDB file.
func (f *logFiles) restored(words []string) bool {
	prefix := f.stampPrefix()
	counts := slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, prefix) })
	return counts && !slices.Contains(words, f.stamp(stateOf(f.dump)))
}
