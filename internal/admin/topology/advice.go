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
	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/health"
	"clusternode/slots"
)

// CommandIndent starts a line that holds a command to paste. Such a line is never wrapped.
const CommandIndent = "    "

var shellSafe = regexp.MustCompile(`^[\w@%+:,./-]+$`)

// CommandLine formats a subcommand on a line of its own, ready to paste into a shell.
func CommandLine(flags []string, subcommand string, args ...string) string {
	return shellLine(slices.Concat([]string{"clusternode", "cluster", subcommand}, flags, args))
}

// nodeCommand formats a Redis command for one node. redis-cli has the same connection options, except for the profile.
func (v *View) nodeCommand(n *Node, command ...string) string {
	if v.Profile {
		return CommandLine(v.Flags, "call", append([]string{"--one-node", n.Addr}, command...)...)
	}
	host, port, _ := net.SplitHostPort(n.Addr)
	flags := v.Flags
	if len(flags) >= 2 && flags[0] == "--profile" { // It turns off the profile of the environment.
		flags = flags[2:]
	}
	return shellLine(slices.Concat([]string{"redis-cli", "-h", host, "-p", port}, flags, command))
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
		entry = slices.MaxFunc(alive, func(a, b *Node) int { return cmp.Compare(len(a.Peers), len(b.Peers)) }) // One that is joining knows too few.
	}
	return CommandLine(v.Flags, subcommand, append([]string{entry.Addr}, args...)...)
}

// fixAdvice recommends fix, which refuses to run while a primary with slots is unreachable.
func (v *View) fixAdvice() string {
	if v.copyFirst {
		return "First resolve the problem with a copied directory that is described below."
	}
	if v.takeoverFirst {
		return "First promote the replica that keeps its data, as described below."
	}
	if len(v.Unaware()) > 0 {
		return v.describeUnaware()
	}
	if len(v.LostPrimaries()) > 0 {
		return "Recover the unreachable primaries first, then run:" + v.Command("fix")
	}
	if v.lacksFixedMajority() {
		return "Restore a majority of the voters first, then run:" + v.Command("fix")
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

func (v *View) lacksFixedMajority() bool {
	l := v.layout()
	return l.Fixed && !l.HasMajority()
}

// forceAdvice recommends new voters, or the promotion of a region. It names one node for all problems of a view: the one with the newest cluster document.
func (v *View) forceAdvice() string {
	if n := v.betterInformed(); n != nil {
		return "The node that was asked does not know all members yet. Ask another one:" + CommandLine(v.Flags, "check", n.Addr)
	}
	l := v.layout()
	if l.Abstaining = nil; l.HasMajority() {
		return "A majority of the voters is reachable, but some of them cannot vote. Repair those first, as check describes."
	}
	if advice := v.promoteAdvice(); advice != "" {
		return advice
	}
	n := v.NewestVoter()
	if n.Standby {
		return "No majority of the voters is reachable, and the standbys that answer have no data. Restart the lost nodes."
	}
	pauses := ""
	if v.Autopilot().Active() {
		pauses = "That pauses the autopilot until you resume it. "
	}
	return "No majority of the voters is reachable. Restart the lost nodes or, if you are sure that they stay down, replace the voters. " + pauses +
		"Replicas can then be elected, and writes that they have not received are lost:" + CommandLine(v.Flags, "voters", n.Addr, "force")
}

// betterInformed returns a node that knows a voter or an owner of slots which the view lacks, or nil.
func (v *View) betterInformed() *Node {
	listed := map[string]bool{}
	for _, n := range v.Nodes {
		listed[n.ID] = true
	}
	for _, n := range v.Alive() {
		for i := range n.Peers {
			if l := &n.Peers[i]; !listed[l.ID] && (!l.Slots.Empty() || n.Voters.Votes(l.ID)) {
				return n
			}
		}
	}
	return nil
}

// CheckFixable returns an error if something else has to be repaired before the slots.
func (v *View) CheckFixable() error {
	if len(v.gaps()) > 0 {
		if n := v.betterInformed(); n != nil {
			return errors.New("nothing was changed, because the node that was asked does not know all members. Ask another one:" + CommandLine(v.Flags, "check", n.Addr))
		}
		for _, n := range v.Alive() {
			found, _, _ := health.Parse(n.infoSection("health"))
			if at := slices.IndexFunc(found, awaitsTakeover); at >= 0 {
				return errors.New("nothing was changed. " + v.describeFinding(found[at], n).Text)
			}
		}
	}
	if text := v.copiedDirectory(); text != "" {
		return errors.New("nothing was changed. " + text)
	}
	if v.lacksFixedMajority() {
		return errors.New("nothing was changed. " + v.forceAdvice())
	}
	return v.CheckRegionsSteady()
}

// copiedDirectory describes a node that is a duplicate or was rolled back, or returns "". A repair must not rely on its
// slots or its keys.
func (v *View) copiedDirectory() string {
	for _, n := range v.Alive() {
		found, _, _ := health.Parse(n.infoSection("health"))
		for _, f := range found {
			if isCopy(f) {
				return v.describeFinding(f, n).Text
			}
		}
	}
	return ""
}

func isCopy(f health.Finding) bool {
	return f.Kind == health.DuplicateID || f.Kind == health.RolledBack
}

// awaitsTakeover reports whether a replica refuses a primary that has lost data. Its promotion brings back the slots.
func awaitsTakeover(f health.Finding) bool { return f.Kind == health.KeepsData && f.Command != "" }

// readOffsets fetches the replication offsets that successor compares. A replica that gives none ranks last.
func (v *View) readOffsets() {
	for _, p := range v.LostPrimaries() {
		for _, r := range v.ReplicasOf(p.ID) {
			if r.Conn != nil {
				info, _ := r.Conn.Text("INFO", "replication")
				r.Offset = client.InfoNumber(info, "slave_repl_offset")
				r.replicationID = client.InfoField(info, "master_replid")
				r.readFitness()
			}
		}
	}
}

// reports tells whether INFO health has a finding of this kind.
func reports(info string, kind health.Kind) bool {
	found, _, _ := health.Parse(info)
	return slices.ContainsFunc(found, func(f health.Finding) bool { return f.Kind == kind })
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
	promote := func(option string) string {
		command := CommandLine(v.Flags, "failover", replica.Addr, option)
		if option == "--force" && replica.Synchronous { // it has every acknowledged write
			return command
		}
		return strings.TrimSuffix(command+"\n"+v.LostWritesAdvice(replica), "\n")
	}
	switch {
	case v.promotionCandidate() != "":
		return v.promoteAdvice()
	case v.lacksFixedMajority():
		return v.forceAdvice()
	case replica.Voters.Fixed() && replica.Voters.Reachable < replica.Voters.Quorum:
		return "Its replica " + replica.Addr + " does not reach a majority of the voters, although they are running. " +
			"Repair the network between them. A failover cannot succeed until then."
	case replica.rolledBack:
		return "Restart the primary. Its replica was started from an old copy of its directory, and cannot be promoted until that problem is resolved."
	case replica.neverSynced:
		return "Its replica has not completed its first synchronization, so it cannot be elected. Restart the primary " +
			"or, if it is permanently lost, promote the replica without an election. That can lose all keys of the " +
			"shard:" + promote("--takeover")
	case replica.Standby && replica.Synchronous:
		return "Its replica is a standby, so it cannot be elected. Restart the primary or, if it is permanently lost, promote the standby " +
			"without an election. That can lose acknowledged writes:" + promote("--takeover")
	case replica.Standby:
		return "Its replica is a standby, which is not elected automatically. Restart the primary, or promote the standby. " + loss + promote("--force")
	case replica.outOfSync, replica.Synchronous && replica.diverged:
		return "Its replica is not in sync, so it cannot be elected. Restart the primary or, if it is permanently lost, promote the replica " +
			"without an election. That can lose acknowledged writes:" + promote("--takeover")
	case v.Voters().Fixed(), len(voters) > len(v.LostPrimaries()):
		return "Restart the primary, or promote its replica. " + loss + promote("--force")
	}
	return "No majority of primaries is reachable to elect a replica. Restart the primary or, if you are sure that it is down, " +
		"promote its replica without an election. " + loss + promote("--takeover")
}

// RecoveryAdvice says what to do about a node that could not be queried. It suggests nothing destructive for a
// node that appears to be running.
func (v *View) RecoveryAdvice(n *Node) string {
	lost := v.lostSlots(n)
	switch {
	case errors.As(n.Err, new(*client.ReplyError)):
		return "The node is running. Resolve this error, then try again."
	case v.FailoverExpected(n):
		return fmt.Sprintf("It is the primary of %s. A failover is expected: the voters elect a replica when the primary has been silent for "+
			"cluster-node-timeout. No action is needed yet.", errtext.Count(lost.Len(), "slot"))
	case v.SeenAlive(n):
		return "Other nodes are still connected to it. Check that this machine can reach the address that it announces. " +
			"After CLIENT PAUSE ALL, a node replies to nothing until the pause is over. If it has just failed, try again after cluster-node-timeout."
	case n.Replica() || lost.Empty():
		return v.removalAdvice(n)
	case v.promotionCandidate() != "":
		return fmt.Sprintf("It is the primary of %s. %s", errtext.Count(lost.Len(), "slot"), v.promoteAdvice())
	}
	owns := fmt.Sprintf("It is the primary of %s", errtext.Count(lost.Len(), "slot"))
	if r := v.Successor(n); r != nil {
		return owns + ". " + v.FailoverAdvice(r)
	}
	if other := v.unexamined(); other != nil {
		return fmt.Sprintf("%s. Restart it, or try again when %s answers, which may have their keys.", owns, other.Addr)
	}
	owns += " and has no reachable replica. "
	// Nodes that all have moved cannot find each other.
	if alive := v.Alive(); len(alive) > 0 && 2*len(alive) <= len(v.Nodes) {
		owns += "If it is running at a new IP address, send CLUSTER MEET with that address to " + alive[0].Addr + ". "
	}
	if len(v.Primaries()) == 0 || slices.ContainsFunc(v.LostPrimaries(), func(p *Node) bool { return v.Successor(p) != nil }) {
		return owns + "Restart it." // fix would refuse to run.
	}
	if v.lacksFixedMajority() {
		return owns + v.forceAdvice()
	}
	fix := v.Command("fix", "--fix-with-unreachable-primaries")
	if holders := v.stranded(); len(holders) > 0 {
		return fmt.Sprintf("%sRestart it. If it is permanently lost, reassign its slots. Those that have keys on %s go there, and keep them:%s", owns, names(holders), fix)
	}
	return owns + "Restart it or one of its replicas. If all are permanently lost, reassign its slots, which loses their keys. " +
		"fix then says how to restore them from the archive, a backup or the node's data files:" + fix
}

// awaiting returns the restarted primary that waits until its in-sync replica n returns or is given up, or nil.
func (v *View) awaiting(n *Node) *Node {
	for _, p := range v.Primaries() {
		if strings.HasPrefix(p.waitsFor, "in-sync replica ") && strings.Contains(p.waitsFor, n.ID) && p != n {
			return p
		}
	}
	return nil
}

const awaitedText = "%s waits for it, because it may have the only copy of acknowledged writes. " +
	"Restart it or, if it is permanently lost, "

// LossAdvice says how to end the wait of a restarted primary for n. It is "" if no primary waits for that node.
func (v *View) LossAdvice(n *Node) string {
	p := v.awaiting(n)
	if p == nil {
		return ""
	}
	text, command := fmt.Sprintf(awaitedText, p.Addr), v.remedy(p.waitsFor)
	if command == "" { // Releases up to 0.5.0 need CLUSTER FORGET, which refuses a voter.
		command = v.nodeCommand(p, "CLUSTER", "FORGET", n.ID)
		if v.Votes(n) {
			command = v.Command("voters", "remove", ShortID(n.ID)) + command
		}
		if v.needsNewVoter(n) {
			text += "let an empty node join to take its vote, and then "
		}
	}
	return text + "accept their loss:" + command
}

// removalAdvice is for an unreachable node without slots.
func (v *View) removalAdvice(n *Node) string {
	const restart = "It serves no slots. Restart it"
	switch p := v.awaiting(n); {
	case len(v.gaps()) > 0 && len(v.owners())+len(v.stranded()) > 0: // It or its replicas may have the keys.
		return restart + ". Do not remove it before all slots have a reachable primary."
	case v.lacksFixedMajority() && v.Votes(n):
		return "It serves no slots. " + v.forceAdvice()
	case v.lacksFixedMajority():
		return restart + ", or remove it after a majority of the voters is restored."
	case p != nil && v.remedy(p.waitsFor) != "": // One command gives up all absent members, so it is printed once.
		return fmt.Sprintf(awaitedText+"accept their loss with the command that check prints for %[1]s.", p.Addr)
	case p != nil:
		return v.LossAdvice(n)
	case v.Autopilot().Active() && v.Autopilot().retires(n):
		return "It has retired, so the autopilot forgets it by itself."
	case v.Autopilot().Active():
		return restart + " or, if it is permanently lost, start an empty node unless you already have. " +
			"The autopilot then replaces it, which can take a minute."
	case v.Autopilot().State == "paused":
		return restart + " or, if it is permanently lost, start an empty node, and resume the autopilot, which then replaces it:" + v.ResumeCommand()
	case v.needsNewVoter(n):
		add := []string{"NEW_HOST:PORT", v.Alive()[0].Addr}
		if !n.Witness {
			add = append(add, "--replica")
		}
		return restart + " or, if it is permanently lost, add a node that can take its vote, and then remove it:" +
			CommandLine(v.Flags, "add-node", add...) + v.Command("del-node", ShortID(n.ID))
	}
	return restart + " or, if it is permanently lost, remove it:" + v.Command("del-node", ShortID(n.ID))
}

// needsNewVoter reports whether n is a fixed voter whose vote no reachable node can take.
func (v *View) needsNewVoter(n *Node) bool {
	s := v.Voters()
	return s.Fixed() && s.Votes(n.ID) && !slices.ContainsFunc(v.Alive(), func(other *Node) bool { return !s.Votes(other.ID) && !other.Standby })
}

// SameBus fails if clusternode nodes are mixed with Redis or Valkey nodes, or with releases that they refuse.
// Nodes that refuse INFO are not judged.
func SameBus(nodes []*Node) error {
	var ours, others []*Node
	builds := map[*Node]Build{}
	for _, n := range nodes {
		info, _ := n.Conn.Text("INFO", "server")
		builds[n] = buildOf(info)
		switch builds[n].Server {
		case "clusternode":
			ours = append(ours, n)
		case "redis", "valkey":
			others = append(others, n)
		}
	}
	if len(ours) == 0 || len(others) == 0 {
		return mixesReleases(nodes, builds)
	}
	return fmt.Errorf("%s runs clusternode and %s runs Redis or Valkey. They cannot be in one cluster, because their cluster bus protocols differ. "+
		"Nothing was changed. To migrate, use clusternode cluster sync, or replace the binaries of all nodes at once (see docs/data/migrating.md)",
		ours[0].Addr, others[0].Addr)
}
