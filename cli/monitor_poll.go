package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/overview"
	"clusternode/resp"
	"clusternode/slots"
)

// probe is one of the commands of a poll.
type probe string

const (
	probeNodes      probe = "CLUSTER NODES"
	probeInfo       probe = "INFO"
	probeState      probe = "CLUSTER INFO"
	probeMigrations probe = "CLUSTER GETSLOTMIGRATIONS"
	probeSlowLog    probe = "SLOWLOG GET"
	probeEvents     probe = "CLUSTER EVENTS"
	probeSlots      probe = "CLUSTER SLOT-STATS"
)

// polled is a node that the monitor polls.
type polled struct {
	id     string // "" for the entry, whose ID may change
	listed *line  // in the monitor's topology; nil until the entry has replied

	link    pollLink // belongs to the goroutine that asks, while asking is true
	asking  bool
	replies chan *reading // holds one
	retryAt time.Time     // after the node has refused the user

	since   time.Time // when the monitor learned of it
	last    *reading  // the latest successful one, or nil
	err     error     // why there is no later one
	rates   rates
	slots   slotReadings
	refused map[probe]refusal
}

// refusal is an error reply to a probe, which is then left out for a while.
type refusal struct {
	text  string
	until time.Time
}

func (m *monitor) newPolled(id string) *polled {
	p := &polled{id: id, replies: make(chan *reading, 1), since: time.Now(), refused: map[probe]refusal{}}
	p.link.source = m.source
	p.link.ctx, p.link.end = context.WithCancel(m.ctx)
	return p
}

// question is one poll of a node.
type question struct {
	id, addr string
	probes   []probe
	commands [][]string
}

func (m *monitor) question(p *polled, withSlots bool, now time.Time) question {
	q := question{id: p.id, addr: m.dialAddress(p)}
	add := func(name probe, command ...string) {
		if now.After(p.refused[name].until) {
			q.probes, q.commands = append(q.probes, name), append(q.commands, command)
		}
	}
	add(probeNodes, "CLUSTER", "NODES")
	add(probeInfo, "INFO", "server", "clients", "memory", "stats", "replication", "commandstats", "keyspace")
	add(probeSlowLog, "SLOWLOG", "GET", strconv.Itoa(slowLogPerNode))
	if p.last == nil || !p.last.own.replica() {
		add(probeState, "CLUSTER", "INFO")
		add(probeMigrations, "CLUSTER", "GETSLOTMIGRATIONS")
		if withSlots && p.slots.due(now) {
			add(probeSlots, "CLUSTER", "SLOT-STATS", "SLOTSRANGE", "0", strconv.Itoa(slots.Count-1))
		}
	}
	return q
}

// reading is the result of a poll.
type reading struct {
	at  time.Time
	err error // if set, nothing else is

	skimmed
	topology   []line // only from the entry
	info       string // "" if it was refused
	down       bool   // its cluster_state is fail
	migrations []overview.Migration
	slowLog    []overview.SlowEntry
	events     resp.Value
	slots      *slotReading
	errors     map[probe]string // of each probe that was sent; "" if it succeeded
}

// take records a reading.
func (m *monitor) take(p *polled, r *reading) {
	p.asking, p.err = false, r.err
	if refusesUser(r.err) {
		p.last, p.slots, p.retryAt = nil, slotReadings{}, r.at.Add(deniedPause)
	}
	if r.err != nil {
		return
	}
	for name, text := range r.errors {
		if delete(p.refused, name); isRefusal(text) {
			p.refused[name] = refusal{text, r.at.Add(deniedPause)}
		}
	}
	if p == m.entry {
		m.topology = r.topology
	}
	r.events = resp.Value{}
	p.rates.add(r.info, r.at)
	p.slots.add(r.slots)
	p.last = r
}

// isRefusal reports whether an error reply will stay the same when the command is repeated.
func isRefusal(reply string) bool {
	return slices.ContainsFunc([]string{"NOPERM", "WRONGPASS", "NOAUTH", "ERR unknown"}, func(code string) bool { return strings.HasPrefix(reply, code) })
}

func refusesUser(err error) bool { return isRefusal(errorReply(err)) }

// pollLink is the connection to a polled node.
type pollLink struct {
	ctx    context.Context
	end    context.CancelFunc // may be called from any goroutine
	source overview.Source

	conn       *conn // nil: not connected
	disconnect func()
}

// read polls the node. A connection that the node has closed, as after CLIENT KILL or its timeout, is replaced at once.
func (l *pollLink) read(q question) *reading {
	reused, began := l.conn != nil, time.Now()
	r, err := l.exchange(q)
	if err != nil && reused && errorReply(err) == "" && time.Since(began) < patience {
		r, err = l.exchange(q)
	}
	var reply *replyError
	if errors.As(err, &reply) { // the advice names options of the command line
		text, _, _ := strings.Cut(reply.text, "; ")
		err = &replyError{reply.addr, text}
	}
	if err != nil {
		return &reading{at: time.Now(), err: err}
	}
	return r
}

func (l *pollLink) exchange(q question) (r *reading, err error) {
	if l.conn != nil && l.conn.addr != q.addr {
		l.close()
	}
	if l.conn == nil {
		if l.conn, l.disconnect, err = connect(l.ctx, q.addr, l.source); err != nil {
			return nil, err
		}
	}
	replies, err := l.conn.exchange(patience, q.commands)
	if err == nil {
		r, err = parseReading(q, replies)
	}
	if err != nil {
		l.close()
	}
	return r, err
}

func (l *pollLink) close() {
	l.disconnect()
	l.conn = nil
}

func parseReading(q question, replies []resp.Value) (r *reading, err error) {
	r = &reading{at: time.Now(), errors: map[probe]string{}}
	nodes := replies[0]
	if nodes.IsError() {
		return nil, &replyError{q.addr, nodes.Str}
	}
	if r.skimmed, err = skimNodes(nodes.Str); err == nil && q.id == "" {
		r.topology, err = parseNodes(nodes.Str)
		r.topology = slices.DeleteFunc(r.topology, func(l line) bool { return l.has("handshake") })
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", q.addr, err)
	case q.id != "" && r.own.ID != q.id:
		return nil, wrongNode(q.addr, r.own.ID, q.id)
	}
	for i, v := range replies {
		if r.errors[q.probes[i]] = ""; v.IsError() {
			r.errors[q.probes[i]] = v.Str
			continue
		}
		switch q.probes[i] {
		case probeInfo:
			r.info = v.Str
		case probeState:
			r.down = infoField(v.Str, "cluster_state") == "fail"
		case probeMigrations:
			r.migrations = atomicMigrations(v)
		case probeSlowLog:
			r.slowLog = slowEntries(r.own.ID, v)
		case probeEvents:
			r.events = v
		case probeSlots:
			r.slots = parseSlotStats(v, r.at)
		}
	}
	return r, nil
}
