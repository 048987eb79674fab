package topology

import (
	"slices"
	"strconv"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
)

const (
	// latePing is how long a bus ping must be unanswered to show that a node is down although its links are open.
	latePing = time.Second
	// electionGrace is how long a failover may take beyond 1.5 times cluster-node-timeout.
	electionGrace = 5 * time.Second
	// defaultNodeTimeout is assumed for a node that does not report its cluster-node-timeout.
	defaultNodeTimeout = 15 * time.Second
)

// PingWait returns for how long a node has waited for the answer to a bus ping, from the times in its CLUSTER NODES
// reply. Its latest pong from any node stands for the present, so that clocks need not agree.
func PingWait(pingSent, latestPong int64) time.Duration {
	if pingSent == 0 {
		return 0
	}
	return time.Duration(max(latestPong-pingSent, 0)) * time.Millisecond
}

// pingWait returns for how long n has not answered half of the reachable nodes, or one of its replicas. The replicas
// count by themselves because they ping it more often.
func (v *View) pingWait(n *Node) (longest time.Duration) {
	var waits []time.Duration
	for _, other := range v.Alive() {
		var sent, latest int64
		for i := range other.Peers {
			l := &other.Peers[i]
			latest = max(latest, l.pongReceived)
			if l.ID == n.ID {
				sent = l.pingSent
			}
		}
		wait := PingWait(sent, latest)
		if len(other.Peers) > 0 {
			waits = append(waits, wait)
		}
		if other.Primary == n.ID {
			longest = max(longest, wait, other.PrimaryWait)
		}
	}
	if len(waits) == 0 {
		return longest
	}
	slices.Sort(waits)
	return max(longest, waits[len(waits)/2])
}

// AnswersBus is SeenAlive, but also notices a frozen or cut-off node before cluster-node-timeout. A false result is too
// uncertain to justify a repair.
func (v *View) AnswersBus(n *Node) bool { return v.SeenAlive(n) && v.pingWait(n) < latePing }

// FailoverExpected reports whether n is a lost primary that an election should soon replace. Not every obstacle to an
// election is visible to a client, so it reports false once the election is overdue.
func (v *View) FailoverExpected(n *Node) bool {
	if n.Conn != nil || n.Replica() || client.ErrorReply(n.Err) != "" || v.lostSlots(n).Empty() || v.AnswersBus(n) {
		return false
	}
	suspected := map[string]bool{n.ID: true}
	for _, other := range v.Alive() {
		for i := range other.Peers {
			if l := &other.Peers[i]; l.Has("fail") || l.Has("fail?") {
				suspected[l.ID] = true
			}
		}
	}
	l := v.layout()
	for i, member := range v.Nodes {
		l.Members[i].Up = !suspected[member.ID] && (member.Conn != nil || v.AnswersBus(member))
	}
	return l.HasMajority() && slices.ContainsFunc(v.liveReplicasOf(n), func(r *Node) bool {
		return !suspected[r.ID] && !r.Standby && r.awaitsElection(v.pingWait(n))
	})
}

// FailoversExpected reports whether there are lost primaries, and FailoverExpected holds for all of them.
func (v *View) FailoversExpected() bool {
	lost := v.LostPrimaries()
	return len(lost) > 0 && !slices.ContainsFunc(lost, func(n *Node) bool { return !v.FailoverExpected(n) })
}

// awaitsElection reports whether a replica can be elected, and that is not overdue. silence is its primary's pingWait.
func (n *Node) awaitsElection(silence time.Duration) bool {
	if silence < latePing { // The primary has only just failed, or it still answers most nodes.
		if n.unlinkedFor == nil {
			return false
		}
		silence = *n.unlinkedFor
	}
	return n.promotable() && silence < n.nodeTimeout()*3/2+electionGrace
}

// unlinkedFor returns for how long a replica has been without its replication link, or nil if INFO gives no such time.
func unlinkedFor(info string) *time.Duration {
	seconds, err := strconv.Atoi(client.InfoField(info, "master_link_down_since_seconds"))
	if err != nil || seconds < 0 {
		return nil
	}
	return new(time.Duration(seconds) * time.Second)
}

func (n *Node) nodeTimeout() time.Duration {
	const name = "cluster-node-timeout"
	_, settings, ok := health.Parse(n.infoSection("health"))
	if !ok && n.Info == nil {
		settings = n.settings([]string{name})
	}
	if ms, err := strconv.Atoi(settings[name]); err == nil {
		return time.Duration(ms) * time.Millisecond
	}
	return defaultNodeTimeout
}
