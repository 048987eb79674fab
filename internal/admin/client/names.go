package client

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"sync"
)

// Names are the host names of one cluster: the one that the user gave, and those that its verified nodes announce.
// Managed services announce IP addresses that their certificates do not name, so a node's certificate may be for any of
// these instead. Names is safe for concurrent use.
type Names struct {
	mu    sync.Mutex
	hosts []string
}

// maxNames is above the size of any cluster.
const maxNames = 4096

// VerifiesHost reports whether a certificate must name the host that is dialed.
func (who Credentials) VerifiesHost() bool {
	return who.TLS != nil && !who.TLS.InsecureSkipVerify && who.TLS.ServerName == ""
}

// Add ignores "" and IP addresses. n may be nil.
func (n *Names) Add(host string) {
	if n == nil || host == "" || net.ParseIP(host) != nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.hosts) < maxNames && !slices.Contains(n.hosts, host) {
		n.hosts = append(n.hosts, host)
	}
}

func (n *Names) list() []string {
	if n == nil {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.hosts)
}

// tlsFor returns the configuration for a connection to addr.
func (who Credentials) tlsFor(addr string) *tls.Config {
	names := who.Names.list()
	if len(names) == 0 || !who.VerifiesHost() {
		return who.TLS
	}
	host, _, _ := net.SplitHostPort(addr)
	c := who.TLS.Clone()
	if net.ParseIP(host) != nil { // A service may choose its certificate by SNI, which cannot be an IP address.
		c.ServerName = names[0]
	}
	c.InsecureSkipVerify = true // VerifyConnection does it instead.
	c.VerifyConnection = func(s tls.ConnectionState) error {
		leaf := s.PeerCertificates[0] // The handshake fails without one.
		options := x509.VerifyOptions{DNSName: host, Roots: c.RootCAs, Intermediates: x509.NewCertPool()}
		if at := slices.IndexFunc(names, func(name string) bool { return leaf.VerifyHostname(name) == nil }); at >= 0 {
			options.DNSName = names[at]
		}
		for _, issuer := range s.PeerCertificates[1:] {
			options.Intermediates.AddCert(issuer)
		}
		_, err := leaf.Verify(options)
		return err
	}
	return c
}
