package health

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"clusternode/internal/command/errtext"
)

// The states of data that may be the last copy.
const (
	DataRetained Kind = "data-retained"
	RetainFailed Kind = "retain-failed"
)

// Retained describes the data that a node has set aside.
type Retained struct {
	Sets    []RetainedSet // the oldest first
	Failure string        // why the keys of lost slots cannot be written
}

// RetainedSet is one directory of retained files that may be the last copy.
type RetainedSet struct {
	Name, Reason string
	Bytes        int64
	Expires      time.Time // zero if it stays until it is dismissed
	// The shard lacks the writes between the replication offsets Shared and End. End is 0 if that is unknown.
	Shared, End int64
}

func (set RetainedSet) String() string {
	text := fmt.Sprintf("'%s' (%d bytes) was kept because %s.", set.Name, set.Bytes, set.Reason)
	switch {
	case set.End == 0:
	case set.Shared == 0:
		text += " The shard's present data does not derive from it."
	default:
		text += fmt.Sprintf(" The shard lacks its last writes, up to %d bytes after replication offset %d, "+
			"and they may have been acknowledged.", set.End-set.Shared, set.Shared)
	}
	if !set.Expires.IsZero() {
		text += " It expires at " + set.Expires.Format(time.RFC3339) + "."
	}
	return text
}

func (r Retained) judge(l *findings) {
	if r.Failure != "" {
		l.add(RetainFailed, "CONFIG SET retain-replaced-files no", "keeps the keys of lost slots in memory, because they may be the last copy "+
			"and cannot be written: %s. Free or repair its disk. To delete the keys instead, run:", r.Failure)
	}
	if len(r.Sets) == 0 {
		return
	}
	text := r.Sets[len(r.Sets)-1].String()
	if earlier := len(r.Sets) - 1; earlier > 0 {
		text += " The node also has " + errtext.Count(earlier, "earlier set") + "."
	}
	l.add(DataRetained, "", "has retained data that may be the last copy. %s A restore adds the keys that are "+
		"missing, including those that were deleted since, and changes no existing key.", text)
}

// pathEscaper encodes the characters that have a meaning in INFO.
var pathEscaper = strings.NewReplacer("%", "%25", ",", "%2C", "=", "%3D", "\r", "%0D", "\n", "%0A")

// FormatRetainedDirs returns the INFO field retained_files_dirs.
func FormatRetainedDirs(dirs []string) string {
	dirs = slices.Clone(dirs)
	for i, dir := range dirs {
		dirs[i] = pathEscaper.Replace(dir)
	}
	return strings.Join(dirs, ",")
}

// ParseRetainedDirs reverses FormatRetainedDirs.
func ParseRetainedDirs(field string) (dirs []string) {
	for escaped := range strings.SplitSeq(field, ",") {
		if dir, err := url.PathUnescape(escaped); err == nil && dir != "" {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
