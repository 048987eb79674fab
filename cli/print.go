package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"clusternode/internal/encoding/safetext"
)

// printer writes for people: to standard output what happens and what is wrong with the cluster, to standard error questions and why a run has
// failed. With --json standard output has one object and nothing else, with --quiet nothing that is well is printed.
type printer struct {
	out, err io.Writer // both escape control characters, because most text comes from nodes
	raw      io.Writer // standard output, for our own terminal control sequences
	json     bool
	quiet    bool
	terminal bool // colours, and progress that overwrites itself
	recorded bool // there were JSON objects already

	keyboard io.Reader // standard input if standard output is a terminal, otherwise nil

	outLost  atomic.Bool // a write to standard output has failed
	waitNote sync.Mutex
}

// lossDetector notes a failed write.
type lossDetector struct {
	w    io.Writer
	lost *atomic.Bool
}

func (d lossDetector) Write(p []byte) (int, error) {
	n, err := d.w.Write(p)
	if err != nil {
		d.lost.Store(true)
	}
	return n, err
}

func newPrinter(std Streams, o options) *printer {
	p := &printer{
		err: safetext.NewWriter(std.Err), raw: std.Out,
		json: o.json, quiet: o.quiet || o.json, terminal: isTerminal(std.Out) && std.Getenv("NO_COLOR") == "" && std.Getenv("TERM") != "dumb",
	}
	p.out = safetext.NewWriter(lossDetector{std.Out, &p.outLost})
	if isTerminal(std.Out) {
		p.keyboard = std.In
	}
	return p
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	st, err := f.Stat()
	return err == nil && st.Mode()&os.ModeCharDevice != 0
}

const (
	red    = "31"
	green  = "32"
	yellow = "33"
)

func (p *printer) coloured(colour, text string) string {
	if !p.terminal {
		return text
	}
	return "\x1b[" + colour + "m" + text + "\x1b[0m"
}

// sayf prints a line about what happens.
func (p *printer) sayf(format string, args ...any) {
	if !p.quiet {
		p.verbatim(wrap(safetext.Lines(fmt.Sprintf(format, args...))))
	}
}

// verbatim prints data, which must not be wrapped.
func (p *printer) verbatim(text string) {
	if !p.quiet {
		fmt.Fprintln(p.out, text)
	}
}

// tagged prints a message after a coloured tag.
func (p *printer) tagged(colour, tag, text string) {
	fmt.Fprintln(lossDetector{p.raw, &p.outLost}, p.coloured(colour, tag)+strings.TrimPrefix(wrap(tag+" "+safetext.Lines(text)), tag))
}

// okf prints a line about something that is well.
func (p *printer) okf(format string, args ...any) {
	if !p.quiet {
		p.tagged(green, "[OK]", fmt.Sprintf(format, args...))
	}
}

// problem prints a line about something that is not.
func (p *printer) problem(text string) {
	if !p.json {
		p.tagged(red, "[ERR]", text)
	}
}

// warning prints a risk that does not affect the exit status.
func (p *printer) warning(text string) {
	if !p.quiet {
		p.tagged(yellow, "[WARNING]", text)
	}
}

// warnAlways prints a warning, with --json and --quiet to standard error.
func (p *printer) warnAlways(text string) {
	if p.warning(text); p.quiet {
		p.prompt("Warning: " + text + "\n")
	}
}

// prompt asks on standard error, so that standard output can go to a file.
func (p *printer) prompt(text string) { fmt.Fprint(p.err, wrap(text)) }

// waiting says why a subcommand waits. It may be called concurrently.
func (p *printer) waiting(why error) {
	p.waitNote.Lock()
	defer p.waitNote.Unlock()
	p.prompt("Waiting for a temporary error to pass: " + safetext.Line(safetext.HideCredentials(why.Error())) + "\n")
}

// table prints rows in columns.
func (p *printer) table(head string, rows [][]string) {
	if !p.quiet {
		fmt.Fprint(p.out, columns(head, rows))
	}
}

// record prints one of many results: as a line of JSON, or as text for people.
func (p *printer) record(result any, text string) {
	if !p.json {
		p.sayf("%s", text)
		return
	}
	p.recorded = true
	if err := json.NewEncoder(p.out).Encode(result); err != nil {
		p.prompt(err.Error() + "\n")
	}
}

// result ends a run.
func (p *printer) result(result any, err error) {
	if p.json && !p.recorded {
		if result == nil {
			result = map[string]bool{"ok": err == nil}
			if err != nil {
				result = map[string]string{"error": safetext.HideCredentials(err.Error())}
			}
		}
		e := json.NewEncoder(p.out)
		e.SetIndent("", "  ")
		if bad := e.Encode(result); bad != nil && err == nil {
			err = bad
		}
	}
	if err != nil {
		fmt.Fprintln(p.err, wrap("clusternode cluster: "+safetext.Lines(safetext.HideCredentials(err.Error()))))
	}
}
