package monitor

import (
	"fmt"
	"slices"
)

// ScriptID identifies a queued script.
type ScriptID uint64

// ScriptRun asks to execute Args[0] with the remaining arguments, without a shell.
type ScriptRun struct {
	ID   ScriptID
	Args []string
}

// The limits of Redis.
const (
	maxQueuedScripts  = 256
	maxRunningScripts = 16
	maxScriptAttempts = 10
)

type script struct {
	ScriptRun
	notification bool
	running      bool
	killed       bool
	superseded   bool // a later failover has queued its own client-reconfig-script
	pid          int
	attempts     int
	at           Millis // when it started, or when it may start
}

func (m *Machine) runReconfigScript(g *group, role string, from, to address) {
	if g.reconfigScript != "" {
		m.queueScript(false, g.reconfigScript, g.name, role, "start", m.announced(from), formatInt(from.port), m.announced(to), formatInt(to.port))
	}
}

func (m *Machine) queueScript(notification bool, args ...string) {
	if !notification {
		// A retry for an earlier failover would send clients back to a former primary.
		m.scripts = slices.DeleteFunc(m.scripts, func(s *script) bool {
			if s.notification || s.Args[1] != args[1] {
				return false
			}
			s.superseded = true
			return !s.running && s.attempts > 0
		})
	}
	m.lastScript++
	m.scripts = append(m.scripts, &script{ScriptRun: ScriptRun{m.lastScript, args}, notification: notification})
	if len(m.scripts) <= maxQueuedScripts {
		return
	}
	// Notifications are dropped first.
	i := slices.IndexFunc(m.scripts, func(s *script) bool { return !s.running && s.notification })
	if i < 0 {
		i = slices.IndexFunc(m.scripts, func(s *script) bool { return !s.running })
	}
	m.warnOnce("The script queue is full: dropping the oldest calls of %s", m.scripts[i].Args[0])
	m.scripts = slices.Delete(m.scripts, i, i+1)
}

func (m *Machine) runningScripts() int {
	n := 0
	for _, s := range m.scripts {
		if s.running {
			n++
		}
	}
	return n
}

func (m *Machine) stepScripts() {
	running := m.runningScripts()
	for _, s := range m.scripts {
		switch {
		case !s.running && running < maxRunningScripts && m.due(s.at):
			s.running, s.killed, s.at = true, false, m.now
			s.attempts++
			running++
			m.ready.Run = append(m.ready.Run, s.ScriptRun)
		case s.running && !s.killed && s.pid != 0 && m.due(s.at+m.timers.scriptRuntime):
			s.killed = true
			m.publish(Warning, "-script-timeout", fmt.Sprintf("%s %d", s.Args[0], s.pid))
			m.ready.Kill = append(m.ready.Kill, s.ID)
		}
	}
}

func (m *Machine) scriptIndex(id ScriptID) int {
	return slices.IndexFunc(m.scripts, func(s *script) bool { return s.ID == id })
}

// ScriptStarted reports the process ID of a script.
func (m *Machine) ScriptStarted(id ScriptID, pid int) {
	m.scripts[m.scriptIndex(id)].pid = pid
	m.publish(Debug, "+script-child", formatInt(pid))
}

// ScriptExited reports the end of a script. Exit status 1 and death by a signal cause a retry, with a doubling delay.
func (m *Machine) ScriptExited(id ScriptID, status, signal int) {
	i := m.scriptIndex(id)
	s := m.scripts[i]
	m.publish(Debug, "-script-child", fmt.Sprintf("%d %d %d", s.pid, status, signal))
	s.running, s.pid = false, 0
	if (signal != 0 || status == 1) && s.attempts < maxScriptAttempts && !s.superseded {
		s.at = m.now + m.timers.scriptRetryGap<<(s.attempts-1)
		return
	}
	if signal != 0 || status != 0 {
		m.publish(Warning, "-script-error", fmt.Sprintf("%s %d %d", s.Args[0], signal, status))
	}
	m.scripts = slices.Delete(m.scripts, i, i+1)
}
