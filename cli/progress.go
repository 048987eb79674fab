package cli

import (
	"fmt"
	"sync"
	"time"

	"clusternode/internal/encoding/safetext"
)

// progress tells how far long work is, with its rate and the time left. On a terminal one line is written over and over, elsewhere a line comes
// now and then.
type progress struct {
	out   *printer
	total int // keys
	began time.Time

	mu    sync.Mutex // guards what follows
	done  int
	shown time.Time
}

const (
	showOnTerminal = 200 * time.Millisecond
	showElsewhere  = 10 * time.Second
)

func newProgress(out *printer, total int) *progress {
	now := time.Now()
	return &progress{out: out, total: total, began: now, shown: now}
}

// startProgress is a backup.Progress.
func (s *session) startProgress(total int) (add func(keys int, doing string), end func()) {
	p := newProgress(s.out, total)
	return p.add, p.end
}

// add counts keys and tells about it if it is time to.
func (p *progress) add(keys int, doing string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done += keys
	every := showElsewhere
	if p.out.terminal {
		every = showOnTerminal
	}
	now := time.Now()
	if now.Sub(p.shown) < every || p.out.quiet {
		return
	}
	p.shown = now
	text := progressText(p.done, p.total, now.Sub(p.began))
	if full := safetext.Line(doing) + ": " + text; textWidth(full) < lineWidth { // A wrapped line cannot be overwritten.
		text = full
	}
	if p.out.terminal {
		fmt.Fprint(p.out.raw, "\r\x1b[K", text)
		return
	}
	p.out.sayf("%s", text)
}

// end clears the line.
func (p *progress) end() {
	if p.out.terminal && !p.out.quiet {
		fmt.Fprint(p.out.raw, "\r\x1b[K")
	}
}

// progressText is "1200 of 5000 keys, 600 keys/s, 6s left".
func progressText(done, total int, elapsed time.Duration) string {
	rate := float64(done) / elapsed.Seconds()
	text := fmt.Sprintf("%d of %d keys, %.0f keys/s", done, total, rate)
	if done > 0 && done <= total {
		left := time.Duration(float64(total-done) / rate * float64(time.Second))
		text += ", " + left.Round(time.Second).String() + " left"
	}
	return text
}
