package monitor

import (
	"fmt"
	"net/netip"
)

// Millis is a duration, or a time since the machine was created. As a time, 0 means never.
type Millis int64

// ConnID identifies a connection. IDs are not reused.
type ConnID uint64

// Ready is what the driver must do, in the order of the fields.
type Ready struct {
	// Save asks to write Directives to disk and to call Saved.
	Save   bool
	Events []Event
	// Crash asks to exit at once, for SENTINEL SIMULATE-FAILURE.
	Crash bool
	Ops   []Op
	// Resolve lists host names. Each lookup must end in Resolved.
	Resolve []string
	// Run lists scripts. Each must end in ScriptExited.
	Run  []ScriptRun
	Kill []ScriptID
}

// Empty reports whether there is nothing to do.
func (r *Ready) Empty() bool {
	return !r.Save && !r.Crash && len(r.Events)+len(r.Ops)+len(r.Resolve)+len(r.Run)+len(r.Kill) == 0
}

// OpKind is the kind of an Op.
type OpKind uint8

const (
	// Dial connects to Addr. It ends in Connected or Disconnected, unless a Close comes first.
	Dial OpKind = iota
	// Send writes the command Args.
	Send
	// Close closes the connection or cancels its dial. The machine ignores later inputs about it.
	Close
)

// Op is an operation on a connection.
type Op struct {
	Kind OpKind
	Conn ConnID
	Addr netip.AddrPort
	Args []string
}

// Level is the log level of an event.
type Level uint8

// The log levels of Redis.
const (
	Debug Level = iota
	Verbose
	Notice
	Warning
)

// Event is a log line. If it has a channel and its level is above Debug, it is also a pub/sub message.
type Event struct {
	Level   Level
	Channel string
	Text    string
}

func (m *Machine) log(level Level, format string, args ...any) {
	m.publish(level, "", fmt.Sprintf(format, args...))
}

func (m *Machine) publish(level Level, channel, text string) {
	m.ready.Events = append(m.ready.Events, Event{level, channel, text})
}

// groupEvent publishes an event and passes warnings to the group's notification script.
func (m *Machine) groupEvent(level Level, channel string, g *group, text string) {
	m.publish(level, channel, text)
	if level == Warning && g.notificationScript != "" {
		m.queueScript(true, g.notificationScript, channel, text)
	}
}

// event publishes an event about an instance.
func (m *Machine) event(level Level, channel string, in *instance) {
	m.groupEvent(level, channel, in.group, m.describe(in))
}

// eventf is like event, with details after the instance.
func (m *Machine) eventf(level Level, channel string, in *instance, format string, args ...any) {
	m.groupEvent(level, channel, in.group, m.describe(in)+" "+fmt.Sprintf(format, args...))
}

const warningPeriod Millis = 60_000

const maxWarnings = 1024 // distinct messages in one period

// warnOnce logs a warning unless the same text was logged in the current period.
func (m *Machine) warnOnce(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if !m.warned[text] && len(m.warned) < maxWarnings {
		m.warned[text] = true
		m.publish(Warning, "", text)
	}
}
