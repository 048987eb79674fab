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

// hasLostWrites reports whether the primary has lost writes, and a replica has all of them.
func hasLostWrites(r *instance) bool {
	lost := &r.group.primary.report.crash
	sameStream := r.report.replID == lost.replID || r.report.previousReplID == lost.replID
	return lost.replID != "" && sameStream && r.report.primaryOffset >= lost.offset
}

// yields reports whether the primary should be replaced for its lost writes. That includes the case that the replica
// has been promoted, by an operator or an interrupted failover. A repair would then delete the writes.
func yields(g *group) bool {
	promoted := func(r *instance) bool { return r.report.role == rolePrimary && hasLostWrites(r) && !r.sdown() }
	return g.primary.report.crash.state == "failover" || slices.ContainsFunc(g.replicas, promoted)
}
