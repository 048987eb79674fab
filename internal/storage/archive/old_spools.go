package archive

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// A spool's directory is named spoolPrefix and then "base", or the digest of its URL.
	spoolPrefix = "spool-"
	baseSpool   = spoolPrefix + "base"
	// The spool of another URL is kept for archive-retention, and at least this long, because that directive may be wrong too.
	minOldSpoolAge = 7 * 24 * time.Hour
)

// spoolURLs returns the digests of the URLs that have a spool.
func spoolURLs(dir string) (urls []string) {
	entries, _ := os.ReadDir(dir) // it may not exist yet
	for _, e := range entries {
		if url, ok := strings.CutPrefix(e.Name(), spoolPrefix); ok && e.Name() != baseSpool {
			urls = append(urls, url)
		}
	}
	return urls
}

// dropUselessSpools removes an unfinished base, and the spools of other URLs that have never worked. No restore point needs
// those, because their store has no base. It returns inUse, or all URLs with a spool if that is nil, which means unknown.
func dropUselessSpools(dir, own string, inUse []string) []string {
	os.RemoveAll(filepath.Join(dir, baseSpool))
	if inUse == nil {
		return append([]string{}, spoolURLs(dir)...)
	}
	for _, url := range spoolURLs(dir) {
		if url != own && !slices.Contains(inUse, url) {
			os.RemoveAll(filepath.Join(dir, spoolPrefix+url))
		}
	}
	return inUse
}

// checkOldSpools removes the spools of other URLs whose restore points have expired, and reports the rest.
func checkOldSpools(dir, own string, retention time.Duration) error {
	var kept []string
	for _, url := range spoolURLs(dir) {
		path := filepath.Join(dir, spoolPrefix+url)
		info, err := os.Stat(path)
		if url == own || err != nil || os.Remove(path) == nil { // that works if it is empty
			continue
		}
		until := info.ModTime().Add(max(retention, minOldSpoolAge))
		if time.Now().Before(until) || os.RemoveAll(path) != nil {
			kept = append(kept, fmt.Sprintf("%s until %s", path, until.UTC().Format(time.RFC3339)))
		}
	}
	if kept == nil {
		return nil
	}
	return fmt.Errorf("they are kept in %s", strings.Join(kept, ", and in "))
}
