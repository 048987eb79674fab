package topology

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

// The timeouts of a probe. The first gap makes the command fail, so its timeout must outlast a busy node or a lost SYN.
// Further gaps only add to the message, and a firewall that drops packets makes each of them take its whole timeout.
const (
	firstGapLimit = 5 * time.Second
	gapLimit      = time.Second
)

// gap is a node that cannot connect to another one.
type gap struct{ from, to *Node }

// describe says for each node who does not reach it, nil if there are no gaps. total is how many nodes there are.
func describe(gaps []gap, total int, where func(*Node) string) error {
	var order []*Node
	from := map[*Node][]string{}
	for _, g := range gaps {
		if from[g.to] == nil {
			order = append(order, g.to)
		}
		from[g.to] = append(from[g.to], g.from.Addr)
	}
	var errs []error
	for _, to := range order {
		who := strings.Join(from[to], ", ") + " cannot reach"
		if len(from[to]) == total-1 {
			who = "no other node can reach"
		}
		errs = append(errs, fmt.Errorf("%s %s on its %s", who, to.Addr, where(to)))
	}
	return errors.Join(errs...)
}

// checkClientPorts tries the client port of every node from every other, which they need for replication and for moving keys. The only
// command that makes a node connect to another one and says how it went is MIGRATE, and it wants a key that exists. So for a
// moment each node, empty and alone, has all slots and the same key: the other side refuses the copy, and has been reached.
// Slots and keys stay with the caller.
func (v *View) checkClientPorts(s *Access) error {
	addAll := append([]string{"CLUSTER", "ADDSLOTS"}, SlotWords(slots.Full())...)
	err := v.Each(v.Nodes, func(n *Node) error {
		err := n.Conn.Ensure(addAll, func() (bool, error) { // refused by a node that is in a cluster
			err := n.Refresh()
			return len(n.Peers) == 1 && n.Slots.Len() == slots.Count, err
		})
		n.Claimed = err == nil
		return err
	})
	if err != nil {
		return err
	}
	// A node of Redis that had no slots takes writes after cluster-node-timeout, or five seconds.
	err = s.Await(JoinLimit, func() error {
		return v.Each(v.Nodes, func(n *Node) error {
			replies, err := n.Conn.Send(client.Timeout, client.EncodeCommands([]string{"SET", client.ProbeKey, ""}), 1) // do would report the wait
			if err == nil && replies[0].IsError() {
				err = n.Conn.Refused(replies[0].Str)
			}
			return err
		})
	})
	if err != nil {
		return err
	}
	gaps, err := v.clientGaps()
	return errors.Join(err, describe(gaps, len(v.Nodes), func(*Node) string {
		if s.Who.TLS != nil {
			return "client port: check the firewall, the bind and tls-cluster directives, and that the nodes trust each other's certificates"
		}
		return "client port: check the firewall and the node's bind directive"
	}))
}

// clientGaps lets the nodes connect to each other in rounds in which each has one partner: a node that runs MIGRATE answers nobody, so two
// that wait for each other, or a circle of them, would look unreachable.
func (v *View) clientGaps() (gaps []gap, err error) {
	var mu sync.Mutex
	n := len(v.Nodes)
	try := func(from, to *Node) {
		limit := gapLimit
		mu.Lock()
		if len(gaps) == 0 {
			limit = firstGapLimit
		}
		mu.Unlock()
		reached, bad := from.reaches(to, limit)
		mu.Lock()
		defer mu.Unlock()
		err = errors.Join(err, bad)
		if bad == nil && !reached {
			gaps = append(gaps, gap{from, to})
		}
	}
	began := time.Now()
	for round := range n {
		var pairs sync.WaitGroup
		for i, a := range v.Nodes {
			if j := (round - i + n) % n; i < j {
				b := v.Nodes[j]
				pairs.Go(func() { try(a, b); try(b, a) })
			}
		}
		pairs.Wait()
		if err != nil || len(gaps) > 0 && time.Since(began) > firstGapLimit+JoinLimit {
			break // enough to work on
		}
	}
	return gaps, err
}

// reaches says whether one node can connect to the client port of another. A node without MIGRATE cannot be asked, and needs the port for
// replication only.
func (n *Node) reaches(to *Node, limit time.Duration) (bool, error) {
	host, port := to.MigrateAddress(n)
	migrate := []string{"MIGRATE", host, port, client.ProbeKey, "0", strconv.FormatInt(limit.Milliseconds(), 10), "COPY"}
	replies, err := n.Conn.Exchange(client.Timeout+limit, [][]string{migrate})
	return err == nil && !strings.HasPrefix(replies[0].Str, "IOERR"), err
}
