package topology

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/migration"
	"clusternode/slots"
)

var ErrMember = errors.New("use an empty node, or first remove this one from its cluster with del-node")

// Empty says why a node cannot join a cluster.
func (n *Node) Empty() error {
	const advice = "use an empty node, or erase this one with FLUSHALL and CLUSTER RESET"
	switch {
	case len(n.Peers) > 1:
		return fmt.Errorf("%s already belongs to a cluster of %d nodes; %w", n.Addr, len(n.Peers), ErrMember)
	case n.Keys > 0:
		return fmt.Errorf("%s has %s; %s", n.Addr, errtext.Count(n.Keys, "key"), advice)
	case !n.Slots.Empty():
		return fmt.Errorf("%s already owns slots: %s; %s", n.Addr, &n.Slots, advice)
	}
	return nil
}

// Share is the i-th of n equal parts of the slots.
func Share(i, n int) slots.Range {
	return slots.Range{First: slots.Slot(i * slots.Count / n), Last: slots.Slot((i+1)*slots.Count/n - 1)}
}

// Form makes primaries with slots of the nodes and lets them meet. If that fails they are as empty as before.
func (v *View) Form(s *Access, plan migration.Placement) error {
	err := (&View{Nodes: v.dataNodes()}).checkClientPorts(s) // A witness refuses the slots for this test.
	if err == nil {
		err = errors.Join(v.Assign(plan), s.Ctx.Err())
	}
	if err == nil {
		for _, n := range v.Nodes {
			n.Claimed = true // Undo also resets a witness that has met the others.
		}
		err = v.meet(s)
	}
	if err != nil {
		err = errors.Join(err, v.Undo())
	}
	return err
}

// Assign leaves each node its part of the slots, whether it has none or, since checkClientPorts, all of them, and gives it an epoch, which nobody may do once
// nodes know each other. A primary has slots at every moment: Redis lets one that had none wait for up to five seconds before it serves.
func (v *View) Assign(plan migration.Placement) error {
	keep := make([]slots.Set, len(v.Nodes))
	for i, p := range plan.Primaries {
		keep[p].AddRange(Share(i, len(plan.Primaries)))
	}
	for i, n := range v.Nodes {
		if err := n.keepOnly(&keep[i]); err != nil {
			return err
		}
		// A node that was in a cluster before has an epoch already; the nodes sort that out among themselves.
		if _, err := n.Conn.Exchange(client.Timeout, [][]string{{"CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i + 1)}}); err != nil {
			return err
		}
	}
	return nil
}

func (n *Node) keepOnly(keep *slots.Set) error {
	command, change := "ADDSLOTS", *keep
	if n.Claimed {
		command, change = "DELSLOTS", *slots.Full()
		change.Subtract(keep)
		if _, err := n.Conn.Do("DEL", client.ProbeKey); err != nil {
			return err
		}
	}
	if change.Empty() {
		return nil
	}
	return n.Conn.Ensure(append([]string{"CLUSTER", command}, SlotWords(&change)...), func() (bool, error) {
		err := n.Refresh()
		return n.Slots == *keep, err
	})
}

// Undo takes everything from nodes that had nothing before this run gave them slots. Others may be in use.
func (v *View) Undo() error {
	claimed := v.Filter(func(n *Node) bool { return n.Claimed })
	stopped := v.StopVoters(claimed)
	return errors.Join(stopped, v.Each(claimed, func(n *Node) error {
		return n.Conn.Retry(func() error { // DEL gets CLUSTERDOWN for good once the node has dropped slots.
			replies, err := n.Conn.Send(client.Timeout, client.EncodeCommands([]string{"DEL", client.ProbeKey}, []string{"CLUSTER", "RESET", "HARD"}), 2)
			if err == nil && (client.IsTemporaryReply(replies[1].Str) || strings.Contains(replies[1].Str, "CLUSTER VOTERS")) {
				err = n.Conn.Refused(replies[1].Str)
			}
			return err
		})
	}))
}

// Follow makes replicas of the nodes that own nothing.
func (v *View) Follow(plan migration.Placement) error {
	for i, p := range plan.Primaries {
		for _, r := range plan.Replicas[i] {
			if err := v.Nodes[r].Replicate(v.Nodes[p].ID); err != nil {
				return err
			}
		}
	}
	return nil
}

func (n *Node) Replicate(primary string) error {
	_, err := n.Conn.All([]string{"CLUSTER", "REPLICATE", primary})
	return err
}
