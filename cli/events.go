package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/units"
	"clusternode/internal/overview"
	"clusternode/resp"
)

var eventsSubcommand = subcommand{
	name: "events", args: "HOST:PORT", least: 1, most: 2,
	summary: "Show recent failures, elections, migrations and changes",
	description: `Prints recent failures, recoveries, elections and migrations with their causes,
the oldest first. It merges the events of all reachable nodes. A node forgets
its events when it restarts.

A user with @admin also sees who flushed or restored data, and who changed
users, tenants, indexes, functions or settings. To undo a flush, take the time
for 'restore --at' from 'archive flushes', which covers every shard.

The kinds are failure, recovery, election, replica-migration, slot-migration,
autopilot, flush, restore, user, tenant, index, function and setting.

The exit status is 1 if no node reports its events, or if --kind names only
kinds that the user may not see. Redis and Valkey nodes do not record any.`,
	example: "clusternode cluster events 7000\n" +
		"clusternode cluster events 7000 --since 1h --kind flush,restore\n" +
		"clusternode cluster events 7000 --json",
	options: []string{"since", "kind"},
	means:   map[string][2]string{"since": {"TIME", "show only the events from this time on, such as 1h or 10m ago"}},
	run:     runEvents,
}

type eventsResult struct {
	Events []overview.Event `json:"events"` // the oldest first
	Notes  []string         `json:"notes"`  // why the events of some nodes are missing
}

var errNoEvents = errors.New("CLUSTER EVENTS is not supported by Redis, Valkey or older releases of clusternode")

// setKinds reads --kind.
func setKinds(o *options, value string) error {
	known := slices.Concat(overview.ClusterKinds, overview.ChangeKinds)
	for name := range strings.SplitSeq(strings.ToLower(value), ",") {
		kind := overview.EventKind(strings.TrimSpace(name))
		if !slices.Contains(known, kind) {
			return fmt.Errorf("%.100q is not a kind of event. Use one of: %s", name, strings.Trim(fmt.Sprint(known), "[]"))
		}
		o.eventKinds = append(o.eventKinds, kind)
	}
	return nil
}

// eventFilter has the options that select events.
type eventFilter struct {
	since time.Time
	kinds []overview.EventKind // nil for all
}

func (f eventFilter) rejects(e overview.Event) bool {
	last := max(e.Time, e.LastRepeat)
	return time.UnixMilli(last).Before(f.since) || f.kinds != nil && !slices.Contains(f.kinds, e.Kind)
}

// wantsAny reports whether the filter accepts one of the kinds.
func (f eventFilter) wantsAny(kinds []overview.EventKind) bool {
	return f.kinds == nil || slices.ContainsFunc(f.kinds, func(k overview.EventKind) bool { return slices.Contains(kinds, k) })
}

func runEvents(s *session) (any, error) {
	v, err := s.Look(s.target())
	if err != nil {
		return nil, err
	}
	defer v.Close()
	defer context.AfterFunc(s.Ctx, v.Close)()
	read := readEvents(v)
	if s.Ctx.Err() != nil {
		return nil, errors.New("interrupted while reading the events")
	}
	filter := eventFilter{since: s.o.restore.since, kinds: s.o.eventKinds}
	result := eventsResult{Events: read.log.Newest(monitor.MaxMergedEvents), Notes: eventNotes(v.Nodes, read.failures)}
	if len(read.failures) == len(v.Nodes) {
		return nil, fmt.Errorf("no node reported its events:\n%s", strings.Join(result.Notes, "\n"))
	}
	answered := len(v.Nodes) - len(read.failures)
	if filter.wantsAny(overview.ChangeKinds) {
		result.Notes = append(result.Notes, read.changeNotes(answered)...)
	}
	if !filter.wantsAny(overview.ClusterKinds) && len(read.hiding)+len(read.older) == answered {
		return nil, fmt.Errorf("no node reported events of these kinds:\n%s", strings.Join(result.Notes, "\n"))
	}
	recorded := len(result.Events)
	result.Events = slices.DeleteFunc(result.Events, filter.rejects)
	slices.Reverse(result.Events)
	for _, e := range result.Events {
		s.out.sayf("%s  %s", units.FormatLocalTime(time.UnixMilli(e.Time)), e.Kind)
		for _, sentence := range []string{e.Text, e.Cause} {
			s.out.verbatim(topology.CommandIndent + wrapLine(sentence, len(topology.CommandIndent), topology.CommandIndent))
		}
	}
	if recorded == 0 {
		s.out.sayf("No events have been recorded.")
	} else if len(result.Events) == 0 {
		s.out.sayf("No events match the options.")
	}
	for _, note := range result.Notes {
		s.out.warning(note)
	}
	return result, nil
}

// eventReading is what the nodes have replied.
type eventReading struct {
	log      monitor.EventLog
	failures map[*topology.Node]error // why nodes did not report their events
	hiding   []string                 // the addresses of the nodes that leave out their changes for this user
	older    []string                 // those of the nodes that record no changes
}

// readEvents asks all nodes.
func readEvents(v *topology.View) *eventReading {
	r := &eventReading{failures: map[*topology.Node]error{}}
	// Batches bound the memory for replies. Merging in the order of the nodes makes the output repeatable.
	for batch := range slices.Chunk(v.Nodes, 32) {
		replies := make([]resp.Value, len(batch))
		scopes := make([]string, len(batch))
		errs := make([]error, len(batch))
		_ = v.Each(batch, func(n *topology.Node) error { // errors are in errs
			i := slices.Index(batch, n)
			replies[i], scopes[i], errs[i] = askForEvents(n, r.log.Command(n.ID))
			return nil
		})
		for i, n := range batch {
			if errs[i] != nil {
				r.failures[n] = errs[i]
				continue
			}
			r.log.Add(n.ID, replies[i])
			switch scopes[i] {
			case "":
				r.older = append(r.older, n.Addr)
			case overview.ScopeCluster:
				r.hiding = append(r.hiding, n.Addr)
			}
		}
	}
	return r
}

// askForEvents returns the scope "" for a node that records no changes.
func askForEvents(n *topology.Node, command []string) (events resp.Value, scope string, err error) {
	if n.Err != nil {
		return events, "", n.Err
	}
	events, err = n.Conn.Do(command...)
	switch {
	case strings.HasPrefix(strings.ToLower(client.ErrorReply(err)), "err unknown subcommand"):
		return events, "", errNoEvents
	case err != nil:
		return events, "", err
	case events.Type != '*':
		return events, "", &client.ReplyError{Addr: n.Addr, Text: "the reply to CLUSTER EVENTS is not a list"}
	}
	scope, err = n.Conn.Text(monitor.ScopeCommand...)
	if client.ErrorReply(err) != "" {
		return events, "", nil
	}
	return events, scope, err
}

// changeNotes says whose changes are missing. answered is the number of nodes that have reported their events.
func (r *eventReading) changeNotes(answered int) (notes []string) {
	const changes = "Flushes, restores and changes of the configuration"
	if len(r.hiding) > 0 {
		where := " on " + strings.Join(r.hiding, ", ")
		if len(r.hiding) == answered {
			where = ""
		}
		notes = append(notes, changes+" are hidden"+where+", because the user lacks @admin.")
	}
	if len(r.older) > 0 {
		notes = append(notes, changes+" are missing for "+strings.Join(r.older, ", ")+": clusternode 0.4.0 and earlier do not record them.")
	}
	return notes
}

// eventNotes describes the failures. Nodes that refuse for the same reason share a note.
func eventNotes(nodes []*topology.Node, failures map[*topology.Node]error) []string {
	notes := []string{}
	var reasons []string
	addrs := map[string][]string{}
	for _, n := range nodes {
		err := failures[n]
		reason := client.ErrorReply(err)
		if errors.Is(err, errNoEvents) {
			reason = err.Error()
		}
		switch {
		case reason != "":
			if addrs[reason] == nil {
				reasons = append(reasons, reason)
			}
			addrs[reason] = append(addrs[reason], n.Addr)
		case err != nil:
			notes = append(notes, "The events of one node are missing: "+err.Error())
		}
	}
	for _, reason := range reasons {
		notes = append(notes, "The events of "+strings.Join(addrs[reason], ", ")+" are missing: "+reason)
	}
	return notes
}
