package tlsstate

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/netx/certgen"
	"clusternode/internal/redislog"
)

// newState returns a state whose files are checked only when the test asks for it.
func newState(t *testing.T, directives ...string) *State {
	cfg, stopped := config.New(), make(chan struct{})
	_, err := cfg.Load(directives, nil)
	require.NoError(t, err)
	close(stopped)
	s := New(cfg, redislog.New(redislog.Options{Out: io.Discard}), new(sync.WaitGroup), stopped)
	s.watcher.Do(func() {})
	return s
}

func TestHandshakeLogIsRateLimited(t *testing.T) {
	var l handshakeLog
	now := time.Now()
	admit := func(reason string, after time.Duration) string { return fmt.Sprint(l.admit(reason, now.Add(after))) }
	require.Equal(t, "0 true", admit("a", 0))
	require.Equal(t, "0 false", admit("a", time.Second))
	require.Equal(t, "0 true", admit("b", time.Second))
	require.Equal(t, "1 true", admit("a", handshakeLogEvery))
}

func TestChangedFilesReplaceCertificateOnlyIfValid(t *testing.T) {
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	s := newState(t, append(files.Args(), "--tls-replication", "yes", "--tls-auth-clients-user", "cn")...)
	require.NoError(t, s.Open())
	next, err := files.CA.Issue(certgen.Request{CommonName: "next"})
	require.NoError(t, err)
	var w Watch
	check := func() string {
		s.CheckCertificates(&w)
		return s.currentTLS().Cert.Subject.CommonName
	}

	require.NoError(t, os.WriteFile(files.CertFile, next.CertPEM, 0o600))
	require.Equal(t, "clusternode", check())
	require.Equal(t, "clusternode", check())
	require.NotEmpty(t, w.Failure, "the key does not match")
	require.ErrorContains(t, s.cfg.Set([]config.Pair{{Name: "tls-auth-clients", Value: "no"}}, true), ErrConfig.Error())

	require.NoError(t, os.WriteFile(files.KeyFile, append(next.KeyPEM, '\n'), 0o600)) // a new size, if the clock is coarse
	require.Equal(t, "clusternode", check(), "the files may still be changing")
	require.Equal(t, "next", check())

	chain := []*x509.Certificate{s.currentTLS().Cert}
	require.Equal(t, []string{"next"}, s.CertificateUsers(tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{chain}}))
	require.Empty(t, s.CertificateUsers(tls.ConnectionState{PeerCertificates: chain}))
}

func TestDialerNeverFallsBackToPlainText(t *testing.T) {
	s := newState(t, "--tls-replication", "yes", "--tcp-keepalive", "9", "--bind-source-addr", "127.0.0.1")
	require.ErrorContains(t, s.Open(), "failed to configure TLS")
	require.Nil(t, s.ClientConfig())
	d := s.Dialer(time.Second, s.cfg.Bool("tls-replication"), nil)
	require.NotNil(t, d.TLS)
	require.Equal(t, 9*time.Second, d.KeepAlive.Idle)
	require.Equal(t, "127.0.0.1:0", d.Source.String())
	require.Nil(t, s.Dialer(time.Second, s.cfg.Bool("tls-cluster"), nil).TLS)
}
