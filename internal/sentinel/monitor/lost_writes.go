package monitor

import (
	"slices"
	"strings"
)

// A clusternode primary that has lost writes in a crash refuses further writes, and names the replica that has them.
// It answers, but counts as down at once. Only a replica with all of those writes may replace it.

// crashRecovery is what INFO says of that.
type crashRecovery struct {
	state string // empty if the server accepts writes

	// The replica with the lost writes. replID is empty if there is none.
	replica address
	replID  string
	offset  int64
}

// parseReplica ignores an invalid address. The replica is usually known already.
func (c *crashRecovery) parseReplica(hostPort string) {
	colon := strings.LastIndexByte(hostPort, ':')
	host := strings.Trim(hostPort[:max(colon, 0)], "[]")
	if port, ok := parsePort(hostPort[colon+1:]); ok && isWord(host) {
		c.replica = newAddress(host, port)
	}
}

// lostOffset is how much a replica has of the stream in which the primary has lost writes, or -1.
func lostOffset(r *instance) int64 {
	id := r.group.primary.report.crash.replID
	if id == "" || r.report.replID != id && r.report.previousReplID != id {
		return -1
	}
	return r.report.primaryOffset
}

// hasLostWrites reports whether the primary has lost writes, and a replica has all of them.
func hasLostWrites(r *instance) bool {
	return lostOffset(r) >= max(r.group.primary.report.crash.offset, 0)
}

// lacksLostWrites reports whether the primary has lost writes, and a replica has too few of them to replace it. If
// only replicas with priority 0 have them all, it is enough to have the most among the others.
func lacksLostWrites(r *instance) bool {
	g := r.group
	if g.primary.report.crash.replID == "" || hasLostWrites(r) {
		return false
	}
	better := func(o *instance) bool { return o.report.priority != 0 && lostOffset(o) > lostOffset(r) }
	known := lostOffset(r) >= 0 && slices.ContainsFunc(g.replicas, hasLostWrites)
	return !known || slices.ContainsFunc(g.replicas, better)
}

// yields reports whether the primary should be replaced for its lost writes. That includes the case that the replica
// has been promoted, by an operator or an interrupted failover. A repair would then delete the writes.
func yields(g *group) bool {
	promoted := func(r *instance) bool { return r.report.role == rolePrimary && hasLostWrites(r) && !r.sdown() }
	return g.primary.report.crash.state == "failover" || slices.ContainsFunc(g.replicas, promoted)
}
