package filecheck

import (
	"io"
	"os"
	"path/filepath"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/vfs"
)

// listing is the entry of a file in a manifest. The zero value is for a file without a manifest.
type listing struct {
	manifest     *aof.Manifest
	manifestPath string
	entry        aof.File
}

// findListing looks for the manifest of a file in the file's directory.
func findListing(path string) listing {
	dir := filepath.Dir(path)
	entries, _ := os.ReadDir(dir) // without a manifest, the file's own seals are still verified
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".manifest" {
			continue
		}
		manifestPath := filepath.Join(dir, e.Name())
		text, _ := vfs.ReadFile(vfs.OS, manifestPath, maxManifest) // an empty text does not parse
		m, err := aof.ParseManifest(text)
		if err != nil {
			continue
		}
		for _, f := range m.Files() {
			if f.Name == filepath.Base(path) {
				return listing{m, manifestPath, f}
			}
		}
	}
	return listing{}
}

// verify compares a file with its checksums. If the result has a mismatch, its tail ends there.
func (c *logCheck) verify(l logFile, f io.ReaderAt, size int64) (aof.Verdict, error) {
	v, err := l.manifest.Verify(l.entry, f, size)
	switch {
	case err != nil:
	case v.Mismatch != nil && c.AcceptEdits:
		text := l.manifest.AcceptEdit(l.entry, filepath.Base(l.manifestPath))
		if err := config.ReplaceFile(l.manifestPath, string(text)); err != nil {
			return v, err
		}
		c.say("Accepted the edit of AOF %s (%v)", l.name, v.Mismatch)
		return c.verify(l, f, size)
	case v.Mismatch != nil:
		c.say("0x%16x: %s", v.Mismatch.Offset, v.Mismatch.Reason)
		c.say("If you have edited AOF %s, use the --accept-edits option.", l.name)
		v.Tail = aof.Tail{Synced: v.Mismatch.Offset, End: v.Mismatch.Offset}
	case v.Edited:
		c.say("Warning: AOF %s or its manifest was edited. A node loads it, but prefers an intact copy in its shard.", l.name)
	}
	return v, err
}
