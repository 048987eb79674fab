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

// admission asks of a new node what the client port asks of a client that sends CLUSTER MEET.
func (b *Member) admission() gossip.Admission {
	a := gossip.Admission{Passwords: b.host.OperatorPasswords()}
	switch {
	case !b.host.AnybodyMayMeet():
		a.Guard = gossip.GuardPassword
	case b.cfg.Bool("protected-mode"):
		a.Guard = gossip.GuardLocal
	}
	if password := b.cfg.String("masterauth"); password != "" {
		if hash := sha256.Sum256([]byte(password)); !slices.Contains(a.Passwords, hash) {
			a.Login = append(a.Login, hash)
		}
	}
	return a
}

// ReviewPasswords tells the autopilot when clients begin or cease to need a password while the node has neither
// cluster-secret nor tls-cluster. The autopilot waits in that state.
func (b *Member) ReviewPasswords() {
	only := b.host.PasswordRequired() && b.node.Authentication() == "password"
	if b.onlyPasswords.Swap(only) != only && b.piloted() {
		_ = b.configure() // fails when the node ends
	}
}
