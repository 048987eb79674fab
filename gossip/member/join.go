package member

import (
	"context"
	"net"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/internal/netaddr"
)

// joinEvery is how often a new node looks for its cluster.
const joinEvery = time.Second

// Joins reports whether the node looks for a cluster to join. What data it has is of a
// former life, and no claim to slots.
func (b *Member) Joins() bool { return b.node.Fresh() && b.cfg.String("cluster-seeds") != "" }

// FollowSeeds looks for the cluster with the help of cluster-seeds, as long as the node
// runs. A node without a nodes.conf becomes a replica there. One whose nodes.conf leads
// nowhere, as containers that are made anew all have new addresses, meets the others again.
func (b *Member) FollowSeeds() {
	every := time.NewTicker(joinEvery)
	defer every.Stop()
	placed := !b.node.Fresh()
	seeds := b.seeds()
	for round := 0; ; round++ {
		if v := b.node.View(); v.Apart() || !placed && v.KnownNodes() < 2 {
			b.joinSeeds(v, seeds, round)
		}
		if !placed {
			err := b.node.Do(func(m *cluster.Machine, now time.Duration) error {
				placed = m.JoinShard(now)
				return nil
			})
			if err != nil {
				return
			}
		}
		select {
		case <-every.C:
		case <-b.stopping:
			return
		}
	}
}

// seeds parses cluster-seeds and warns of invalid entries.
func (b *Member) seeds() (seeds []netaddr.Node) {
	for text := range strings.FieldsSeq(b.cfg.String("cluster-seeds")) {
		seed, err := netaddr.ParseNode(text)
		if err != nil {
			b.log.Warning("Skipping an entry of cluster-seeds: %v", err)
			continue
		}
		seeds = append(seeds, seed)
	}
	return seeds
}

// joinSeeds meets the nodes of cluster-seeds that can be found and are not connected. The
// node may be one of them. If a name has several addresses, each round tries the next one.
func (b *Member) joinSeeds(v *cluster.View, seeds []netaddr.Node, round int) {
	ctx, cancel := context.WithTimeout(context.Background(), joinEvery)
	defer cancel()
	for _, seed := range seeds {
		ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", seed.Host)
		if len(ips) == 0 {
			b.log.Verbose("cluster-seeds: cannot resolve %s: %v", seed.HostPort(), err)
			continue
		}
		host := ips[round%len(ips)].Unmap().String()
		if v.Connected(host, seed.Port) {
			continue
		}
		err = b.node.Do(func(m *cluster.Machine, now time.Duration) error { return m.JoinAt(now, host, seed.Port, seed.BusPort) })
		if err != nil {
			b.log.Warning("cluster-seeds: %s: %v", seed.HostPort(), err)
		}
	}
}
