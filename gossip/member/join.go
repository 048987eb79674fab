package member

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/gossip"
	"clusternode/internal/netx/netaddr"
)

// joinEvery is how often a new node looks for its cluster.
const joinEvery = time.Second

// Joins reports whether the node looks for a cluster to join. What data it has is of a
// former life, and no claim to slots.
func (b *Member) Joins() bool { return b.node.Fresh() && b.cfg.String("cluster-seeds") != "" }

// FollowSeeds looks for the cluster with the help of cluster-seeds, as long as the node
// runs. A node without a nodes.conf becomes a replica there. One whose nodes.conf leads
// nowhere, as containers that are made anew all have new addresses, meets the others again.
// The autopilot has its own rules: see autopilot_seeds.go.
func (b *Member) FollowSeeds() {
	if b.piloted() {
		b.gather()
		return
	}
	if b.cfg.String("cluster-seeds") == "" {
		return
	}
	every := time.NewTicker(joinEvery)
	defer every.Stop()
	placed, replaced := !b.node.Fresh(), !b.node.Fresh()
	seeds := b.seeds()
	known := 1 // nodes, in the previous round
	for round := 0; ; round++ {
		if v := b.node.View(); v.Apart() || !placed && v.KnownNodes() < 2 {
			b.joinSeeds(v, seeds, round)
		}
		if !replaced {
			err := b.node.Do(func(m *cluster.Machine, now time.Duration) error {
				replaced = placed && m.ForgetFormerSelf(now)
				// A seed first sends only its own record. The choice of a shard must wait for the others.
				before := known
				known = m.NodeCount()
				placed = placed || known == before && m.JoinShard(now)
				return nil
			})
			if errors.Is(err, gossip.ErrClosed) {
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
		for _, busPort := range b.busPortsOf(seed) {
			err = b.node.Do(func(m *cluster.Machine, now time.Duration) error { return m.JoinAt(now, host, seed.Port, busPort) })
			if err != nil {
				b.log.Warning("cluster-seeds: %s: %v", seed.HostPort(), err)
			}
		}
	}
}

// busPortsOf returns where a seed may have its bus; 0 is the default. Unless the entry says so, a node with a
// cluster-port expects the same distance between the two ports, or the default.
func (b *Member) busPortsOf(seed netaddr.Node) []int {
	own, port := int(b.cfg.Int("cluster-port")), int(b.cfg.Int("port"))
	if port == 0 || b.cfg.Bool("tls-cluster") {
		port = int(b.cfg.Int("tls-port"))
	}
	const maxPort = 65535
	alike := seed.Port + own - port
	switch {
	case seed.BusPort != 0 || own == 0 || alike < 1 || alike > maxPort:
		return []int{seed.BusPort}
	case seed.Port+cluster.BusPortOffset > maxPort:
		return []int{alike}
	}
	return []int{alike, 0}
}
