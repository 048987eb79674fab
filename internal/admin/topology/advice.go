package topology

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/errtext"
	"clusternode/slots"
)

// CommandIndent starts a line that holds a command to paste. Such a line is never wrapped.
const CommandIndent = "    "

var shellSafe = regexp.MustCompile(`^[\w@%+:,./-]+$`)

// CommandLine formats a subcommand on a line of its own, ready to paste into a shell.
func CommandLine(flags []string, subcommand string, args ...string) string {
	return shellLine(slices.Concat([]string{"clusternode", "cluster", subcommand}, flags, args))
}

// nodeCommand formats a Redis command for one node. redis-cli has the same connection options.
func (v *View) nodeCommand(n *Node, command ...string) string {
	host, port, _ := net.SplitHostPort(n.Addr)
	return shellLine(slices.Concat([]string{"redis-cli", "-h", host, "-p", port}, v.Flags, command))
}

func shellLine(words []string) string { return "\n" + CommandIndent + ShellCommand(words) }

// ShellCommand quotes words for a shell, in place, and joins them.
func ShellCommand(words []string) string {
	for i, word := range words {
		if !shellSafe.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

// Command formats a subcommand whose first argument is a reachable node of the cluster.
func (v *View) Command(subcommand string, args ...string) string {
	entry := v.Nodes[0]
	if alive := v.Alive(); len(alive) > 0 {
		entry = alive[0]
	}
	return CommandLine(v.Flags, subcommand, append([]string{entry.Addr}, args...)...)
}

// fixAdvice recommends fix, which refuses to run while a primary with slots is unreachable.
func (v *View) fixAdvice() string {
	if len(v.LostPrimaries()) > 0 {
		return "Recover the unreachable primaries first, then run:" + v.Command("fix")
	}
	return "To review and apply a repair, run:" + v.Command("fix")
}

// createAdvice is for an empty node that is alone. After fix it would own all slots, and create would refuse it.
func (v *View) createAdvice() string {
	addr := v.Nodes[0].Addr
	return "This node belongs to no cluster yet. Create one from empty nodes, or add it to an existing one:" +
		CommandLine(v.Flags, "create", addr, "HOST:PORT", "HOST:PORT") + CommandLine(v.Flags, "add-node", addr, "HOST:PORT")
}

// lostSlots returns the slots of an unreachable node that no reachable primary has taken over.
func (v *View) lostSlots(n *Node) *slots.Set {
	lost := n.Slots
	for _, p := range v.Primaries() {
		lost.Subtract(&p.Slots)
	}
	return &lost
}

// LostPrimaries returns the unreachable primaries that still own slots.
func (v *View) LostPrimaries() []*Node {
	return v.Filter(func(n *Node) bool { return n.Conn == nil && !n.Replica() && !v.lostSlots(n).Empty() })
}

// Successor returns the reachable replica of n with the highest replication offset, or nil.
func (v *View) Successor(n *Node) *Node {
	replicas := v.Filter(func(r *Node) bool { return r.Primary == n.ID && r.Conn != nil })
	if len(replicas) == 0 {
		return nil
	}
	return slices.MaxFunc(replicas, func(a, b *Node) int { return cmp.Compare(a.Offset, b.Offset) })
}

// readOffsets fetches the replication offsets that successor compares. A replica that gives none ranks last.
func (v *View) readOffsets() {
	for _, p := range v.LostPrimaries() {
		for _, r := range v.ReplicasOf(p.ID) {
			if r.Conn != nil {
				info, _ := r.Conn.Text("INFO", "replication")
				r.Offset = client.InfoNumber(info, "slave_repl_offset")
			}
		}
	}
}

// recheckLinks queries the nodes again while they claim a link to an unreachable node. Redis reports a link as
// connected for a moment during each attempt to reconnect.
func (v *View) recheckLinks() {
	for range 3 {
		if !slices.ContainsFunc(v.Nodes, func(n *Node) bool { return n.Conn == nil && v.SeenAlive(n) }) {
			return
		}
		time.Sleep(PollEvery)
		for _, n := range v.Alive() {
			if err := n.Refresh(); err != nil {
				n.Conn.Close()
				n.Conn, n.Err = nil, err
			}
		}
	}
}

// SeenAlive reports whether the reachable nodes that know n all have a bus link to it and do not suspect a failure.
func (v *View) SeenAlive(n *Node) (known bool) {
	for _, other := range v.Alive() {
		for _, l := range other.Peers {
			if l.ID != n.ID {
				continue
			}
			if !l.Linked || l.Has("fail") || l.Has("fail?") || l.Has("noaddr") {
				return false
			}
			known = true
		}
	}
	return known
}

// FailoverAdvice recommends promoting a replica whose primary is down.
func (v *View) FailoverAdvice(replica *Node) string {
	const loss = "Writes that it has not received are lost:"
	voters := v.Filter(func(n *Node) bool { return n.Conn != nil && !n.Replica() && !n.Slots.Empty() })
	l := v.layout()
	if l.Fixed && l.HasMajority() || !l.Fixed && len(voters) > len(v.LostPrimaries()) {
		return "Restart the primary, or promote its replica. " + loss + CommandLine(v.Flags, "failover", replica.Addr, "--force")
	}
	if l.Fixed {
		return "No majority of the voters is reachable to elect a replica. Restart the lost nodes or, if you are sure that they stay down, " +
			"make the replica the only voter, so that it can be elected. " + loss + CommandLine(v.Flags, "voters", replica.Addr, "force")
	}
	return "No majority of primaries is reachable to elect a replica. Restart the primary or, if you are sure that it is down, " +
		"promote its replica without an election. " + loss + CommandLine(v.Flags, "failover", replica.Addr, "--takeover")
}

// RecoveryAdvice says what to do about a node that could not be queried. It suggests nothing destructive for a
// node that appears to be running.
func (v *View) RecoveryAdvice(n *Node) string {
	lost := v.lostSlots(n)
	switch {
	case errors.As(n.Err, new(*client.ReplyError)):
		return "The node is running. Resolve this error, then try again."
	case v.SeenAlive(n):
		return "Other nodes are still connected to it. Check that this machine can reach the address that it announces. " +
			"After CLIENT PAUSE ALL, a node replies to nothing until the pause is over. If it has just failed, try again after cluster-node-timeout."
	case v.Autopilot().Active() && (n.Replica() || lost.Empty()):
		return "It serves no slots. Restart it or, if it is permanently lost, start an empty node. The autopilot then replaces it."
	case n.Replica() || lost.Empty():
		if len(v.LostPrimaries()) > 0 {
			return "It serves no slots. Restart it, or remove it after the unreachable primaries are recovered."
		}
		if l := v.layout(); l.Fixed && !l.HasMajority() {
			return "It serves no slots. Restart it, or remove it after a majority of the voters is restored."
		}
		if s := v.Voters(); s.Fixed() && s.Votes(n.ID) && !slices.ContainsFunc(v.Alive(), func(other *Node) bool { return !s.Votes(other.ID) }) {
			return "It serves no slots. Restart it or, if it is permanently lost, add a node that can take its vote, and then remove it:" + v.Command("del-node", ShortID(n.ID))
		}
		return "It serves no slots. Restart it or, if it is permanently lost, remove it:" + v.Command("del-node", ShortID(n.ID))
	}
	owns := fmt.Sprintf("It is the primary of %s", errtext.Count(lost.Len(), "slot"))
	if r := v.Successor(n); r != nil {
		return owns + ". " + v.FailoverAdvice(r)
	}
	if len(v.Primaries()) == 0 || slices.ContainsFunc(v.LostPrimaries(), func(p *Node) bool { return v.Successor(p) != nil }) {
		return owns + " and has no reachable replica. Restart it." // fix would refuse to run.
	}
	return owns + " and has no reachable replica. Restart it. If it is permanently lost, reassign its slots, which loses their keys:" +
		v.Command("fix", "--fix-with-unreachable-primaries")
}

// SameBus fails if clusternode nodes are mixed with Redis or Valkey nodes. Nodes that refuse INFO are not judged.
func SameBus(nodes []*Node) error {
	var ours, others []*Node
	for _, n := range nodes {
		switch info, _ := n.Conn.Text("INFO", "server"); {
		case client.InfoField(info, "clusternode_version") != "":
			ours = append(ours, n)
		case client.InfoField(info, "redis_version") != "":
			others = append(others, n)
		}
	}
	if len(ours) == 0 || len(others) == 0 {
		return nil
	}
	return fmt.Errorf("%s runs clusternode and %s runs Redis or Valkey. They cannot be in one cluster, because their cluster bus protocols differ. "+
		"Nothing was changed. To migrate, use clusternode cluster sync, or replace the binaries of all nodes at once (see docs/migrating.md)",
		ours[0].Addr, others[0].Addr)
}
