package replay

import (
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// As in Redis, the loader continues after a failed command or an incomplete last write, and reports them only in its log.
var (
	failedLine    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`sending an error to its AOF-loading-client: (.+)`) })
	truncatedLine = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`Truncating the AOF .* at offset (\d+) !!!`) })
	indexLine     = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^Skipped (the search index|FT\.)`) })
)

// maxIndexWarnings bounds loadReport.indexes.
const maxIndexWarnings = 100

// loadReport is what the warnings of a server say.
type loadReport struct {
	failure    string // the error of the first command that failed
	truncated  bool
	validBytes int64    // of the last file, if it was truncated
	indexes    []string // the warnings about skipped search indexes
	last       string   // the latest warning
}

// loadLog receives the log of a server, one entry per Write.
type loadLog struct {
	mu    sync.Mutex
	found loadReport
}

func (l *loadLog) Write(entry []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, text, _ := strings.Cut(strings.TrimSpace(string(entry)), " # ")
	l.found.last = text
	if m := failedLine().FindStringSubmatch(text); m != nil && l.found.failure == "" {
		l.found.failure = m[1]
	}
	if m := truncatedLine().FindStringSubmatch(text); m != nil {
		l.found.truncated = true
		l.found.validBytes, _ = strconv.ParseInt(m[1], 10, 64) // The server has printed an int64.
	}
	if indexLine().MatchString(text) && len(l.found.indexes) < maxIndexWarnings {
		warning, _, _ := strings.Cut(text, ". All keys are loaded")
		l.found.indexes = append(l.found.indexes, warning)
	}
	return len(entry), nil
}

func (l *loadLog) report() loadReport {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.found
}
