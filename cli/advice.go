package cli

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

// connectionFlags returns the options that another command needs to connect as this one does. A password from the
// command line is never repeated, so the other command asks for it.
func connectionFlags(o options, getenv func(string) string) (flags []string) {
	value := func(name, v string) {
		if v != "" {
			flags = append(flags, name, v)
		}
	}
	toggle := func(name string, on bool) {
		if on {
			flags = append(flags, name)
		}
	}
	value("--user", o.who.User)
	toggle("--askpass", o.askPass || o.who.Password != "" && o.who.Password != getenv("REDISCLI_AUTH"))
	toggle("--tls", o.tls.on)
	toggle("--insecure", o.tls.insecure)
	value("--sni", o.tls.sni)
	value("--cacert", o.tls.cacert)
	value("--cert", o.tls.cert)
	value("--key", o.tls.key)
	return flags
}

// commandIndent starts a line that holds a command to paste. Such a line is never wrapped.
const commandIndent = "    "

var shellSafe = regexp.MustCompile(`^[\w@%+:,./-]+$`)

// commandLine formats a subcommand on a line of its own, ready to paste into a shell.
func commandLine(flags []string, subcommand string, args ...string) string {
	return shellLine(slices.Concat([]string{"clusternode", "cluster", subcommand}, flags, args))
}

// nodeCommand formats a Redis command for one node. redis-cli has the same connection options.
func (v *view) nodeCommand(n *node, command ...string) string {
	host, port, _ := net.SplitHostPort(n.addr)
	return shellLine(slices.Concat([]string{"redis-cli", "-h", host, "-p", port}, v.flags, command))
}

func shellLine(words []string) string {
	for i, word := range words {
		if !shellSafe.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return "\n" + commandIndent + strings.Join(words, " ")
}

// command formats a subcommand whose first argument is a reachable node of the cluster.
func (v *view) command(subcommand string, args ...string) string {
	entry := v.nodes[0]
	if alive := v.alive(); len(alive) > 0 {
		entry = alive[0]
	}
	return commandLine(v.flags, subcommand, append([]string{entry.addr}, args...)...)
}

// fixAdvice recommends fix, which refuses to run while a primary with slots is unreachable.
func (v *view) fixAdvice() string {
	if len(v.lostPrimaries()) > 0 {
		return "Recover the unreachable primaries first, then run:" + v.command("fix")
	}
	return "To review and apply a repair, run:" + v.command("fix")
}

// createAdvice is for an empty node that is alone. After fix it would own all slots, and create would refuse it.
func (v *view) createAdvice() string {
	addr := v.nodes[0].addr
	return "This node belongs to no cluster yet. Create one from empty nodes, or add it to an existing one:" +
		commandLine(v.flags, "create", addr, "HOST:PORT", "HOST:PORT") + commandLine(v.flags, "add-node", addr, "HOST:PORT")
}

// lostSlots returns the slots of an unreachable node that no reachable primary has taken over.
func (v *view) lostSlots(n *node) *slots.Set {
	lost := n.Slots
	for _, p := range v.primaries() {
		lost.Subtract(&p.Slots)
	}
	return &lost
}

// lostPrimaries returns the unreachable primaries that still own slots.
func (v *view) lostPrimaries() []*node {
	return v.filter(func(n *node) bool { return n.conn == nil && !n.replica() && !v.lostSlots(n).Empty() })
}

// successor returns the reachable replica of n with the highest replication offset, or nil.
func (v *view) successor(n *node) *node {
	replicas := v.filter(func(r *node) bool { return r.Primary == n.ID && r.conn != nil })
	if len(replicas) == 0 {
		return nil
	}
	return slices.MaxFunc(replicas, func(a, b *node) int { return cmp.Compare(a.offset, b.offset) })
}

// readOffsets fetches the replication offsets that successor compares. A replica that gives none ranks last.
func (v *view) readOffsets() {
	for _, p := range v.lostPrimaries() {
		for _, r := range v.replicasOf(p.ID) {
			if r.conn != nil {
				info, _ := r.conn.Text("INFO", "replication")
				r.offset = client.InfoNumber(info, "slave_repl_offset")
			}
		}
	}
}

// recheckLinks queries the nodes again while they claim a link to an unreachable node. Redis reports a link as
// connected for a moment during each attempt to reconnect.
func (v *view) recheckLinks() {
	for range 3 {
		if !slices.ContainsFunc(v.nodes, func(n *node) bool { return n.conn == nil && v.seenAlive(n) }) {
			return
		}
		time.Sleep(pollEvery)
		for _, n := range v.alive() {
			if err := n.refresh(); err != nil {
				n.conn.Close()
				n.conn, n.err = nil, err
			}
		}
	}
}

// seenAlive reports whether the reachable nodes that know n all have a bus link to it and do not suspect a failure.
func (v *view) seenAlive(n *node) (known bool) {
	for _, other := range v.alive() {
		for _, l := range other.peers {
			if l.ID != n.ID {
				continue
			}
			if !l.Linked || l.has("fail") || l.has("fail?") || l.has("noaddr") {
				return false
			}
			known = true
		}
	}
	return known
}

// failoverAdvice recommends promoting a replica whose primary is down.
func (v *view) failoverAdvice(replica *node) string {
	const loss = "Writes that it has not received are lost:"
	voters := v.filter(func(n *node) bool { return n.conn != nil && !n.replica() && !n.Slots.Empty() })
	if len(voters) > len(v.lostPrimaries()) {
		return "Restart the primary, or promote its replica. " + loss + commandLine(v.flags, "failover", replica.addr, "--force")
	}
	return "No majority of primaries is reachable to elect a replica. Restart the primary or, if you are sure that it is down, " +
		"promote its replica without an election. " + loss + commandLine(v.flags, "failover", replica.addr, "--takeover")
}

// recoveryAdvice says what to do about a node that could not be queried. It suggests nothing destructive for a
// node that appears to be running.
func (v *view) recoveryAdvice(n *node) string {
	lost := v.lostSlots(n)
	switch {
	case errors.As(n.err, new(*client.ReplyError)):
		return "The node is running. Resolve this error, then try again."
	case v.seenAlive(n):
		return "Other nodes are still connected to it. Check that this machine can reach the address that it announces. " +
			"After CLIENT PAUSE ALL, a node replies to nothing until the pause is over. If it has just failed, try again after cluster-node-timeout."
	case n.replica() || lost.Empty():
		if len(v.lostPrimaries()) > 0 {
			return "It serves no slots. Restart it, or remove it after the unreachable primaries are recovered."
		}
		return "It serves no slots. Restart it or, if it is permanently lost, remove it:" + v.command("del-node", shortID(n.ID))
	}
	owns := fmt.Sprintf("It is the primary of %s", errtext.Count(lost.Len(), "slot"))
	if r := v.successor(n); r != nil {
		return owns + ". " + v.failoverAdvice(r)
	}
	if len(v.primaries()) == 0 || slices.ContainsFunc(v.lostPrimaries(), func(p *node) bool { return v.successor(p) != nil }) {
		return owns + " and has no reachable replica. Restart it." // fix would refuse to run.
	}
	return owns + " and has no reachable replica. Restart it. If it is permanently lost, reassign its slots, which loses their keys:" +
		v.command("fix", "--fix-with-unreachable-primaries")
}

// sameBus fails if clusternode nodes are mixed with Redis or Valkey nodes. Nodes that refuse INFO are not judged.
func sameBus(nodes []*node) error {
	var ours, others []*node
	for _, n := range nodes {
		switch info, _ := n.conn.Text("INFO", "server"); {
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
		ours[0].addr, others[0].addr)
}
