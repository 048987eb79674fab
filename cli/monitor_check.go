package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"clusternode/internal/overview"
)

// The monitor finds problems with the code of `cluster check`. What the polls show is checked in each round. The
// checks that send further commands run in the background.

// current reports whether a node's last reading is recent.
func (m *monitor) current(p *polled, now time.Time) bool {
	return p.err == nil && p.last != nil && now.Sub(p.last.at) < 2*m.interval()
}

// polledView is a view of the monitor's readings. Its connections are not open, and must not be used.
type polledView struct {
	view
	polled map[*node]*polled
}

func (m *monitor) view(now time.Time) *polledView {
	_, secure := m.source.Entry()
	o := options{who: credentials{pass: m.source.Password}, tls: tlsOptions{on: secure != nil}}
	if m.source.User != "default" {
		o.who.user = m.source.User
	}
	v := &polledView{view{flags: connectionFlags(o, func(string) string { return "" })}, map[*node]*polled{}}
	doubted := map[string]bool{}
	for _, p := range m.all() {
		if p.listed == nil {
			continue
		}
		n := &node{line: *p.listed, addr: m.addressOf(p), err: p.err}
		switch {
		case m.current(p, now):
			n.line, n.conn, n.info, n.fingerprint = p.last.own, &conn{}, &p.last.info, p.last.fingerprint
			n.readInfo(p.last.info)
			n.offset = InfoNumber(p.last.info, "slave_repl_offset")
			for _, id := range p.last.doubted {
				doubted[id] = true
			}
		case p.err == nil && (p.last != nil || now.Sub(p.since) >= monitorEvery):
			n.err = unreachable(n.addr, context.DeadlineExceeded)
		}
		v.nodes, v.polled[n] = append(v.nodes, n), p
	}
	v.sort()
	if alive := v.alive(); len(alive) > 0 { // one list stands for the opinions of all
		alive[0].peers = slices.Clone(m.topology)
		for i := range alive[0].peers {
			l := &alive[0].peers[i]
			l.Linked = l.Linked && !doubted[l.ID]
		}
	}
	return v
}

// problems lists the problems, and then the warnings.
func (m *monitor) problems(v *polledView) []overview.Problem {
	v.readZones()
	waiting, weak := v.durabilityProblems(v.durability())
	settled := m.settled(v, v.problems())
	out := []overview.Problem{}
	for _, p := range slices.Concat(settled, v.divergedProblems(), waiting, m.settings.last.problems) {
		out = append(out, p.overview(false))
	}
	for _, p := range slices.Concat(m.settings.last.warnings, v.zoneWarnings(), weak) {
		out = append(out, p.overview(true))
	}
	return out
}

// settled leaves out what nodes disagree on for a single round. They are not asked at the same instant, so every
// slot migration would otherwise show as a problem.
func (m *monitor) settled(v *polledView, found []problem) []problem {
	before, failures := m.lastKinds, slices.ContainsFunc(v.nodes, func(n *node) bool { return n.err != nil })
	m.lastKinds = map[string]bool{}
	return slices.DeleteFunc(found, func(p problem) bool {
		m.lastKinds[p.Kind] = true
		return !before[p.Kind] && (p.Kind == kindDisagreement || p.Kind == kindOwners || p.Kind == kindOpen || p.Kind == kindUncovered && !failures)
	})
}

// overview separates the commands from the text.
func (p problem) overview(warning bool) overview.Problem {
	out := overview.Problem{Kind: p.Kind, Warning: warning, Commands: []string{}}
	var text []string
	for row := range strings.SplitSeq(p.Text, "\n") {
		switch command, is := strings.CutPrefix(row, commandIndent); {
		case is:
			out.Commands = append(out.Commands, command)
		case strings.HasSuffix(row, ":") || strings.HasSuffix(row, "."):
			text = append(text, row)
		default:
			text = append(text, row+".")
		}
	}
	out.Text = strings.Join(text, " ")
	return out
}

const (
	settingsEvery = 30 * time.Second
	// settingsEveryIfRefused limits the entries in ACL LOG.
	settingsEveryIfRefused = 10 * time.Minute
)

// settingsCheck runs session.settingProblems from time to time.
type settingsCheck struct {
	running chan settingsResult // nil: it does not
	next    time.Time
	last    settingsResult
}

type settingsResult struct {
	problems, warnings []problem
	notes              []string
}

func (m *monitor) checkSettings(v *polledView, now time.Time) {
	c := &m.settings
	select {
	case c.last = <-c.running:
		if c.running, c.next = nil, now.Add(max(settingsEvery, 4*m.interval())); len(c.last.notes) > 0 {
			c.next = now.Add(settingsEveryIfRefused)
		}
	default:
	}
	if c.running != nil || now.Before(c.next) || len(v.alive()) == 0 {
		return
	}
	own, addresses := &view{flags: v.flags}, map[*node]string{}
	for _, n := range v.alive() {
		twin := &node{line: n.line, addr: n.addr, lastDB: n.lastDB}
		own.nodes, addresses[twin] = append(own.nodes, twin), m.dialAddress(v.polled[n])
	}
	result := make(chan settingsResult, 1)
	c.running = result
	m.tasks.Go(func() { result <- readSettings(m.ctx, m.source, own, addresses) })
}

func readSettings(ctx context.Context, source overview.Source, v *view, addresses map[*node]string) (r settingsResult) {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	_ = v.each(v.nodes, func(n *node) (err error) { // the polls report a node that is unreachable
		n.conn, _, err = connect(ctx, addresses[n], source)
		return err
	})
	_, secure := source.Entry()
	s := &session{ctx: ctx, o: options{who: credentials{source.User, source.Password, secure}}, out: &printer{notes: &r.notes}}
	r.problems, r.warnings = s.settingProblems(v)
	return r
}
