package member

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/cluster"
	"clusternode/internal/netx/netaddr"
)

const (
	// gatherEvery is how often a node asks its seeds while it has no cluster, and for the first eagerRounds after it has
	// lost touch with one. After that it asks every joinEvery.
	gatherEvery = 200 * time.Millisecond
	eagerRounds = 50
	// resolveMost leaves room for a resolver's second attempt.
	resolveMost = 6 * time.Second
)

// seedAddress is one address of an entry of cluster-seeds.
type seedAddress struct {
	addr     netip.AddrPort // with the client port
	busPorts []int
}

// gather meets every address of cluster-seeds while the node has no cluster, is apart from it, or recovers its voters.
func (b *Member) gather() {
	ctx := b.untilStopping()
	listed, seeds, invalid := b.cfg.String("cluster-seeds"), b.seeds(), b.invalidSeed()
	for rounds := 0; ; {
		if now := b.cfg.String("cluster-seeds"); now != listed { // see autopilot_follow.go
			listed, seeds, invalid = now, b.seeds(), b.invalidSeed()
		}
		pause := joinEvery
		v := b.node.View()
		a := v.Autopilot()
		if forming := a.State == "forming"; !a.Forgotten && !a.Dismissed && (forming || v.Apart() || a.RecoversVoters) {
			b.meetSeeds(ctx, seeds, invalid)
			if rounds++; forming || rounds < eagerRounds {
				pause = gatherEvery
			}
		} else {
			rounds = 0
		}
		if !b.sleep(pause) {
			return
		}
	}
}

// invalidSeed returns an entry that cannot be parsed, or "". It may stand for a cluster, so none is founded.
func (b *Member) invalidSeed() string {
	for text := range strings.FieldsSeq(b.cfg.String("cluster-seeds")) {
		if _, err := netaddr.ParseNode(text); err != nil {
			return text
		}
	}
	return ""
}

func (b *Member) meetSeeds(ctx context.Context, seeds []netaddr.Node, unresolved string) {
	var all []seedAddress
	var addresses []netip.AddrPort
	for i, ips := range b.resolve(ctx, seeds) {
		if len(ips) == 0 {
			unresolved = seeds[i].Host
		}
		for _, ip := range ips {
			seed := seedAddress{netip.AddrPortFrom(ip, uint16(seeds[i].Port)), b.busPortsOf(seeds[i])}
			all, addresses = append(all, seed), append(addresses, seed.addr)
		}
	}
	v := b.node.View()
	all = slices.DeleteFunc(all, func(s seedAddress) bool { return v.Connected(s.addr.Addr().String(), int(s.addr.Port())) })
	_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.SetSeeds(now, addresses, unresolved)
		for _, seed := range all {
			for _, busPort := range seed.busPorts {
				// The autopilot reports a seed with an invalid bus port as one that does not answer.
				_ = m.JoinAt(now, seed.addr.Addr().String(), int(seed.addr.Port()), busPort)
			}
		}
		return nil
	}) // fails when the node ends
}

// resolve returns the addresses of each seed in ascending order, so that the autopilot's status does not change with the
// order of a DNS answer.
func (b *Member) resolve(ctx context.Context, seeds []netaddr.Node) [][]netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, resolveMost)
	defer cancel()
	found := make([][]netip.Addr, len(seeds))
	var lookups sync.WaitGroup
	for i, seed := range seeds {
		lookups.Go(func() {
			ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", seed.Host)
			if err != nil {
				b.log.Debug("cluster-seeds: cannot resolve %s: %v", seed.HostPort(), err)
			}
			for _, ip := range ips {
				if ip = ip.Unmap(); ip.Zone() == "" { // the bus does not use link-local addresses
					found[i] = append(found[i], ip)
				}
			}
			slices.SortFunc(found[i], netip.Addr.Compare)
		})
	}
	lookups.Wait()
	return found
}
