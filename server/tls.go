package server

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/errtext"
	"clusternode/internal/netx"
)

// tlsState is the node's TLS configuration.
type tlsState struct {
	current    atomic.Pointer[netx.TLS] // nil until a directive turns TLS on
	userField  atomic.Pointer[string]   // tls-auth-clients-user
	handshakes *netx.Handshakes
	failures   handshakeLog

	mu       sync.Mutex       // guards the fields below, and is held while files are loaded
	settings netx.TLSSettings // of current
	stamp    string           // of the files that current was loaded from
	watched  bool             // TLS is on
	watcher  sync.Once
}

// certificateCheck is how often the certificate files are checked for changes.
const certificateCheck = time.Second

var errTLSConfig = errtext.Phrase("Unable to update TLS configuration. Check server logs.")

// tlsServerConfig is the configuration for accepting a client, or nil if TLS is not
// configured. Certificates are reloaded, so call it for each connection.
func (s *Server) tlsServerConfig() *tls.Config { return s.currentTLS().Server }

// tlsPeerConfig is like tlsServerConfig, but always requires a certificate, as the cluster bus does.
func (s *Server) tlsPeerConfig() *tls.Config { return s.currentTLS().Peer }

// tlsClientConfig is like tlsServerConfig, for connecting to another node.
func (s *Server) tlsClientConfig() *tls.Config { return s.currentTLS().Client }

func (s *Server) currentTLS() netx.TLS {
	if t := s.tls.current.Load(); t != nil {
		return *t
	}
	return netx.TLS{}
}

// openTLS loads the certificates and follows CONFIG SET. Its hook must be registered before
// those that use the certificates.
func (s *Server) openTLS() error {
	s.tls.handshakes = netx.NewHandshakes(netx.HandshakeLimits{
		Count: s.handshakeLimit, Timeout: handshakeTimeout, Grace: handshakeGrace,
		Processors: runtime.GOMAXPROCS(0) - int(s.cfg.Int("io-threads")) - 1, // the event loops and the bus keep theirs
	})
	s.cfg.HookAll(func() error {
		if err := s.configureTLS(); err != nil {
			s.log.Warning("Failed to update the TLS configuration, the previous one stays in use: %v", err)
			return errTLSConfig
		}
		return nil
	}, "tls-port", "tls-cluster", "tls-replication", "metrics-tls", "tls-auth-clients", "tls-cert-file", "tls-key-file",
		"tls-key-file-pass", "tls-client-cert-file", "tls-client-key-file", "tls-client-key-file-pass", "tls-ca-cert-file",
		"tls-ca-cert-dir", "tls-protocols", "tls-ciphers", "tls-ciphersuites", "tls-session-caching", "tls-session-cache-timeout")
	s.apply(func() error {
		s.tls.userField.Store(new(s.cfg.String("tls-auth-clients-user")))
		return nil
	}, "tls-auth-clients-user")
	if err := s.configureTLS(); err != nil {
		return fmt.Errorf("failed to configure TLS: %w", err)
	}
	return nil
}

var clientAuthTypes = map[string]tls.ClientAuthType{
	"no": tls.NoClientCert, "optional": tls.VerifyClientCertIfGiven, "yes": tls.RequireAndVerifyClientCert,
}

// configureTLS applies the directives. As in Redis, they are not checked while nothing uses TLS.
func (s *Server) configureTLS() error {
	c, t := s.cfg, &s.tls
	keyPair := func(prefix string) netx.KeyPairFiles {
		return netx.KeyPairFiles{Cert: c.Path(prefix + "cert-file"), Key: c.Path(prefix + "key-file"), Password: c.String(prefix + "key-file-pass")}
	}
	settings := netx.TLSSettings{
		Cert: keyPair("tls-"), ClientCert: keyPair("tls-client-"),
		CAFile: c.Path("tls-ca-cert-file"), CADir: c.Path("tls-ca-cert-dir"),
		AuthClients: clientAuthTypes[c.String("tls-auth-clients")], VerifiesNodes: c.Bool("tls-replication") || c.Bool("tls-cluster"),
		Protocols: c.String("tls-protocols"), Ciphers: c.String("tls-ciphers"), Ciphersuites: c.String("tls-ciphersuites"),
		SessionCaching: c.Bool("tls-session-caching"), SessionTimeout: time.Duration(c.Int("tls-session-cache-timeout")) * time.Second,
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.watched = c.Int("tls-port") != 0 || settings.VerifiesNodes || c.Bool("metrics-tls"); !t.watched {
		return nil
	}
	if err := s.loadTLS(settings); err != nil {
		return err
	}
	t.watcher.Do(func() { s.tasks.Go(s.watchCertificates) })
	return nil
}

// loadTLS replaces the configuration for new connections. The caller holds tls.mu.
func (s *Server) loadTLS(settings netx.TLSSettings) error {
	stamp := settings.FileStamp() // first, so that a change during the load causes another one
	next, err := netx.LoadTLS(settings)
	if err != nil {
		return err
	}
	old, now := s.currentTLS(), time.Now()
	for _, cert := range slices.Compact([]*x509.Certificate{next.Cert, next.ClientCert}) {
		if !now.Before(cert.NotBefore) && !now.After(cert.NotAfter) {
			continue
		}
		err := fmt.Errorf("the certificate %q is valid only from %s to %s", cert.Subject.String(),
			cert.NotBefore.Format(time.RFC3339), cert.NotAfter.Format(time.RFC3339))
		if old.Cert != nil && !cert.Equal(old.Cert) && !cert.Equal(old.ClientCert) {
			return err
		}
		s.log.Warning("Peers will reject TLS connections: %v", err) // there is no better one to keep
	}
	if !slices.Equal(next.Notes, old.Notes) {
		for _, note := range next.Notes {
			s.log.Warning("%s", note)
		}
	}
	s.tls.settings, s.tls.stamp = settings, stamp
	s.tls.current.Store(next)
	return nil
}

// watchCertificates reloads the files after they have changed.
func (s *Server) watchCertificates() {
	tick := time.NewTicker(certificateCheck)
	defer tick.Stop()
	var w certificateWatch
	for {
		select {
		case <-tick.C:
			s.checkCertificates(&w)
		case <-s.life.stopping:
			return
		}
	}
}

// certificateWatch is what one check of the files remembers for the next.
type certificateWatch struct{ stamp, failure string }

func (s *Server) checkCertificates(w *certificateWatch) {
	t := &s.tls
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.watched {
		return
	}
	// A certificate and its key are replaced one after the other, so wait until nothing changes.
	if stamp := t.settings.FileStamp(); stamp == t.stamp || stamp != w.stamp {
		*w = certificateWatch{stamp: stamp}
		return
	}
	// A failed load is repeated, because permissions can change and a certificate can become valid.
	if err := s.loadTLS(t.settings); err == nil {
		s.log.Notice("Reloaded the TLS certificates; this node's is valid until %s", s.currentTLS().Cert.NotAfter.Format(time.RFC3339))
	} else if err.Error() != w.failure {
		w.failure = err.Error()
		s.log.Warning("Failed to reload the TLS certificates, the previous ones stay in use: %v", err)
	}
}
