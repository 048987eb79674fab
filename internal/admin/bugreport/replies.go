package bugreport

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/units"
	"clusternode/internal/overview"
	"clusternode/resp"
)

// maxRecords bounds each list of a node.
const maxRecords = 2048

var (
	linkFields      = numbers("create-time send-buffer-allocated send-buffer-used").and(word, "direction events").and(nodeID, "node")
	migrationFields = numbers("create_time last_update_time last_ack_time").and(word, "operation state").
			and(nodeID, "source_node target_node").and(slotsText, "slot_ranges")

	// describedEvents are the kinds whose texts are made of addresses, numbers and fixed sentences. The cause of a failed
	// slot migration can quote a key, and the other kinds have the names of nodes, users, tenants and indexes.
	describedEvents = []overview.EventKind{overview.EventFailure, overview.EventRecovery, overview.EventElection, overview.EventReplicaMigration}
)

func elements(reply resp.Value) []resp.Value { return reply.Elems[:min(len(reply.Elems), maxRecords)] }

// filterRecords reads a list of maps.
func filterRecords(reply resp.Value, allowed forms) (records []Fields) {
	for _, record := range elements(reply) {
		records = append(records, allowed.filter(client.FieldTexts(record)))
	}
	return records
}

// filterLatency reads the reply to LATENCY LATEST.
func filterLatency(reply resp.Value) (records []Fields) {
	for _, event := range elements(reply) {
		if f := client.ElementTexts(event); len(f) >= 4 {
			records = append(records, Fields{
				"event": inForm(word, f[0]), "time": formatSecond(event.Elems[1]), "latest_ms": inForm(number, f[2]), "max_ms": inForm(number, f[3]),
			})
		}
	}
	return records
}

func formatSecond(v resp.Value) string { return units.FormatTime(time.Unix(client.IntegerOf(v), 0)) }

// filterSlowLog needs the node's Info.
func (n *Node) filterSlowLog(reply resp.Value, builtin Commands) (entries []Slow) {
	for _, e := range elements(reply) {
		if len(e.Elems) >= 4 {
			entries = append(entries, Slow{formatSecond(e.Elems[1]), client.IntegerOf(e.Elems[2]), n.commandName(client.ElementTexts(e.Elems[3]), builtin)})
		}
	}
	return entries
}

// Commands has the full names of the built-in commands, such as "config|get".
type Commands map[string]bool

// commandName returns only the names of built-in commands and those in the node's command statistics. The new name of a
// renamed command is a secret.
func (n *Node) commandName(args []string, builtin Commands) string {
	for count := min(len(args), 2); count > 0; count-- {
		name := strings.Join(args[:count], "|")
		for _, spelling := range []string{strings.ToLower(name), strings.ToUpper(name)} { // Some modules use upper case.
			if _, counted := n.Info["cmdstat_"+spelling]; counted {
				return spelling
			}
		}
		if builtin[strings.ToLower(name)] {
			return strings.ToLower(name)
		}
	}
	return withheld
}

// describePeer is like a line of CLUSTER NODES, without the optional fields after the address.
func describePeer(l topology.Line) string {
	link := "disconnected"
	if l.Linked {
		link = "connected"
	}
	fields := []string{
		inForm(nodeID, l.ID), fmt.Sprintf("%s@%d", net.JoinHostPort(l.Host, strconv.Itoa(l.Port)), l.Bus), strings.Join(l.Flags, ","),
		cmp.Or(l.Primary, "-"), fmt.Sprint("epoch=", l.Epoch), link, l.Slots.String(),
	}
	for _, slot := range slices.Sorted(maps.Keys(l.Migrating)) {
		fields = append(fields, fmt.Sprintf("[%d->-%s]", slot, inForm(nodeID, l.Migrating[slot])))
	}
	for _, slot := range slices.Sorted(maps.Keys(l.Importing)) {
		fields = append(fields, fmt.Sprintf("[%d-<-%s]", slot, inForm(nodeID, l.Importing[slot])))
	}
	return strings.TrimSpace(strings.Join(fields, " "))
}

func filterEvent(e overview.Event) Event {
	allowed := Event{Time: units.FormatTime(time.UnixMilli(e.Time)), Kind: inForm(word, string(e.Kind))}
	if e.Node != "" {
		allowed.Node = inForm(nodeID, e.Node)
	}
	if slices.Contains(describedEvents, e.Kind) {
		allowed.Text = withoutRegion(e.Text)
		allowed.Cause = withoutRegion(e.Cause)
	}
	return allowed
}

// withoutRegion withholds a sentence that may have the name of a region.
func withoutRegion(text string) string {
	if strings.Contains(strings.ToLower(text), "region") {
		return withheld
	}
	return text
}
