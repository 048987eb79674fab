package osproc

import (
	"runtime/debug"
	"strings"
	"sync"
)

// commit is used if the Go build information has none, as in a Docker build or a linked Git worktree. The linker sets it
// to a commit hash, followed by "-dirty" if there were uncommitted changes.
var commit string

var buildCommit = sync.OnceValues(func() (string, bool) {
	var settings []debug.BuildSetting
	if info, ok := debug.ReadBuildInfo(); ok {
		settings = info.Settings
	}
	return commitOf(settings, commit)
})

// commitOf returns the hash of the commit, padded with zeros to at least 16 digits, and whether the source differed from it.
func commitOf(settings []debug.BuildSetting, fallback string) (hash string, dirty bool) {
	hash, dirty = strings.CutSuffix(fallback, "-dirty")
	for _, s := range settings {
		switch s.Key {
		case "vcs.revision":
			hash = s.Value
		case "vcs.modified":
			dirty = s.Value == "true"
		}
	}
	return hash + strings.Repeat("0", max(0, 16-len(hash))), dirty
}

// BuildRevision is the first eight digits of the source's commit, zeros if it
// was not built from a repository, and whether there were changes beside it.
func BuildRevision() (short string, dirty bool) {
	hash, dirty := buildCommit()
	return hash[:8], dirty
}

// BuildID tells builds apart: the sixteen first digits of the commit.
func BuildID() string {
	hash, _ := buildCommit()
	return hash[:16]
}
