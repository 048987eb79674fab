package cli

import (
	"fmt"
	"sync"
	"time"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/units"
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

// startProgress is the Progress callback of the engines that transfer keys.
func (s *session) startProgress(total int) (add func(keys int, doing string), end func()) {
	p := newProgress(s.out, total)
	return p.add, p.end
}

// add counts keys and tells about it if it is time to.
func (p *progress) add(keys int, doing string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done += keys
	p.show(doing, func(elapsed time.Duration) string { return progressText(p.done, p.total, elapsed) })
}

// startStep is a backup.Archive's Step.
func (p *printer) startStep(name string) (add func(done, found int64), end func()) {
	p.sayf("%s ...", name)
	step := newProgress(p, 0)
	var processed, total int64
	return func(done, found int64) {
		step.mu.Lock()
		defer step.mu.Unlock()
		processed += done
		total += found
		step.show(name, func(elapsed time.Duration) string {
			text := units.FormatSize(processed)
			if total >= processed {
				text += " of " + units.FormatSize(total)
			}
			return fmt.Sprintf("%s, %s/s", text, units.FormatSize(int64(float64(processed)/elapsed.Seconds())))
		})
	}, step.end
}

// show prints the state, unless it has just done so. The caller holds p.mu.
func (p *progress) show(doing string, state func(elapsed time.Duration) string) {
	every := showElsewhere
	if p.out.terminal {
		every = showOnTerminal
	}
	now := time.Now()
	if now.Sub(p.shown) < every || p.out.quiet {
		return
	}
	p.shown = now
	text := state(now.Sub(p.began))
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
