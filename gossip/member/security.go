package member

import (
	"crypto/sha256"
	"slices"

	"clusternode/gossip"
)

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

// admission gives the bus the protection that the client port has.
func (b *Member) admission() gossip.Admission {
	var a gossip.Admission
	switch {
	case b.host.PasswordRequired():
		a.Guard = gossip.GuardPassword
	case b.cfg.Bool("protected-mode"):
		a.Guard = gossip.GuardLocal
	}
	if password := b.cfg.String("masterauth"); password != "" {
		a.Passwords = append(a.Passwords, sha256.Sum256([]byte(password)))
	}
	for _, hash := range b.host.OperatorPasswords() {
		if !slices.Contains(a.Passwords, hash) {
			a.Passwords = append(a.Passwords, hash)
		}
	}
	return a
}

// ReviewPasswords tells the autopilot when clients begin or cease to need a password while the node has neither
// cluster-secret nor tls-cluster. The autopilot waits in that state.
func (b *Member) ReviewPasswords() {
	only := b.node.Authentication() == "password"
	if b.onlyPasswords.Swap(only) != only && b.piloted() {
		_ = b.configure() // fails when the node ends
	}
}
