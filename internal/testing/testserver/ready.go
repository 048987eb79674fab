package testserver

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/testing/poll"
)

// AwaitCluster waits until Ready accepts all nodes.
func AwaitCluster[N Node](nodes []N, members int) error {
	return awaitAll(nodes, func(n Node) error { return Ready(n, members) })
}

// AwaitAddrs is AwaitCluster for nodes by address.
func AwaitAddrs(addrs []string, members int) error {
	var nodes []Endpoint
	for _, addr := range addrs {
		nodes = append(nodes, at(addr))
	}
	return AwaitCluster(nodes, members)
}

// awaitOwners waits until all nodes are Ready, have links to each other and know this number of primaries with slots.
// With cluster-require-full-coverage no, a node can be Ready before it knows them all.
func awaitOwners[N Node](nodes []N, owners int) error {
	return awaitAll(nodes, func(n Node) error {
		if err := reports(n, "cluster_size:"+strconv.Itoa(owners), "CLUSTER", "INFO"); err != nil {
			return err
		}
		return cmp.Or(Ready(n, len(nodes)), hasLinks(n))
	})
}

// hasLinks returns an error unless the node is connected to all members. It drops published messages for the others.
func hasLinks(n Node) error {
	list, err := ask(n, "CLUSTER", "NODES")
	if err == nil && strings.Contains(list, " disconnected") {
		err = fmt.Errorf("the node has no link to a member:\n%s", list)
	}
	return err
}

// Ready returns an error unless the node has this number of members, no pending handshake, and cluster_state:ok.
func Ready(n Node, members int) error {
	if err := hasMembers(n, members); err != nil {
		return err
	}
	return reports(n, "cluster_state:ok", "CLUSTER", "INFO")
}

func hasMembers(n Node, members int) error {
	list, err := ask(n, "CLUSTER", "NODES")
	if err != nil {
		return err
	}
	return CheckMembers(list, members)
}

// CheckMembers returns an error unless a reply to CLUSTER NODES lists this number of members and no handshake.
// Do not wait for cluster_known_nodes instead, which counts handshakes: commands do not accept the ID of such a node
// yet, and nodes.conf does not list it.
func CheckMembers(list string, members int) error {
	if strings.Count(list, "\n") != members || strings.Contains(list, "handshake") {
		return fmt.Errorf("the node does not have %d members:\n%s", members, list)
	}
	return nil
}

// reports returns an error unless the reply to a command has the line.
func reports(n Node, line string, command ...string) error {
	info, err := ask(n, command...)
	if err == nil && !strings.Contains(info, line+"\r\n") {
		err = fmt.Errorf("the node does not report %s:\n%s", line, info)
	}
	return err
}

// awaitAll waits until check accepts all nodes in one pass.
func awaitAll[N Node](nodes []N, check func(Node) error) error {
	return poll.Wait(func() error {
		for i, n := range nodes {
			if err := check(n); err != nil {
				return fmt.Errorf("node %d: %w", i, err)
			}
		}
		return nil
	})
}
