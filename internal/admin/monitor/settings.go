package monitor

import (
	"context"
	"fmt"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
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
	problems, warnings []topology.Problem
	notes              []string
}

func (m *dashboard) checkSettings(v *polledView, now time.Time) {
	c := &m.settings
	select {
	case c.last = <-c.running:
		c.running, c.next = nil, now.Add(max(settingsEvery, 4*m.interval()))
	default:
	}
	if c.running != nil || now.Before(c.next) {
		return
	}
	own, addresses := &topology.View{Flags: v.Flags}, map[*topology.Node]string{}
	for _, n := range v.Nodes {
		switch p := v.polled[n]; {
		case m.current(p, now):
			twin := &topology.Node{Line: n.Line, Addr: n.Addr, LastDB: n.LastDB, Shared: n.Shared}
			own.Nodes, addresses[twin] = append(own.Nodes, twin), m.dialAddress(p)
		case n.Conn == nil && n.Err == nil:
			return // its first reply is on its way
		}
	}
	if len(own.Nodes) > 0 {
		result := make(chan settingsResult, 1)
		c.running = result
		m.start(func() { result <- m.readSettings(own, addresses) })
	}
}

// readSettings runs beside the monitor's goroutine.
func (m *dashboard) readSettings(v *topology.View, addresses map[*topology.Node]string) (r settingsResult) {
	ctx, disconnect := context.WithCancel(m.ctx)
	defer disconnect()
	_, secure := m.source.Entry()
	who := client.Credentials{User: m.source.User, Password: m.source.Password, TLS: secure}
	_ = v.Each(v.Nodes, func(n *topology.Node) error { // the polls report a node that is unreachable
		c, _, err := connect(ctx, addresses[n], m.source, nil)
		if err == nil {
			n.Conn, c.Refusals = c, &m.settings.refusals
		}
		return err
	})
	s := &topology.Access{Ctx: ctx, Who: who, Note: func(format string, args ...any) { r.notes = append(r.notes, fmt.Sprintf(format, args...)) }}
	r.problems, r.warnings = s.SettingProblems(v)
	return r
}
