package gossip

import (
	"bytes"
	"errors"
	"slices"
)

// Secrets are the cluster-secret directives. Their values must never be logged.
type Secrets struct {
	Current   string // cluster-secret: this node proves it and encrypts with it; "" is none
	Alternate string // cluster-secret-alternate: also accepted from peers; "" is unset
	Optional  bool   // cluster-secret-optional: peers without a secret are also accepted
}

var errSecretRemoved = errors.New("gossip: the link uses a cluster-secret that is no longer accepted")

// stretch returns the values for identity.secret and identity.others.
func (s Secrets) stretch() (current []byte, others [][]byte, err error) {
	if current, err = stretchSecret(s.Current); err != nil {
		return nil, nil, err
	}
	alternate, err := stretchSecret(s.Alternate)
	if alternate != nil {
		others = append(others, alternate)
	}
	if s.Optional {
		others = append(others, nil)
	}
	return current, others, err
}

// accepted lists the secrets that a peer may use. A nil entry stands for no secret.
func (id identity) accepted() [][]byte { return append([][]byte{id.secret}, id.others...) }

func (id identity) accepts(secret []byte) bool {
	return slices.ContainsFunc(id.accepted(), func(s []byte) bool { return bytes.Equal(s, secret) })
}

// matching keeps only the secrets that fit a client hello, which has a secret or has none.
// It reports false, and changes nothing, if none fits.
func (id identity) matching(h *clientHello) (identity, bool) {
	secure := h.flags&helloSecure != 0
	fit := slices.DeleteFunc(id.accepted(), func(s []byte) bool { return (s != nil) != secure })
	if len(fit) == 0 {
		return id, false
	}
	id.secret, id.others = fit[0], fit[1:]
	return id, true
}

// SetSecrets changes the secrets. Established links change to the current one without an
// interruption. Links that use a secret that is no longer accepted are closed before it returns.
func (n *Node) SetSecrets(s Secrets) error { return n.d.mesh.setSecrets(s) }

func (m *mesh) setSecrets(s Secrets) error {
	current, others, err := s.stretch()
	if err != nil {
		return err
	}
	m.mu.Lock()
	dropped := m.id.secret != nil && current == nil
	m.id.secret, m.id.others = current, others
	all := m.linksLocked()
	m.mu.Unlock()
	for _, l := range all {
		m.reviewKeys(l)
	}
	if dropped {
		m.learnKeys()
	}
	return nil
}

// Authentication says what a non-member must have to get a link: "none", "local", "password", "secret", "tls" or
// "secret+tls". With "local", it needs a password unless it is on this machine.
func (n *Node) Authentication() string {
	m := n.d.mesh
	secret, tls := !m.identity().accepts(nil), m.tlsRequired.Load()
	switch {
	case secret && tls:
		return "secret+tls"
	case secret:
		return "secret"
	case tls:
		return "tls"
	}
	return [...]string{GuardNone: "none", GuardLocal: "local", GuardPassword: "password"}[m.currentAdmission().Guard]
}

func (d *driver) tellAuthentication() {
	d.machine.SetBusOpen(d.mesh.identity().accepts(nil) && !d.mesh.tlsRequired.Load())
}

// linksOnOtherSecret counts the links that do not use the current secret in both directions.
func (m *mesh) linksOnOtherSecret() (n int64) {
	current := m.identity().secret
	for _, l := range m.allLinks() {
		l.keys.mu.Lock()
		if !bytes.Equal(l.keys.read, current) || !bytes.Equal(l.keys.write, current) {
			n++
		}
		l.keys.mu.Unlock()
	}
	return n
}
