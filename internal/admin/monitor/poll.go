package monitor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/overview"
	"clusternode/resp"
)

// probe is one of the commands of a poll.
type probe string

const (
	probeNodes      probe = "CLUSTER NODES"
	probeInfo       probe = "INFO"
	probeHealth     probe = "INFO health"
	probeTenants    probe = "INFO tenants"
	probeState      probe = "CLUSTER INFO"
	probeMigrations probe = "CLUSTER GETSLOTMIGRATIONS"
	probeSlowLog    probe = "SLOWLOG GET"
	probeEvents     probe = "CLUSTER EVENTS"
	probeScope      probe = "CLUSTER EVENTS SCOPE"
	probeSearch     probe = "INFO search"
	probeSlots      probe = "CLUSTER SLOT-STATS"
)

// polled is a node that the monitor polls.
type polled struct {
	id     string         // "" for the entry, whose ID may change
	listed *topology.Line // in the monitor's topology; nil until the entry has replied

	// The slow reply of CLUSTER SLOT-STATS has its own connection, so that it does not make the node look stale.
	link, slotsLink pollLink
	end             context.CancelFunc // closes both
	retryAt         time.Time          // after the node has refused the user

	fixedAddr string    // where the user has reached it; "" for the address that it announces
	since     time.Time // when the monitor learned of it
	last      *reading  // the latest successful one, or nil
	err       error     // why there is no later one
	rates     rates
	slots     slotReadings
	refused   map[probe]refusal

	hidesChanges bool // the user lacks @admin there
}

// refusal is an error reply to a probe, which is then left out for a while.
type refusal struct {
	text  string
	until time.Time
}

func (m *poller) newPolled(id string) *polled {
	p := &polled{id: id, since: time.Now(), refused: map[probe]refusal{}}
	ctx, end := context.WithCancel(m.ctx)
	p.end = end
	for _, l := range []*pollLink{&p.link, &p.slotsLink} {
		*l = pollLink{node: p, ctx: ctx, source: m.source, who: m.who, replies: make(chan *reading, 1)}
	}
	return p
}

// question is one poll of a node.
type question struct {
	id, addr string
	probes   []probe
	commands [][]string
	events   []string // its CLUSTER EVENTS
	members  bool     // it wants the whole CLUSTER NODES reply
	slots    bool     // it asks only for CLUSTER SLOT-STATS
}

func (m *poller) slotsQuestion(p *polled) question {
	return question{id: p.id, addr: m.dialAddress(p), slots: true}
}

func (m *poller) question(p *polled, now time.Time) question {
	q := question{id: p.id, addr: m.dialAddress(p), members: p == m.lead}
	if p != m.entry && p.listed.Has("noaddr") {
		q.addr = ""
	}
	add := func(name probe, command ...string) {
		if now.After(p.refused[name].until) {
			q.probes, q.commands = append(q.probes, name), append(q.commands, command)
		}
	}
	add(probeNodes, "CLUSTER", "NODES")
	if m.who != nil {
		add(probeInfo, "INFO")
		if p.listed.Replica() { // for its cluster-node-timeout
			add(probeHealth, "INFO", "health")
		}
		add(probeMigrations, "CLUSTER", "GETSLOTMIGRATIONS")
		return q
	}
	add(probeInfo, "INFO", "server", "clients", "memory", "persistence", "stats", "replication", "commandstats", "cluster", "keyspace", "health", "proxy", "archive")
	if p.last != nil && client.InfoNumber(p.last.info, "cluster_shared_tenants") > 0 {
		add(probeTenants, "INFO", "tenants")
	}
	add(probeSlowLog, "SLOWLOG", "GET", strconv.Itoa(slowLogPerNode))
	q.events = m.events.Command(p.id)
	add(probeEvents, q.events...)
	if p.last != nil && p.refused[probeEvents].text == "" { // it needs the same permission
		add(probeScope, ScopeCommand...)
	}
	if p == m.entry && p.last != nil && p.last.info != "" {
		add(probeSearch, "INFO", "search")
	}
	if p.last == nil || !p.last.own.Replica() {
		add(probeState, "CLUSTER", "INFO")
		add(probeMigrations, "CLUSTER", "GETSLOTMIGRATIONS")
	}
	return q
}

// reading is the result of a poll.
type reading struct {
	at  time.Time
	err error // if set, nothing else is

	skimmed
	topology    []topology.Line // only from the lead
	info        string          // "" if it was refused
	tenants     string          // apart from info, which is searched for each field
	down        bool            // its cluster_state is fail
	migrations  []overview.Migration
	slowLog     []overview.SlowEntry
	slowLogCut  bool // the node may have older entries
	events      resp.Value
	eventsAsked []string // the command that events answers
	scope       string   // "" if it is unknown
	indexes     int64    // only from the entry
	slots       *slotReading
	errors      map[probe]string // of each probe that was sent; "" if it succeeded
}

// take records a reading.
func (m *poller) take(l *pollLink, r *reading) {
	p := l.node
	l.asking = false
	for name, text := range r.errors {
		switch delete(p.refused, name); {
		case isRefusal(text), name == probeScope && strings.HasPrefix(text, "ERR syntax"):
			p.refused[name] = refusal{text, r.at.Add(deniedPause)}
		case text != "":
			p.refused[name] = refusal{text: text}
		}
	}
	if l == &p.slotsLink {
		m.slotsChanged = true
		if p.slots.add(r.slots); r.slots == nil {
			p.slots = slotReadings{}
		}
		return
	}
	if r.err != nil && p.listed != nil && !p.listed.Has("myself") {
		p.fixedAddr = "" // it may have moved
	}
	if p.err = r.err; refusesUser(r.err) {
		p.last, p.slots, p.retryAt = nil, slotReadings{}, r.at.Add(deniedPause)
		m.setHidesChanges(p, true)
	}
	if r.err != nil {
		clear(p.refused)
		return
	}
	if r.own.Replica() {
		maps.DeleteFunc(p.refused, func(name probe, _ refusal) bool {
			return name == probeState || name == probeMigrations || name == probeSlots
		})
	}
	if p == m.lead && r.topology != nil {
		m.topology = r.topology
	}
	m.takeEvents(p, r)
	p.rates.add(r.info, r.at)
	p.last = r
}

// takeEvents merges the events of a reading, unless the user's permissions have changed since it was requested.
func (m *poller) takeEvents(p *polled, r *reading) {
	hid := p.hidesChanges
	if strings.HasPrefix(r.errors[probeEvents], "NOPERM") {
		m.setHidesChanges(p, true)
	} else if _, asked := r.errors[probeScope]; asked {
		m.setHidesChanges(p, r.scope == overview.ScopeCluster)
	}
	if p.hidesChanges == hid && slices.Equal(r.eventsAsked, m.events.Command(p.id)) {
		m.events.Add(p.id, r.events)
	}
	r.events = resp.Value{}
}

func (m *poller) setHidesChanges(p *polled, hides bool) {
	if p.hidesChanges != hides {
		p.hidesChanges = hides
		m.events.ForgetChanges()
	}
}

// isRefusal reports whether an error reply will stay the same when the command is repeated.
func isRefusal(reply string) bool {
	return slices.ContainsFunc([]string{"NOPERM", "WRONGPASS", "NOAUTH", "ERR unknown"}, func(code string) bool { return strings.HasPrefix(reply, code) })
}

func refusesUser(err error) bool { return isRefusal(client.ErrorReply(err)) }

func parseReading(q question, replies []resp.Value) (r *reading, err error) {
	r = &reading{at: time.Now(), errors: map[probe]string{}}
	nodes := replies[0]
	if nodes.IsError() {
		return nil, &client.ReplyError{Addr: q.addr, Text: nodes.Str}
	}
	if r.skimmed, err = skimNodes(nodes.Str); err == nil && q.members {
		r.topology, err = topology.ParseNodes(nodes.Str)
		r.topology = slices.DeleteFunc(r.topology, func(l topology.Line) bool { return l.Has("handshake") })
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", q.addr, err)
	case q.id != "" && r.own.ID != q.id:
		return nil, topology.WrongNode(q.addr, r.own.ID, q.id)
	}
	for i, v := range replies {
		if r.errors[q.probes[i]] = ""; v.IsError() {
			r.errors[q.probes[i]] = v.Str
			continue
		}
		switch q.probes[i] {
		case probeInfo, probeHealth:
			r.info += v.Str
		case probeTenants:
			r.tenants = v.Str
		case probeState:
			r.down = client.InfoField(v.Str, "cluster_state") == "fail"
		case probeMigrations:
			r.migrations = atomicMigrations(v)
		case probeSlowLog:
			r.slowLog = slowEntries(r.own.ID, v)
			r.slowLogCut = len(v.Elems) >= slowLogPerNode
		case probeEvents:
			r.events = v
			r.eventsAsked = q.events
		case probeScope:
			r.scope = v.Str
		case probeSearch:
			r.indexes = client.InfoNumber(v.Str, "search_number_of_indexes")
		}
	}
	return r, nil
}
