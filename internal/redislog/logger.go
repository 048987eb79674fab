package redislog

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
)

// Options of a Logger.
type Options struct {
	Level  Level
	Role   Role      // zero: Starting
	File   string    // absolute path; "" writes to Out
	Out    io.Writer // nil: standard output
	Prefix string    // which of several nodes in this process speaks
	Syslog *SyslogOptions

	Format, TimeFormat string // see SetFormat
}

// Logger writes log lines.
type Logger struct {
	level  atomic.Int32
	role   atomic.Int32
	hides  atomic.Bool // hide-user-data-from-log
	file   string
	prefix string
	now    func() time.Time
	pid    int
	watch  vfs.Stopwatch // see DiskWait

	mu  sync.Mutex // guards what follows, held for one line
	out io.Writer  // used if file is ""
	sys syslogWriter
	buf []byte

	format, timeFormat string // see SetFormat

	crashes bool // see LogCrashes
}

// New makes a Logger. It never fails: a syslog that cannot be reached is
// reported as a warning in the log itself.
func New(o Options) *Logger {
	l := &Logger{file: o.File, prefix: o.Prefix, now: time.Now, pid: os.Getpid(), out: o.Out}
	if l.out == nil {
		l.out = os.Stdout
	}
	if o.Role == 0 {
		o.Role = Starting
	}
	l.SetLevel(o.Level)
	l.SetRole(o.Role)
	l.SetFormat(o.Format, o.TimeFormat)
	if o.Syslog != nil {
		sys, err := dialSyslog(*o.Syslog)
		if err != nil {
			l.Warning("Can't log to syslog: %v", err)
		} else {
			l.sys = sys
		}
	}
	return l
}

// Close ends the connection to syslog. The Logger must not be used any more.
func (l *Logger) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.sys != nil {
		l.sys.Close()
		l.sys = nil
	}
}

// SetLevel drops lines below the level from now on.
func (l *Logger) SetLevel(level Level) { l.level.Store(int32(level)) }

// SetRole changes the letter behind the process id.
func (l *Logger) SetRole(r Role) { l.role.Store(int32(r)) }

// Enabled reports whether a line of the level would be written, for callers
// whose arguments are costly.
func (l *Logger) Enabled(level Level) bool { return level >= Level(l.level.Load()) }

// Debug writes a line that only developers want.
func (l *Logger) Debug(format string, args ...any) { l.Log(Debug, format, args...) }

// Verbose writes a line of rare but not important events.
func (l *Logger) Verbose(format string, args ...any) { l.Log(Verbose, format, args...) }

// Notice writes a line that belongs into a production log.
func (l *Logger) Notice(format string, args ...any) { l.Log(Notice, format, args...) }

// Warning writes a line that must not be missed.
func (l *Logger) Warning(format string, args ...any) { l.Log(Warning, format, args...) }

// maxMessage bounds a message, which may quote a key or a reply of any length.
const maxMessage = 8 << 10

// Log writes a line of the given level. The arguments may come from clients and
// peers: control characters are escaped and echoed passwords are removed.
func (l *Logger) Log(level Level, format string, args ...any) {
	if !l.Enabled(level) {
		return
	}
	text := fmt.Sprintf(format, args...)
	if l.hides.Load() {
		text = formatWithoutUserData(format, args)
	}
	text = strings.TrimRight(text, "\n")
	if len(text) > maxMessage {
		text = text[:maxMessage] + "..."
	}
	text = safetext.HideCredentials(text)
	now := l.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch l.format {
	case formatJSON:
		l.writeJSON(now, level, text)
	case formatLogfmt:
		l.writeLogfmt(now, level, text)
	default:
		l.writeText(now, level, text)
	}
	if l.sys != nil {
		sendSyslog(l.sys, level, l.withPrefix(safetext.Line(text)))
	}
}

// Raw writes text as it is, for the logo; in a structured format it is a notice.
func (l *Logger) Raw(text string) {
	if l.structured() {
		l.Notice("%s", text)
		return
	}
	if !l.Enabled(Notice) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.write([]byte(strings.TrimRight(text, "\n") + "\n"))
}

func (l *Logger) withPrefix(text string) string {
	if l.prefix == "" {
		return text
	}
	return "[" + l.prefix + "] " + text
}

type writerFunc func([]byte) error

func (f writerFunc) Write(b []byte) (int, error) { return len(b), f(b) }

// write sends one line to the sink. The file is opened for every line, as Redis
// does: it may be rotated by renaming it at any time. A line that cannot be
// written is lost; there is nobody to tell.
func (l *Logger) write(b []byte) error {
	if l.file == "" {
		_, err := l.out.Write(b)
		return err
	}
	defer l.watch.Start().Stop()
	f, err := l.openFile()
	if err != nil {
		return err
	}
	if l.crashes {
		l.directCrashes(f)
	}
	_, err = f.Write(b)
	if e := f.Close(); err == nil {
		err = e
	}
	return err
}

func (l *Logger) openFile() (*os.File, error) {
	return os.OpenFile(l.file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, filemode.File)
}

// DiskWait returns how long the running write to the log file has taken, or 0 if there is none.
func (l *Logger) DiskWait() time.Duration { return l.watch.Elapsed() }
