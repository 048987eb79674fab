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
	"clusternode/internal/overview"
	"clusternode/resp"
)

var eventsSubcommand = subcommand{
	name: "events", args: "HOST:PORT", least: 1, most: 2,
	summary: "Show recent failures, elections and migrations",
	description: `Prints recent failures, recoveries, elections, replica migrations and slot
migrations with their causes, the oldest first and in local time. It merges
the events of all reachable nodes. A node forgets its events when it restarts.

The exit status is 1 if no node reports its events. Redis and Valkey nodes do
not record any.`,
	example: "clusternode cluster events 7000\n" +
		"clusternode cluster events 7000 --json",
	run: runEvents,
}

type eventsResult struct {
	Events []overview.Event `json:"events"` // the oldest first
	Notes  []string         `json:"notes"`  // why the events of some nodes are missing
}

var errNoEvents = errors.New("CLUSTER EVENTS is not supported by Redis, Valkey or older releases of clusternode")

func runEvents(s *session) (any, error) {
	v, err := s.Look(s.target())
	if err != nil {
		return nil, err
	}
	defer v.Close()
	defer context.AfterFunc(s.Ctx, v.Close)()
	log, failures := readEvents(v)
	if s.Ctx.Err() != nil {
		return nil, errors.New("interrupted while reading the events")
	}
	result := eventsResult{Events: log.Newest(monitor.MaxMergedEvents), Notes: eventNotes(v.Nodes, failures)}
	if len(failures) == len(v.Nodes) {
		return nil, fmt.Errorf("no node reported its events:\n%s", strings.Join(result.Notes, "\n"))
	}
	slices.Reverse(result.Events)
	for _, e := range result.Events {
		s.out.sayf("%s  %s", time.UnixMilli(e.Time).Format(time.DateTime+".000"), e.Kind)
		for _, sentence := range []string{e.Text, e.Cause} {
			s.out.verbatim(topology.CommandIndent + wrapLine(sentence, len(topology.CommandIndent), topology.CommandIndent))
		}
	}
	if len(result.Events) == 0 {
		s.out.sayf("No events have been recorded.")
	}
	for _, note := range result.Notes {
		s.out.warning(note)
	}
	return result, nil
}

// readEvents asks all nodes, and returns why some did not report their events.
func readEvents(v *topology.View) (*monitor.EventLog, map[*topology.Node]error) {
	log, failures := new(monitor.EventLog), map[*topology.Node]error{}
	// Batches bound the memory for replies. Merging in the order of the nodes makes the output repeatable.
	for batch := range slices.Chunk(v.Nodes, 32) {
		replies, errs := make([]resp.Value, len(batch)), make([]error, len(batch))
		_ = v.Each(batch, func(n *topology.Node) error { // errors are in errs
			i := slices.Index(batch, n)
			if errs[i] = n.Err; n.Err == nil {
				replies[i], errs[i] = n.Conn.Do(log.Command(n.ID)...)
			}
			return nil
		})
		for i, n := range batch {
			switch {
			case strings.HasPrefix(strings.ToLower(client.ErrorReply(errs[i])), "err unknown subcommand"):
				failures[n] = errNoEvents
			case errs[i] != nil:
				failures[n] = errs[i]
			case replies[i].Type != '*':
				failures[n] = &client.ReplyError{Addr: n.Addr, Text: "the reply to CLUSTER EVENTS is not a list"}
			default:
				log.Add(n.ID, replies[i])
			}
		}
	}
	return log, failures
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
