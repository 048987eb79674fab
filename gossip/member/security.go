package member

import "clusternode/gossip"

// secrets reads the cluster-secret directives.
func (b *Member) secrets() gossip.Secrets {
	c := b.cfg
	return gossip.Secrets{
		Current: c.String("cluster-secret"), Alternate: c.String("cluster-secret-alternate"), Optional: c.Bool("cluster-secret-optional"),
	}
}

// hookSecurity applies CONFIG SET to the authentication of the bus.
func (b *Member) hookSecurity() {
	c := b.cfg
	c.HookAll(func() error { return b.node.SetSecrets(b.secrets()) }, "cluster-secret", "cluster-secret-alternate", "cluster-secret-optional")
	c.Hook("tls-cluster", func() error {
		b.node.SetTLSRequired(c.Bool("tls-cluster"))
		return nil
	})
}

// WarnIfOpen logs a warning each time that the node enters the state in which clients need a
// password but the bus does not authenticate its peers. It also tells the autopilot, which waits in that state.
func (b *Member) WarnIfOpen() {
	open := b.exposed()
	was := b.warnedOpen.Swap(open)
	if open != was && b.piloted() {
		_ = b.configure() // fails when the node ends
	}
	if open && !was {
		b.log.Warning("WARNING: Clients need a password, but the cluster bus has no authentication. Anyone who can reach port %d can join "+
			"the cluster and take over slots. Set cluster-secret (without cluster-secret-optional) or tls-cluster on all nodes.", b.node.BusPort())
	}
}

func (b *Member) exposed() bool {
	return b.host.PasswordRequired() && b.node.Authentication() == "none"
}
