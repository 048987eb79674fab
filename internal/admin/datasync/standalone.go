package datasync

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

// rivalLimit is how long a promoted replica is expected to replace a primary that is still running. Sentinel demotes
// the old primary seconds after it has sent the clients to the new one. A replica that is still a primary of its own
// after this time was detached on purpose.
const rivalLimit = time.Minute

// standalonePrimary follows a failover by Sentinel, FAILOVER or REPLICAOF. It uses only nodes that it has seen as
// replicas of the primary.
func (d *side) standalonePrimary(ctx context.Context) ([]primary, error) {
	m := d.members[d.current]
	if d.probe(ctx, m); !m.isPrimary() {
		m.disconnect() // A managed service gives the address to the new primary.
		next := d.successor(ctx, m)
		if next == nil {
			return nil, cmp.Or(m.err, fmt.Errorf("%s has become a replica", m.addr))
		}
		m = next
		d.current, d.replID = m.addr, client.InfoField(m.info, "master_replid")
	}
	if err := d.watchReplicas(ctx, m); err != nil {
		return nil, err
	}
	p := m.asPrimary()
	p.slots, d.replID = *slots.Full(), p.replID
	return []primary{p}, nil
}

// probeOthers probes the members other than the current primary for which wanted is true, and returns them.
func (d *side) probeOthers(ctx context.Context, wanted func(*sideNode) bool) (probed []*sideNode) {
	var all sync.WaitGroup
	for addr, m := range d.members {
		if addr != d.current && wanted(m) {
			probed = append(probed, m)
			all.Go(func() { d.probe(ctx, m) })
		}
	}
	all.Wait()
	return probed
}

// wasPromoted reports whether m is a primary that continues the replication stream of the last known primary.
func (d *side) wasPromoted(m *sideNode) bool {
	return m.isPrimary() && client.InfoField(m.info, "master_replid2") == d.replID
}

// successor returns the primary that the old one replicates, or else the only promoted replica, or nil.
func (d *side) successor(ctx context.Context, old *sideNode) *sideNode {
	var promoted []*sideNode
	for _, m := range d.probeOthers(ctx, func(*sideNode) bool { return true }) {
		switch {
		case old.err == nil && m.isPrimary() && client.InfoField(m.info, "master_replid") == client.InfoField(old.info, "master_replid"):
			return m
		case d.wasPromoted(m) && !m.retired:
			promoted = append(promoted, m)
		}
	}
	if len(promoted) != 1 {
		return nil
	}
	return promoted[0]
}

// watchReplicas learns the primary's replicas. It fails while one of them may be replacing the primary.
func (d *side) watchReplicas(ctx context.Context, current *sideNode) error {
	listed := map[string]bool{}
	for i := range client.InfoNumber(current.info, "connected_slaves") {
		fields := strings.NewReplacer(",", "\n", "=", ":").Replace(client.InfoField(current.info, "slave"+strconv.FormatInt(i, 10)))
		addr := net.JoinHostPort(client.InfoField(fields, "ip"), client.InfoField(fields, "port"))
		if client.InfoNumber(fields, "port") == 0 {
			continue
		}
		if listed[addr] = true; d.members[addr] == nil {
			d.members[addr] = &sideNode{addr: addr}
		}
	}
	for addr, m := range d.members {
		switch {
		case listed[addr] || m == current:
			m.detached, m.failing, m.retired = time.Time{}, false, false
		case m.detached.IsZero():
			m.detached = time.Now()
		case time.Since(m.detached) > rivalLimit:
			m.retired = true
		}
	}
	var rival error
	for _, m := range d.probeOthers(ctx, func(m *sideNode) bool { return !m.detached.IsZero() && !m.failing && !m.retired }) {
		m.failing = m.err != nil // It would delay every look.
		if d.wasPromoted(m) {
			rival = fmt.Errorf("replica %s was promoted, but %s is still a primary", m.addr, current.addr)
		}
	}
	return rival
}

// standaloneReplicas verifies the replicas' addresses, which may mean other servers on this host.
func (d *side) standaloneReplicas(ctx context.Context) (addrs []string) {
	for _, m := range d.probeOthers(ctx, func(m *sideNode) bool { return m.detached.IsZero() }) {
		if m.err == nil && !m.isPrimary() && client.InfoField(m.info, "master_replid") == d.replID {
			addrs = append(addrs, m.addr)
		}
	}
	return addrs
}
