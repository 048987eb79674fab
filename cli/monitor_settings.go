package cli

import (
	"context"
	"fmt"
	"time"

	"clusternode/internal/admin/client"
)

const settingsEvery = 30 * time.Second

// settingsCheck runs Access.SettingProblems from time to time.
type settingsCheck struct {
	running  chan settingsResult // nil: it does not
	next     time.Time
	last     settingsResult
	refusals client.Refusals
}

type settingsResult struct {
	problems, warnings []problem
	notes              []string
}

func (m *monitor) checkSettings(v *polledView, now time.Time) {
	c := &m.settings
	select {
	case c.last = <-c.running:
		c.running, c.next = nil, now.Add(max(settingsEvery, 4*m.interval()))
	default:
	}
	if c.running != nil || now.Before(c.next) {
		return
	}
	own, addresses := &view{flags: v.flags}, map[*node]string{}
	for _, n := range v.nodes {
		switch p := v.polled[n]; {
		case m.current(p, now):
			twin := &node{line: n.line, addr: n.addr, lastDB: n.lastDB}
			own.nodes, addresses[twin] = append(own.nodes, twin), m.dialAddress(p)
		case n.conn == nil && n.err == nil:
			return // its first reply is on its way
		}
	}
	if len(own.nodes) > 0 {
		result := make(chan settingsResult, 1)
		c.running = result
		m.start(func() { result <- m.readSettings(own, addresses) })
	}
}

// readSettings runs beside the monitor's goroutine.
func (m *monitor) readSettings(v *view, addresses map[*node]string) (r settingsResult) {
	ctx, disconnect := context.WithCancel(m.ctx)
	defer disconnect()
	_, secure := m.source.Entry()
	who := client.Credentials{User: m.source.User, Password: m.source.Password, TLS: secure}
	_ = v.each(v.nodes, func(n *node) error { // the polls report a node that is unreachable
		c, _, err := connect(ctx, addresses[n], secure)
		if err == nil {
			_, err = c.Do(loginCommand(m.source)...)
		}
		if err == nil {
			n.conn, c.Refusals = c, &m.settings.refusals
		}
		return err
	})
	s := &access{ctx: ctx, who: who, note: func(format string, args ...any) { r.notes = append(r.notes, fmt.Sprintf(format, args...)) }}
	r.problems, r.warnings = s.settingProblems(v)
	return r
}
