package cli

import (
	"context"
	"strings"
	"sync"
	"time"
)

const settingsEvery = 30 * time.Second

// settingsCheck runs session.settingProblems from time to time.
type settingsCheck struct {
	running  chan settingsResult // nil: it does not
	next     time.Time
	last     settingsResult
	refusals refusals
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
	who := credentials{m.source.User, m.source.Password, secure}
	_ = v.each(v.nodes, func(n *node) error { // the polls report a node that is unreachable
		c, _, err := connect(ctx, addresses[n], secure)
		if err == nil {
			_, err = c.do(loginCommand(m.source)...)
		}
		if err == nil {
			n.conn, c.refusals = c, &m.settings.refusals
		}
		return err
	})
	s := &session{ctx: ctx, o: options{who: who}, out: &printer{notes: &r.notes}}
	r.problems, r.warnings = s.settingProblems(v)
	return r
}

// refusals remembers NOPERM replies for a while, so that repeated checks do not fill ACL LOG.
type refusals struct{ byCommand sync.Map }

const refusalLasts = 10 * time.Minute

// recall returns the reply that a node gave to a command, or "". r may be nil.
func (r *refusals) recall(addr string, args []string) string {
	if r != nil {
		if found, ok := r.byCommand.Load(addr + " " + strings.Join(args, " ")); ok && time.Now().Before(found.(refusal).until) {
			return found.(refusal).text
		}
	}
	return ""
}

func (r *refusals) note(addr string, args []string, reply string) {
	if r != nil && strings.HasPrefix(reply, "NOPERM") {
		r.byCommand.Store(addr+" "+strings.Join(args, " "), refusal{reply, time.Now().Add(refusalLasts)})
	}
}
