package tlsstate

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/internal/observe/health"
	"clusternode/internal/redislog"
)

// State is the node's TLS configuration.
type State struct {
	cfg      *config.Config
	log      *redislog.Logger
	tasks    *sync.WaitGroup
	stopping <-chan struct{}

	current   atomic.Pointer[netx.TLS] // nil until a directive turns TLS on
	userField atomic.Pointer[string]   // tls-auth-clients-user
	failures  handshakeLog

	mu       sync.Mutex       // guards the fields below, and is held while files are loaded
	settings netx.TLSSettings // of current
	stamp    string           // of the files that current was loaded from
	watched  bool             // TLS is on
	watcher  sync.Once
}

// New returns a state without certificates. The goroutine that watches the files runs in tasks
// until stopping is closed.
func New(cfg *config.Config, log *redislog.Logger, tasks *sync.WaitGroup, stopping <-chan struct{}) *State {
	return &State{cfg: cfg, log: log, tasks: tasks, stopping: stopping}
}

// certificateCheck is how often the certificate files are checked for changes.
const certificateCheck = time.Second

// ErrConfig is what CONFIG SET says when the certificates cannot be used; the log says why.
var ErrConfig = errtext.Phrase("Unable to update TLS configuration. Check server logs.")

// ServerConfig is the configuration for accepting a client, or nil if TLS is not
// configured. Certificates are reloaded, so call it for each connection.
func (s *State) ServerConfig() *tls.Config { return s.currentTLS().Server }

// PeerConfig is like ServerConfig, but always requires a certificate, as the cluster bus does.
func (s *State) PeerConfig() *tls.Config { return s.currentTLS().Peer }

// ClientConfig is like ServerConfig, for connecting to another node.
func (s *State) ClientConfig() *tls.Config { return s.currentTLS().Client }

// Health describes the certificate that expires first. It takes no lock.
func (s *State) Health() health.Certificate {
	t := s.currentTLS()
	if t.Cert == nil || !s.inUse() {
		return health.Certificate{}
	}
	first := t.Cert
	if t.ClientCert.NotAfter.Before(first.NotAfter) {
		first = t.ClientCert
	}
	return health.Certificate{Expires: first.NotAfter, Left: time.Until(first.NotAfter), Lifetime: first.NotAfter.Sub(first.NotBefore)}
}

func (s *State) inUse() bool {
	return s.cfg.Int("tls-port") != 0 || s.cfg.Bool("tls-replication") || s.cfg.Bool("tls-cluster") || s.cfg.Bool("metrics-tls")
}

func (s *State) currentTLS() netx.TLS {
	if t := s.current.Load(); t != nil {
		return *t
	}
	return netx.TLS{}
}

// Open loads the certificates and follows CONFIG SET. Its hook must be registered before
// those that use the certificates.
func (s *State) Open() error {
	s.cfg.HookAll(func() error {
		if err := s.configureTLS(); err != nil {
			s.log.Warning("Failed to update the TLS configuration, the previous one stays in use: %v", err)
			return ErrConfig
		}
		return nil
	}, "tls-port", "tls-cluster", "tls-replication", "metrics-tls", "tls-auth-clients", "tls-cert-file", "tls-key-file",
		"tls-key-file-pass", "tls-client-cert-file", "tls-client-key-file", "tls-client-key-file-pass", "tls-ca-cert-file",
		"tls-ca-cert-dir", "tls-protocols", "tls-ciphers", "tls-ciphersuites", "tls-session-caching", "tls-session-cache-timeout")
	applyUserField := func() error {
		s.userField.Store(new(s.cfg.String("tls-auth-clients-user")))
		return nil
	}
	_ = applyUserField() // cannot fail
	s.cfg.HookAll(applyUserField, "tls-auth-clients-user")
	if err := s.configureTLS(); err != nil {
		return fmt.Errorf("failed to configure TLS: %w", err)
	}
	return nil
}

var clientAuthTypes = map[string]tls.ClientAuthType{
	"no": tls.NoClientCert, "optional": tls.VerifyClientCertIfGiven, "yes": tls.RequireAndVerifyClientCert,
}

// configureTLS applies the directives. As in Redis, they are not checked while nothing uses TLS.
func (s *State) configureTLS() error {
	c := s.cfg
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
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watched = s.inUse()
	if !s.watched {
		return nil
	}
	if err := s.loadTLS(settings); err != nil {
		return err
	}
	s.watcher.Do(func() { s.tasks.Go(s.watchCertificates) })
	return nil
}

// loadTLS replaces the configuration for new connections. The caller holds mu.
func (s *State) loadTLS(settings netx.TLSSettings) error {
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
	s.settings, s.stamp = settings, stamp
	s.current.Store(next)
	return nil
}

// watchCertificates reloads the files after they have changed.
func (s *State) watchCertificates() {
	tick := time.NewTicker(certificateCheck)
	defer tick.Stop()
	var w Watch
	for {
		select {
		case <-tick.C:
			s.CheckCertificates(&w)
		case <-s.stopping:
			return
		}
	}
}

// Watch is what one check of the files remembers for the next.
type Watch struct {
	stamp   string
	Failure string // why the changed files were last refused
}

// CheckCertificates reloads the files if they have changed, but not since the previous check with w.
func (s *State) CheckCertificates(w *Watch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.watched {
		return
	}
	// A certificate and its key are replaced one after the other, so wait until nothing changes.
	if stamp := s.settings.FileStamp(); stamp == s.stamp || stamp != w.stamp {
		*w = Watch{stamp: stamp}
		return
	}
	// A failed load is repeated, because permissions can change and a certificate can become valid.
	if err := s.loadTLS(s.settings); err == nil {
		s.log.Notice("Reloaded the TLS certificates; this node's is valid until %s", s.currentTLS().Cert.NotAfter.Format(time.RFC3339))
	} else if err.Error() != w.Failure {
		w.Failure = err.Error()
		s.log.Warning("Failed to reload the TLS certificates, the previous ones stay in use: %v", err)
	}
}

// CertificateUsers returns the values of the field that tls-auth-clients-user names in the
// client's verified certificate.
func (s *State) CertificateUsers(state tls.ConnectionState) (names []string) {
	field := *s.userField.Load()
	if field == "off" {
		return nil
	}
	switch cert := s.currentTLS().VerifiedClient(state); {
	case cert == nil:
	case field == "CN" && cert.Subject.CommonName != "":
		names = append(names, cert.Subject.CommonName)
	case field == "URI":
		for _, uri := range cert.URIs {
			names = append(names, uri.String())
		}
	}
	return names
}
