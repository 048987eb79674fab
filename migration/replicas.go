package migration

import (
	"cmp"
	"slices"
	"time"
)

// leastPatience is how long a primary is an orphan at least before a replica moves to it.
const leastPatience = 5 * time.Second

// patience lets a replica come back that was only restarted. How long the others took to
// notice that it was gone follows the node timeout, and so does this.
func patience(nodeTimeout time.Duration) time.Duration { return max(leastPatience, nodeTimeout) }

// Replicas decides about moves of replicas; it implements cluster.Migration and cluster.ZoneMigration.
type Replicas struct{}

// Next returns the replica that moves now, and the primary that it moves to; "" if none
// does. replicas has the ids of each working primary's working replicas, orphans how long
// each of them has been one.
//
// The replica comes from where there are most, and is the one with the smallest id: all
// nodes that see the same choose the same. A primary that gives one away keeps one even if
// the barrier is 0: otherwise it would be the next orphan.
func (r Replicas) Next(replicas map[string][]string, orphans map[string]time.Duration, barrier int, nodeTimeout time.Duration) (replica, to string) {
	return r.NextInZones(replicas, orphans, nil, barrier, nodeTimeout)
}

// NextInZones is like Next, but first prefers a replica that leaves both shards spread over availability zones. If only one
// of them can be, the shard that gives the replica stays spread. zones has the zone of each node that sets one.
func (Replicas) NextInZones(replicas map[string][]string, orphans map[string]time.Duration, zones map[string]string, barrier int, nodeTimeout time.Duration) (replica, to string) {
	if to = longest(orphans, patience(nodeTimeout)); to == "" {
		return "", ""
	}
	var leastCost, most int
	for primary, ids := range replicas {
		if len(ids) <= max(barrier, 1) {
			continue
		}
		shard := append([]string{primary}, ids...)
		for i, id := range ids {
			cost := 0
			if !spread(zones, to, id) {
				cost++
			}
			if spread(zones, shard...) && !spread(zones, slices.Concat(shard[:i+1], shard[i+2:])...) {
				cost += 2
			}
			if replica == "" || cmp.Or(cmp.Compare(cost, leastCost), cmp.Compare(most, len(ids)), cmp.Compare(id, replica)) < 0 {
				replica, leastCost, most = id, cost, len(ids)
			}
		}
	}
	if replica == "" {
		return "", ""
	}
	return replica, to
}

// spread reports whether the nodes are known to be in at least two zones.
func spread(zones map[string]string, ids ...string) bool {
	first := ""
	for _, id := range ids {
		first = cmp.Or(first, zones[id])
		if zones[id] != "" && zones[id] != first {
			return true
		}
	}
	return false
}

// longest is the orphan that has been one for the longest time, if that is long enough.
func longest(orphans map[string]time.Duration, enough time.Duration) (longest string) {
	for id, d := range orphans {
		if d >= enough && (longest == "" || d > orphans[longest] || d == orphans[longest] && id < longest) {
			longest = id
		}
	}
	return longest
}
