package appendonly

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// A backup of the last save has the same fingerprint as the RDB file, but an operator who restores it wants the later
// writes undone. So the list of a write log also has two stamps of that file. Each counts only while the AOF's lock
// file, which is never written, shows that nothing has happened to the whole directory:
//
//   - The modification time reveals cp. A copy of the directory voids this stamp.
//   - The inode and its change time reveal cp -p. A copy, chown -R and chmod -R void this stamp.
//
// Without a stamp that counts, the log is loaded, because that loses no write.

// fileState is what stat says about a file. It is zero for a missing file.
type fileState struct {
	inode    uint64
	modified int64
	changed  int64
	// attributes are the mode, the owner and the number of links. They can explain a new change time.
	attributes string
}

func stateOf(path string) fileState {
	var st unix.Stat_t
	if unix.Stat(path, &st) != nil {
		return fileState{}
	}
	attributes := fmt.Sprintf("%o.%d.%d.%d", st.Mode, st.Uid, st.Gid, st.Nlink)
	return fileState{st.Ino, st.Mtim.Nano(), st.Ctim.Nano(), attributes}
}

// stampPrefixes returns how the words of the two stamps begin while they count.
func (f *logFiles) stampPrefixes() (modified, changed string) {
	lock := stateOf(filepath.Join(f.sub, f.name+".lock"))
	modified = fmt.Sprintf("mtime@%d.%d@", lock.inode, lock.modified)
	return modified, fmt.Sprintf("ctime@%d.%d@", lock.inode, lock.changed)
}

func (f *logFiles) modifiedStamp(file fileState) string {
	prefix, _ := f.stampPrefixes()
	return prefix + strconv.FormatInt(file.modified, 10)
}

func (f *logFiles) changedStamp(file fileState) string {
	_, prefix := f.stampPrefixes()
	return fmt.Sprintf("%s%d,%d,%s", prefix, file.inode, file.changed, file.attributes)
}

// restored reports whether the stamps among the words of the list show that a program has written the RDB file.
func (f *logFiles) restored(words []string) bool {
	modified, changed := f.stampPrefixes()
	find := func(prefix string) int {
		return slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, prefix) })
	}
	dump := stateOf(f.dump)
	if find(modified) >= 0 && !slices.Contains(words, f.modifiedStamp(dump)) {
		return true
	}
	at, dir := find(changed), stateOf(f.dir)
	if at < 0 || dir.changed != dir.modified { // "chown redis *" reaches the log's directory, but not the lock file
		return false
	}
	var was fileState
	stamp := strings.TrimPrefix(words[at], changed)
	if _, err := fmt.Sscanf(stamp, "%d,%d,%s", &was.inode, &was.changed, &was.attributes); err != nil {
		return false
	}
	return dump.inode != was.inode || dump.changed > was.changed && dump.attributes == was.attributes
}
