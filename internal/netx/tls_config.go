package netx

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// TLSSettings are the values of the tls-* directives.
type TLSSettings struct {
	Cert, ClientCert KeyPairFiles // ClientCert is optional
	CAFile, CADir    string
	AuthClients      tls.ClientAuthType
	VerifiesNodes    bool // tls-replication or tls-cluster is on

	Protocols, Ciphers, Ciphersuites string

	SessionCaching bool
	SessionTimeout time.Duration
}

// TLS holds the configurations that one reading of the tls-* directives gives. It is immutable.
type TLS struct {
	Server *tls.Config // accepts clients as tls-auth-clients says
	Peer   *tls.Config // accepts other nodes, and always requires a certificate
	Client *tls.Config // connects to other nodes

	Cert, ClientCert *x509.Certificate
	// Notes name the parts of the settings that have no effect.
	Notes []string

	clients *anchors // nil unless Server verifies client certificates itself
}

// LoadTLS reads the files and builds the configurations. Errors name the directive.
func LoadTLS(s TLSSettings) (*TLS, error) {
	cert, err := s.Cert.load("tls-")
	if err != nil {
		return nil, err
	}
	clientCert := cert
	if s.ClientCert.Cert != "" || s.ClientCert.Key != "" {
		if clientCert, err = s.ClientCert.load("tls-client-"); err != nil {
			return nil, err
		}
	}
	if s.CAFile == "" && s.CADir == "" && (s.AuthClients != tls.NoClientCert || s.VerifiesNodes) {
		return nil, errors.New("tls-ca-cert-file or tls-ca-cert-dir is required when tls-cluster, tls-replication or tls-auth-clients is enabled")
	}
	roots, err := loadAuthorities(s.CAFile, s.CADir)
	if err != nil {
		return nil, err
	}
	p, err := parsePolicy(s)
	if err != nil {
		return nil, err
	}
	base := &tls.Config{
		MinVersion: p.minVersion, MaxVersion: p.maxVersion, CipherSuites: p.ciphers,
		SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
	}
	t := &TLS{Peer: base.Clone(), Client: base.Clone(), Cert: cert.Leaf, ClientCert: clientCert.Leaf, Notes: p.notes}
	for _, why := range roots.skipped {
		t.Notes = append(t.Notes, "Skipping a CA certificate in "+why)
	}

	t.Peer.Certificates, t.Peer.ClientCAs, t.Peer.ClientAuth = []tls.Certificate{cert}, roots.clients.pool, tls.RequireAndVerifyClientCert
	t.Peer.VerifyConnection = func(cs tls.ConnectionState) error {
		chains, err := roots.clients.withoutDistrusted(cs.VerifiedChains)
		if len(cs.VerifiedChains) == 0 && len(cs.PeerCertificates) > 0 { // see takeOverVerification
			chains, err = roots.clients.verify(cs.PeerCertificates)
		}
		if err != nil {
			return err
		}
		return p.checkKeys(chains)
	}

	t.Server = t.Peer.Clone()
	t.Server.ClientAuth = s.AuthClients
	if s.SessionCaching {
		resumeSessions(t.Server, s.SessionTimeout)
	}
	if slices.ContainsFunc(slices.Concat(roots.clients.list, parsedChain(cert), parsedChain(clientCert)), needsPSSChain) {
		t.takeOverVerification(&roots.clients)
	}

	// Redis verifies a server's chain but not its host name: nodes know each other by address.
	t.Client.InsecureSkipVerify = true
	t.Client.VerifyConnection = func(cs tls.ConnectionState) error {
		chains, err := roots.servers.verify(cs.PeerCertificates)
		if err != nil {
			return err
		}
		return p.checkKeys(chains)
	}
	t.Client.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &clientCert, nil }
	return t, nil
}

// parsedChain returns those certificates of a pair that can be parsed.
func parsedChain(pair tls.Certificate) (chain []*x509.Certificate) {
	for _, der := range pair.Certificate {
		if c, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, c)
		}
	}
	return chain
}

// takeOverVerification leaves client certificates to VerifyConnection, for a deployment whose signatures crypto/tls
// would reject. Others keep the built-in verification, which sends a specific alert for each failure.
func (t *TLS) takeOverVerification(clients *anchors) {
	t.clients = clients
	for _, c := range []*tls.Config{t.Server, t.Peer} {
		switch c.ClientAuth {
		case tls.RequireAndVerifyClientCert:
			c.ClientAuth = tls.RequireAnyClientCert
		case tls.VerifyClientCertIfGiven:
			c.ClientAuth = tls.RequestClientCert
		}
	}
}

// VerifiedClient returns the certificate of an accepted connection if it is valid, and otherwise nil.
func (t TLS) VerifiedClient(cs tls.ConnectionState) *x509.Certificate {
	chains := cs.VerifiedChains
	if len(chains) == 0 && len(cs.PeerCertificates) > 0 && t.clients != nil {
		chains, _ = t.clients.verify(cs.PeerCertificates) // none after an error
	}
	if len(chains) == 0 {
		return nil
	}
	return chains[0][0]
}

// checkKeys applies the RSA key size of @SECLEVEL to a peer's certificates.
func (p policy) checkKeys(chains [][]*x509.Certificate) (err error) {
	for _, chain := range chains {
		err = nil
		for _, c := range chain {
			if key := rsaKey(c); key != nil && key.N.BitLen() < p.minRSABits {
				err = fmt.Errorf("a %d-bit RSA key is too small for @SECLEVEL in tls-ciphers", key.N.BitLen())
			}
		}
		if err == nil {
			break
		}
	}
	return err
}

// defaultSessionTimeout applies if tls-session-cache-timeout is 0.
const defaultSessionTimeout = 2 * time.Hour

// resumeSessions enables session tickets that expire after timeout.
func resumeSessions(cfg *tls.Config, timeout time.Duration) {
	const prefix = "expires:"
	if timeout == 0 {
		timeout = defaultSessionTimeout
	}
	now := func() time.Time {
		if cfg.Time != nil {
			return cfg.Time()
		}
		return time.Now()
	}
	cfg.SessionTicketsDisabled = false
	cfg.WrapSession = func(cs tls.ConnectionState, session *tls.SessionState) ([]byte, error) {
		session.Extra = [][]byte{now().Add(timeout).AppendFormat([]byte(prefix), time.RFC3339Nano)}
		return cfg.EncryptTicket(cs, session)
	}
	cfg.UnwrapSession = func(ticket []byte, cs tls.ConnectionState) (*tls.SessionState, error) {
		session, err := cfg.DecryptTicket(ticket, cs)
		if session == nil || len(session.Extra) != 1 {
			return nil, err
		}
		if end, err := time.Parse(time.RFC3339Nano, strings.TrimPrefix(string(session.Extra[0]), prefix)); err != nil || now().After(end) {
			return nil, nil // a full handshake follows
		}
		return session, nil
	}
}
