package testserver

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

// Shards divides all slots into n equal ranges.
func Shards(n int) []slots.Range {
	var starts []slots.Slot
	for i := 1; i < n; i++ {
		starts = append(starts, slots.Slot(i*slots.Count/n))
	}
	return SplitAt(starts...)
}

// SplitAt divides all slots into ranges that start at 0 and at each of the given slots.
func SplitAt(starts ...slots.Slot) (ranges []slots.Range) {
	var first slots.Slot
	for _, next := range starts {
		ranges = append(ranges, slots.Range{First: first, Last: next - 1})
		first = next
	}
	return append(ranges, slots.Range{First: first, Last: slots.Count - 1})
}

// Form makes a cluster of new nodes. Node i gets ranges[i], and the remaining nodes get no slots.
// Form returns when every node is Ready and knows the owners of all ranges.
func Form[N Node](ranges []slots.Range, nodes ...N) error {
	if err := addSlots(ranges, nodes); err != nil {
		return err
	}
	if err := Introduce(nodes...); err != nil {
		return err
	}
	return awaitOwners(nodes, len(ranges))
}

// Introduce makes new nodes members of one cluster. Introduce and Assign together replace Form in a test whose nodes
// must know each other before any slot has an owner.
func Introduce[N Node](nodes ...N) error {
	if len(nodes) == 1 {
		return nil
	}
	// Distinct epochs avoid collisions, whose resolution would overlap with the test.
	for i, n := range nodes {
		if _, err := ask(n, "CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1)); err != nil {
			return err
		}
	}
	if err := meetAll(nodes[1:], nodes[0]); err != nil {
		return err
	}
	return awaitAll(nodes, func(n Node) error { return hasMembers(n, len(nodes)) })
}

// Assign is Form for nodes that are already members of one cluster.
func Assign[N Node](ranges []slots.Range, nodes ...N) error {
	if err := addSlots(ranges, nodes); err != nil {
		return err
	}
	return awaitOwners(nodes, len(ranges))
}

func addSlots[N Node](ranges []slots.Range, nodes []N) error {
	for i, r := range ranges {
		if _, err := ask(nodes[i], "CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last))); err != nil {
			return err
		}
	}
	return nil
}

// Join adds nodes to the cluster that consists of members, and returns when all nodes are Ready.
func Join[N Node](members []N, added ...N) error {
	if err := meetAll(added, members[0]); err != nil {
		return err
	}
	all := slices.Concat(members, added)
	return AwaitCluster(all, len(all))
}

// meetAll lets the added nodes start the handshakes, which converges faster than the opposite direction.
func meetAll[N Node](added []N, member N) error {
	for _, n := range added {
		if err := Meet(n, member); err != nil {
			return err
		}
	}
	return nil
}

// ownPorts finds a node's client port and bus port in its reply to CLUSTER NODES.
var ownPorts = regexp.MustCompile(`:(\d+)@(\d+)\S* myself`)

// Meet makes n start a handshake with other. It does not wait for the result.
func Meet(n, other Node) error {
	list, err := ask(other, "CLUSTER", "NODES")
	if err != nil {
		return err
	}
	ports := ownPorts.FindStringSubmatch(list)
	if ports == nil {
		return fmt.Errorf("the node does not list its own ports:\n%s", list)
	}
	_, err = ask(n, "CLUSTER", "MEET", hostOf(other), ports[1], ports[2])
	return err
}

// Unassign makes all nodes of a cluster forget the owner of a range of slots. A node binds the slots again as long as
// it has the owner's last claim, so it forgets them once more after a new hostname of each node has reached it.
func Unassign[N Node](first, last string, nodes ...N) error {
	for _, hostname := range []string{"localhost", ""} {
		for _, n := range nodes {
			_, _ = n.Do("CLUSTER", "DELSLOTSRANGE", first, last) // They may be unassigned already.
			if _, err := ask(n, "CONFIG", "SET", "cluster-announce-hostname", hostname); err != nil {
				return err
			}
		}
		err := awaitAll(nodes, func(n Node) error {
			list, err := ask(n, "CLUSTER", "NODES")
			named := strings.Count(list, ",localhost")
			if err == nil && (hostname == "" && named > 0 || hostname != "" && named < len(nodes)) {
				err = fmt.Errorf("not all nodes have the hostname %q:\n%s", hostname, list)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Replicate is StartReplication, and then waits until the replication link is up. In a synchronous shard, it also
// waits until the replica is in the in-sync set, unless it may be a standby.
func Replicate(replica, primary Node) error {
	if err := StartReplication(replica, primary); err != nil {
		return err
	}
	return poll.Wait(func() error {
		if err := reports(replica, "master_link_status:up", "INFO", "replication"); err != nil {
			return err
		}
		info, err := ask(replica, "INFO", "replication")
		if err != nil || !strings.Contains(info, "in_sync_member:0") {
			return err
		}
		if info, err = ask(replica, "INFO", "cluster"); err != nil || strings.Contains(info, "cluster_region") {
			return err
		}
		return errors.New("the replica is not in the in-sync set")
	})
}

// StartReplication makes a node a replica of primary. A node that is not a member yet joins the cluster first.
func StartReplication(replica, primary Node) error {
	id, err := ask(primary, "CLUSTER", "MYID")
	if err != nil {
		return err
	}
	list, err := ask(replica, "CLUSTER", "NODES")
	if err == nil && !strings.Contains(list, id) {
		err = Meet(primary, replica)
	}
	if err != nil {
		return err
	}
	return poll.Wait(func() error { // The command fails until the handshake has finished.
		_, err := ask(replica, "CLUSTER", "REPLICATE", id)
		return err
	})
}
