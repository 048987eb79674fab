package monitor

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/internal/overview"
)

// The monitor finds problems with the code of `cluster check`. What the polls show is checked in each round. The
// checks that send further commands run in the background.

// current reports whether a node's last reading is recent.
func (m *dashboard) current(p *polled, now time.Time) bool {
	return p.err == nil && p.last != nil && now.Sub(p.last.at) < 2*m.interval()
}

// polledView is a view of the monitor's readings. Its connections are not open, and must not be used.
type polledView struct {
	topology.View
	polled map[*topology.Node]*polled
}

func (m *dashboard) view(now time.Time) *polledView {
	_, secure := m.source.Entry()
	var flags []string
	if m.source.User != "default" && m.source.User != "" {
		flags = append(flags, "--user", m.source.User)
	}
	if m.source.Password != "" {
		flags = append(flags, "--askpass")
	}
	if secure != nil {
		flags = append(flags, "--tls")
	}
	v := &polledView{topology.View{Flags: flags}, map[*topology.Node]*polled{}}
	if refusesUser(m.entry.err) { // the list of nodes is no longer this user's to see
		return v
	}
	doubted := map[string]bool{}
	for _, p := range m.all() {
		if p.listed == nil {
			continue
		}
		n := &topology.Node{Line: *p.listed, Addr: m.addressOf(p), Err: p.err}
		switch {
		case m.current(p, now):
			n.Line, n.Conn, n.Info, n.Fingerprint = p.last.own, &client.Conn{}, &p.last.info, p.last.fingerprint
			n.ReadInfo(p.last.info)
			n.PrimaryWait = p.last.primaryWait
			n.Offset = client.InfoNumber(p.last.info, "slave_repl_offset")
			for _, id := range p.last.doubted {
				doubted[id] = doubted[id] || !n.Standby // a standby that is cut off doubts all others
			}
		case refusesUser(p.err) && m.entry.last != nil && p.listed.Linked && !p.listed.Has("fail"):
			n.Err, n.Conn, n.Info, n.Fingerprint = nil, &client.Conn{}, new(""), m.entry.last.fingerprint // that is no fault of the cluster
			n.RefusesUser = !strings.HasPrefix(client.ErrorReply(p.err), "NOPERM")
		case p.err == nil && (p.last != nil || now.Sub(p.since) >= monitorEvery):
			n.Err = client.Unreachable(n.Addr, context.DeadlineExceeded)
		}
		v.Nodes, v.polled[n] = append(v.Nodes, n), p
	}
	v.Sort()
	v.MarkWitnesses()
	v.MarkRegions()
	if alive := v.Alive(); len(alive) > 0 { // one list stands for the opinions of all
		alive[0].Peers = slices.Clone(m.topology)
		for i := range alive[0].Peers {
			l := &alive[0].Peers[i]
			l.Linked = l.Linked && !doubted[l.ID]
		}
	}
	return v
}

// problems lists the problems, and then the warnings.
func (m *dashboard) problems(v *polledView, now time.Time) []overview.Problem {
	out := []overview.Problem{}
	if len(v.Alive()) == 0 {
		return out
	}
	v.ReadZones()
	if moves := v.Moves(); moves != m.moves {
		if m.moves != "" {
			m.movedAt = now
		}
		m.moves = moves
	}
	found, weak := v.Diagnose(now.Sub(m.movedAt) < 2*m.interval(), &m.doubts)
	votersLost, votersWeak := v.VoterProblems()
	found, weak = append(found, votersLost...), append(votersWeak, weak...)
	found, weak = m.settled(v, found, weak, now)
	for _, p := range slices.Concat(found, m.settings.last.problems) {
		out = append(out, overviewOf(p, false))
	}
	_, archiveWarnings := v.Archive()
	weak = slices.Concat(weak, v.DurabilityWarnings(v.Durability()), archiveWarnings)
	if !slices.ContainsFunc(v.Alive(), func(n *topology.Node) bool { return *n.Info == "" }) { // else zones only seem to be missing
		weak = append(v.ZoneWarnings(), weak...)
	}
	for _, p := range slices.Concat(m.settings.last.warnings, weak) {
		out = append(out, overviewOf(p, true))
	}
	return out
}

// settled leaves out what nodes disagree on until all have been asked again. They are not asked at the same instant,
// so every slot migration would otherwise show as a problem. The same goes for the warnings that follow a change.
func (m *dashboard) settled(
	v *polledView, problems, warnings []topology.Problem, now time.Time,
) (lastingProblems, lastingWarnings []topology.Problem) {
	oldest, failures := now, false
	for n, p := range v.polled {
		if failures = failures || n.Err != nil; m.current(p, now) && p.last.at.Before(oldest) {
			oldest = p.last.at
		}
	}
	before := m.firstSeen
	m.firstSeen = map[health.Kind]time.Time{}
	isNew := func(p topology.Problem) bool {
		m.firstSeen[p.Kind] = cmp.Or(before[p.Kind], now)
		return !oldest.After(m.firstSeen[p.Kind])
	}
	problems = slices.DeleteFunc(problems, func(p topology.Problem) bool {
		return isNew(p) && topology.Momentary(p.Kind) && (p.Kind != topology.KindUncovered || !failures)
	})
	return problems, slices.DeleteFunc(warnings, func(p topology.Problem) bool {
		return topology.Settling(p.Kind) && isNew(p)
	})
}

// overviewOf separates the commands from the text.
func overviewOf(p topology.Problem, warning bool) overview.Problem {
	out := overview.Problem{Kind: string(p.Kind), Warning: warning, Commands: []string{}}
	steps := stepsOf(capitalized(p.Text))
	var texts []string
	for _, step := range steps {
		texts = append(texts, step.Text)
		out.Commands = append(out.Commands, step.Commands...)
	}
	out.Text = strings.Join(texts, " ")
	if len(steps) > 1 {
		out.Steps = steps
	}
	return out
}

// stepsOf splits a problem's text after each group of commands.
func stepsOf(text string) []overview.Step {
	steps := []overview.Step{{Commands: []string{}}}
	for row := range strings.SplitSeq(text, "\n") {
		last := &steps[len(steps)-1]
		if command, is := strings.CutPrefix(row, topology.CommandIndent); is {
			last.Commands = append(last.Commands, command)
			continue
		}
		if !strings.HasSuffix(row, ":") && !strings.HasSuffix(row, ".") {
			row += "."
		}
		if len(last.Commands) > 0 {
			steps = append(steps, overview.Step{Text: row, Commands: []string{}})
		} else {
			last.Text = strings.TrimSpace(last.Text + " " + row)
		}
	}
	return steps
}

// capitalized is for a text that the command line prints after a tag. A first word with other characters than letters
// is an address or a directive.
func capitalized(text string) string {
	if word, _, _ := strings.Cut(text, " "); word != "" && strings.Trim(word, "abcdefghijklmnopqrstuvwxyz") == "" {
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return text
}
