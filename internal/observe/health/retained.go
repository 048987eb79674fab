package health

import (
	"net/url"
	"slices"
	"strings"
	"time"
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

// RetainedSet is one directory of retained files.
type RetainedSet struct {
	Reason    string
	Expires   time.Time
	Permanent bool // only the warning expires
}

func (r Retained) judge(l *findings) {
	if r.Failure != "" {
		l.add(RetainFailed, "CONFIG SET retain-replaced-files no", "keeps the keys of lost slots in memory, because they may be the last copy "+
			"and cannot be written: %s. Free or repair its disk. To delete the keys instead, run:", r.Failure)
	}
	if len(r.Sets) == 0 {
		return
	}
	expiry := ""
	if at := slices.IndexFunc(r.Sets, func(set RetainedSet) bool { return !set.Permanent }); at >= 0 {
		expiry = "It expires from " + r.Sets[at].Expires.Format(time.RFC3339) + " on. "
	}
	l.add(DataRetained, "", "has retained data that may be the last copy, most recently because %s. %s"+
		"If no keys are missing, delete the retained directories. Otherwise restore them on the node's machine, which also brings back keys that were deleted since.",
		r.Sets[len(r.Sets)-1].Reason, expiry)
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
