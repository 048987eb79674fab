package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

// Shard is a part of the slots with the nodes that hold it, whoever is the primary.
type Shard struct {
	Nodes []*Node // the first one began as the primary

	c     *Cluster
	index int
	slots slots.Range
}

func (s *Shard) String() string { return fmt.Sprintf("shard %c", 'a'+s.index) }

// key is a key of the present load, in a slot of the shard.
func (s *Shard) key(name string) string {
	for i := 0; ; i++ {
		key := fmt.Sprintf("%s:%d:%d", name, s.c.loads, i)
		if slot := slots.Of([]byte(key)); s.slots.First <= slot && slot <= s.slots.Last {
			return key
		}
	}
}

// primary is the node with the newest claim to the slots, nil if none has one. Standbys do not count.
func (s *Shard) primary() *Node {
	var found *Node
	var newest int64
	for _, n := range s.Nodes {
		if epoch, claims := n.claim(); claims && epoch >= newest && !n.standby() {
			found, newest = n, epoch
		}
	}
	return found
}

// Primary waits until the shard has a primary and returns it.
func (s *Shard) Primary() *Node {
	s.c.t.Helper()
	var found *Node
	s.c.until("primary of "+s.String(), func() string {
		if found = s.primary(); found == nil {
			return "nobody claims its slots"
		}
		return ""
	})
	return found
}

// Replica returns a node of the shard that runs and is not its primary.
func (s *Shard) Replica() *Node {
	s.c.t.Helper()
	primary := s.Primary()
	i := slices.IndexFunc(s.Nodes, func(n *Node) bool { return n != primary && !n.silent })
	if i < 0 {
		s.c.t.Fatalf("%s has no replica that runs", s)
	}
	return s.Nodes[i]
}

// AwaitFailover waits until another node than the old primary has the slots, and returns it.
func (s *Shard) AwaitFailover(old *Node) *Node {
	s.c.t.Helper()
	var found *Node
	s.c.until("failover of "+s.String(), func() string {
		if found = s.primary(); found == nil || found == old {
			return fmt.Sprintf("the slots are still with %v", found)
		}
		return ""
	})
	s.c.tell("%s is the primary of %s", found, s)
	return found
}

// AwaitWhole waits until all nodes run, agree about each other, find nobody failed, and every replica has the data of its primary.
func (c *Cluster) AwaitWhole() {
	c.t.Helper()
	c.until("whole cluster", func() string {
		var agreed []string
		for _, n := range c.Nodes {
			view, lack := n.view()
			if lack != "" {
				return lack
			}
			if agreed == nil {
				agreed = view
			}
			if !slices.Equal(view, agreed) {
				return fmt.Sprintf("%s sees %q, %s sees %q", c.Nodes[0], agreed, n, view)
			}
		}
		for _, s := range c.Shards {
			if lack := s.lacks(); lack != "" {
				return lack
			}
		}
		return cmp.Or(c.votersPending(), c.regionsPending())
	})
	c.tell("the cluster is whole")
}

// view is who has which slots, as the node sees it, or else what it lacks for being sure.
func (n *Node) view() (owners []string, lack string) {
	members, err := n.members()
	if err != nil {
		return nil, err.Error()
	}
	if len(members) != len(n.c.Nodes) {
		return nil, fmt.Sprintf("%s knows %d nodes", n, len(members))
	}
	for _, m := range members {
		for _, trouble := range []string{"fail", "fail?", "handshake", "noaddr"} {
			if m.is(trouble) {
				return nil, fmt.Sprintf("%s sees %s as %s", n, m.addr, trouble)
			}
		}
		owned := m.slots
		if n.c.toleratesOpenSlots {
			owned, _, _ = strings.Cut(owned, "[")
		}
		if owned = strings.TrimSpace(owned); owned != "" {
			owners = append(owners, m.addr+" "+owned)
		}
	}
	if len(owners) != len(n.c.Shards) {
		return nil, fmt.Sprintf("%s sees %d nodes with slots", n, len(owners))
	}
	if v, err := n.ask(answerTime, "CLUSTER", "INFO"); err != nil || infoField(v.Str, "cluster_state") != "ok" {
		return nil, fmt.Sprintf("%s does not say that the cluster is ok: %v", n, err)
	}
	slices.Sort(owners)
	return owners, ""
}

// connectedReplicas includes the standbys. It is -1 if the node does not answer.
func (n *Node) connectedReplicas() int {
	v, err := n.ask(answerTime, "INFO", "replication")
	replicas, missing := strconv.Atoi(infoField(v.Str, "connected_slaves"))
	if err != nil || missing != nil {
		return -1
	}
	standbys, _ := strconv.Atoi(infoField(v.Str, "connected_standbys")) // Other servers lack the field.
	return replicas + standbys
}

// lacks says what the shard lacks for having all its replicas at its primary.
func (s *Shard) lacks() string {
	primary := s.primary()
	if primary == nil {
		return s.String() + " has no primary"
	}
	// After restarts, Redis 7.2 can leave a replica attached to another replica for good.
	if got := primary.connectedReplicas(); got != len(s.Nodes)-1 && !s.c.allowsChains {
		return fmt.Sprintf("%s has %d replicas connected", primary, got)
	}
	if s.c.Synchronous && !primary.commits() {
		return fmt.Sprintf("%s has uncommitted writes, so it may be about to remove a replica", primary)
	}
	for _, n := range s.Nodes {
		if got := n.info("master_link_status"); n != primary && got != "up" {
			return fmt.Sprintf("link of %s to its primary: %q", n, got)
		}
		if s.c.Synchronous && !n.standby() && (n.info("cluster_durability") != "sync" || n.info("in_sync_member") != "1" || n.info("in_sync_waiting") == "1") {
			return fmt.Sprintf("%s is not in a confirmed in-sync set", n)
		}
	}
	return ""
}

// Owner waits until a node says that it is the primary of the key's slot, and returns the one with the newest claim.
func (c *Cluster) Owner(key string) *Node {
	c.t.Helper()
	return c.SlotOwner(slots.Of([]byte(key)))
}

// SlotOwner is Owner for a slot.
func (c *Cluster) SlotOwner(slot slots.Slot) *Node {
	c.t.Helper()
	var found *Node
	c.until(fmt.Sprint("primary of slot ", slot), func() string {
		var newest int64
		for _, n := range c.Nodes {
			if n.silent || n.standby() {
				continue
			}
			members, _ := n.members() // who does not answer claims nothing
			for _, m := range members {
				if m.is("myself") && m.is("master") && m.has(slot) && m.epoch >= newest {
					found, newest = n, m.epoch
				}
			}
		}
		if found == nil {
			return "nobody claims its slot"
		}
		return ""
	})
	return found
}

// commits reports whether a primary soon commits what it has written so far. After a partition, its replication
// connections may still wait for a TCP retransmission.
func (n *Node) commits() bool {
	offset := func(field string) int {
		value, _ := strconv.Atoi(n.info(field)) // no answer: lacks reports that
		return value
	}
	written := offset("master_repl_offset")
	for range poll.Every(time.Millisecond, n.c.Timeout/4) {
		if offset("commit_offset") >= written {
			return true
		}
	}
	return false
}
