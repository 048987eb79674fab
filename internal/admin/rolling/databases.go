package rolling

import (
	"fmt"
	"strconv"

	"clusternode/internal/admin/topology"
)

// A primary refuses a replica that lacks one of its databases. While a rolling restart adds databases, that happens to
// each former primary between its failover and its restart.

// lacksDatabases reports whether n is a replica that cannot replicate until it restarts with other directives.
func lacksDatabases(v *topology.View, n *topology.Node) bool {
	primaries := v.Filter(func(p *topology.Node) bool { return p.ID == n.Primary && p.Conn != nil })
	if n.Conn == nil || len(primaries) == 0 {
		return false
	}
	wanted := databases(primaries[0])
	if wanted <= 1 {
		return false
	}
	has := databases(n)
	return has > 0 && (has < wanted || n.Pinning.Among(wanted) != primaries[0].Pinning)
}

// databases returns cluster-databases, or 0 if the node does not tell.
func databases(n *topology.Node) int {
	count, _ := strconv.Atoi(n.Setting("cluster-databases"))
	return count
}

// checkDatabases ends the wait for a restarted node that has the wrong directives. After the last node, all must pin
// the same databases.
func checkDatabases(v *topology.View, restarted *Node, last bool) error {
	n, err := member(v, restarted)
	if err != nil {
		return err
	}
	if lacksDatabases(v, n) {
		return finalError{fmt.Errorf("%s cannot replicate, because its cluster-databases or cluster-pinned-from does not fit its primary %s. "+
			"Correct its configuration", n.Addr, v.NameOf(n.Primary))}
	}
	for _, other := range v.Alive() {
		if last && other.Pinning != n.Pinning {
			return finalError{fmt.Errorf("%s has cluster-pinned-from %d, but %s has %d. Restart the nodes whose value is wrong",
				n.Addr, n.Pinning, other.Addr, other.Pinning)}
		}
	}
	return nil
}
