package cli

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

// gap is a node that cannot connect to another one.
type gap struct{ from, to *node }

// describe says for each node who does not reach it, nil if there are no gaps. total is how many nodes there are.
func describe(gaps []gap, total int, where func(*node) string) error {
	var order []*node
	from := map[*node][]string{}
	for _, g := range gaps {
		if from[g.to] == nil {
			order = append(order, g.to)
		}
		from[g.to] = append(from[g.to], g.from.addr)
	}
	var errs []error
	for _, to := range order {
		who := strings.Join(from[to], ", ") + " cannot reach"
		if len(from[to]) == total-1 {
			who = "no other node can reach"
		}
		errs = append(errs, fmt.Errorf("%s %s on its %s", who, to.addr, where(to)))
	}
	return errors.Join(errs...)
}

// checkClientPorts tries the client port of every node from every other, which they need for replication and for moving keys. The only
// command that makes a node connect to another one and says how it went is MIGRATE, and it wants a key that exists. So for a
// moment each node, empty and alone, has all slots and the same key: the other side refuses the copy, and has been reached.
// Slots and keys stay with the caller.
func (v *view) checkClientPorts(s *access) error {
	addAll := append([]string{"CLUSTER", "ADDSLOTS"}, slotWords(slots.Full())...)
	err := v.each(v.nodes, func(n *node) error {
		err := n.conn.Ensure(addAll, func() (bool, error) { // refused by a node that is in a cluster
			err := n.refresh()
			return len(n.peers) == 1 && n.Slots.Len() == slots.Count, err
		})
		n.claimed = err == nil
		return err
	})
	if err != nil {
		return err
	}
	// A node of Redis that had no slots takes writes after cluster-node-timeout, or five seconds.
	err = s.await(joinLimit, func() error {
		return v.each(v.nodes, func(n *node) error {
			replies, err := n.conn.Send(client.Timeout, client.EncodeCommands([]string{"SET", client.ProbeKey, ""}), 1) // do would report the wait
			if err == nil && replies[0].IsError() {
				err = n.conn.Refused(replies[0].Str)
			}
			return err
		})
	})
	if err != nil {
		return err
	}
	gaps, err := v.clientGaps()
	return errors.Join(err, describe(gaps, len(v.nodes), func(*node) string {
		if s.who.TLS != nil {
			return "client port: check the firewall, the bind and tls-cluster directives, and that the nodes trust each other's certificates"
		}
		return "client port: check the firewall and the node's bind directive"
	}))
}

// clientGaps lets the nodes connect to each other in rounds in which each has one partner: a node that runs MIGRATE answers nobody, so two
// that wait for each other, or a circle of them, would look unreachable.
func (v *view) clientGaps() (gaps []gap, err error) {
	var mu sync.Mutex
	n := len(v.nodes)
	try := func(from, to *node) {
		reached, bad := from.reaches(to)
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
		for i, a := range v.nodes {
			if j := (round - i + n) % n; i < j {
				b := v.nodes[j]
				pairs.Go(func() { try(a, b); try(b, a) })
			}
		}
		pairs.Wait()
		if err != nil || len(gaps) > 0 && time.Since(began) > joinLimit {
			break // enough to work on
		}
	}
	return gaps, err
}

// reaches says whether one node can connect to the client port of another. A node without MIGRATE cannot be asked, and needs the port for
// replication only.
func (n *node) reaches(to *node) (bool, error) {
	host, port := to.migrateAddress(n)
	replies, err := n.conn.Exchange(client.Timeout, [][]string{{"MIGRATE", host, port, client.ProbeKey, "0", "1000", "COPY"}})
	return err == nil && !strings.HasPrefix(replies[0].Str, "IOERR"), err
}
