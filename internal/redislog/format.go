package redislog

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/encoding/safetext"
)

// The values of log-format and log-timestamp-format, other than the defaults.
const (
	formatJSON       = "json"
	formatLogfmt     = "logfmt"
	timeISO          = "iso8601"
	timeMilliseconds = "milliseconds"
)

// SetFormat takes the values of log-format and log-timestamp-format.
func (l *Logger) SetFormat(format, timeFormat string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.format, l.timeFormat = format, timeFormat
}

// structured reports whether a program expects each line to have fields.
func (l *Logger) structured() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.format == formatJSON || l.format == formatLogfmt
}

func (l *Logger) appendTime(b []byte, now time.Time) []byte {
	switch l.timeFormat {
	case timeISO:
		return now.AppendFormat(b, "2006-01-02T15:04:05.000-07:00")
	case timeMilliseconds:
		return strconv.AppendInt(b, now.UnixMilli(), 10)
	}
	return now.AppendFormat(b, "02 Jan 2006 15:04:05.000")
}

// roleNames are the roles in Valkey's logfmt.
var roleNames = map[Role]string{Primary: "primary", Replica: "replica", Starting: "RDB/AOF", Sentinel: "sentinel"}

func (l *Logger) writeLogfmt(now time.Time, level Level, text string) {
	// Parsers of logfmt reject Go's \x escapes, so safetext escapes first, and only its backslashes are quoted.
	message := logfmtQuoter.Replace(l.withPrefix(safetext.Line(text)))
	l.write(fmt.Appendf(nil, "pid=%d role=%s timestamp=\"%s\" level=%s message=\"%s\"\n",
		l.pid, roleNames[Role(l.role.Load())], l.appendTime(nil, now), level, message))
}

var logfmtQuoter = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func (l *Logger) writeText(now time.Time, level Level, text string) {
	b := fmt.Appendf(l.buf[:0], "%d:%c ", l.pid, l.role.Load())
	b = l.appendTime(b, now)
	b = append(b, ' ', levels[level].mark, ' ')
	b = append(b, l.withPrefix(safetext.Line(text))...)
	b = append(b, '\n')
	l.write(b)
	if cap(b) <= 4096 {
		l.buf = b
	}
}

func (l *Logger) writeJSON(now time.Time, level Level, text string) {
	options := &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: l.jsonAttr}
	h := slog.NewJSONHandler(safetext.NewWriter(writerFunc(l.write)), options)
	r := slog.NewRecord(now, levels[level].slog, text, 0)
	r.AddAttrs(slog.Int("pid", l.pid), slog.String("role", string(rune(l.role.Load()))))
	if l.prefix != "" {
		r.AddAttrs(slog.String("node", l.prefix))
	}
	h.Handle(context.Background(), r)
}

// jsonAttr writes Redis' level names in place of slog's, and the time in the format that was chosen, if any.
func (l *Logger) jsonAttr(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey && (l.timeFormat == timeISO || l.timeFormat == timeMilliseconds) {
		return slog.String(a.Key, string(l.appendTime(nil, a.Value.Time())))
	}
	if a.Key != slog.LevelKey {
		return a
	}
	for _, level := range levels {
		if a.Value.Any() == level.slog {
			return slog.String(slog.LevelKey, level.name)
		}
	}
	return a
}
