package gossip

import (
	"crypto/tls"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func newCA(t *testing.T, name string) *certgen.CA {
	ca, err := certgen.NewCA(name)
	require.NoError(t, err)
	return ca
}

// tlsConfig is for both sides of a link.
func tlsConfig(t *testing.T, trusted, issuer *certgen.CA, notAfter time.Time) *tls.Config {
	pair, err := issuer.Issue(certgen.Request{CommonName: "node", NotAfter: notAfter})
	require.NoError(t, err)
	c := trusted.ClientConfig(pair.TLS)
	c.ClientCAs, c.ClientAuth = c.RootCAs, tls.RequireAndVerifyClientCert
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair.TLS, nil }
	return c
}

func withTLS(config *tls.Config, required bool) func(*Config) {
	get := func() *tls.Config { return config }
	return func(c *Config) { c.TLS = TLS{Required: required, Server: get, Client: get} }
}

func TestTLSTurnsOnOneNodeAtATime(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	ca := newCA(t, "ca")
	nodes, boxes := pubCluster(t, 3, patient, withTLS(tlsConfig(t, ca, ca, time.Time{}), false), func(c *Config) { c.Secret = "sesame" })
	for i, n := range nodes {
		require.Equal(t, "secret", n.Authentication())
		n.Listen(InChannels)
		n.SetTLSRequired(true)
		require.Equal(t, "secret+tls", n.Authentication())
		// The next node has to dial a link for its messages, even if it does not require TLS yet.
		next := nodes[(i+1)%len(nodes)]
		poll.Until(t, func() bool {
			next.Publish(false, []byte("c"), []byte("m"))
			next.Flush()
			return len(boxes[i].all()) > 0
		}, "a message")
		for _, l := range n.d.mesh.allLinks() {
			require.True(t, isTLS(l.conn) || l.reason() != nil)
		}
	}
	allOK(t, nodes)
	for _, n := range nodes {
		require.False(t, n.log.contains("refused"))
	}
}

func TestTLSRefusalIsLoggedOnce(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	ca := newCA(t, "ca")
	good := tlsConfig(t, ca, ca, time.Time{})
	for name, c := range map[string]struct {
		dialer, acceptor     *tls.Config
		dialerLog, acceptLog string
	}{
		"plain dialer":     {nil, good, "TLS is not configured on this node", "the peer does not use TLS"},
		"plain acceptor":   {good, nil, "the peer does not use TLS", "TLS is not configured on this node"},
		"expired dialer":   {tlsConfig(t, ca, ca, time.Now().Add(-time.Hour)), good, "rejected this node's TLS certificate", "has expired"},
		"expired acceptor": {good, tlsConfig(t, ca, ca, time.Now().Add(-time.Hour)), "has expired", "rejected this node's TLS certificate"},
		"wrong CA":         {tlsConfig(t, ca, newCA(t, "other"), time.Time{}), good, "rejected this node's TLS certificate", "not signed by a CA"},
		"no certificate":   {ca.ClientConfig(), good, "rejected this node's TLS certificate", "didn't provide a certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := startNode(t, "a", patient, withTLS(c.dialer, c.dialer != nil))
			b := startNode(t, "b", patient, withTLS(c.acceptor, c.acceptor != nil))
			a.meet(b)
			poll.Until(t, func() bool {
				return b.LinkStats().Foreign >= 3 && a.log.contains(c.dialerLog) && b.log.contains(c.acceptLog)
			}, "several attempts")
			require.Equal(t, 1, a.log.count("refused traffic"))
			require.Equal(t, 1, b.log.count("refused traffic"))
			require.Equal(t, 1, b.View().KnownNodes())
		})
	}
}

func TestNewLinksUseReloadedCertificate(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	ca := newCA(t, "ca")
	var current atomic.Pointer[tls.Config]
	current.Store(tlsConfig(t, ca, ca, time.Now().Add(-time.Hour)))
	reloading := func(c *Config) { c.TLS = TLS{Required: true, Server: current.Load, Client: current.Load} }
	a, b := startNode(t, "a", patient, reloading), startNode(t, "b", patient, reloading)
	a.meet(b)
	poll.Until(t, func() bool { return a.log.contains("has expired") }, "a refusal")
	current.Store(tlsConfig(t, ca, ca, time.Time{}))
	poll.Until(t, func() bool { return len(b.View().MemberIDs()) == 2 }, "a link")
	require.Equal(t, "tls", a.Authentication())
}

func TestStalledTLSHandshakeIsClosed(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	ca := newCA(t, "ca")
	n := startNode(t, "a", withTLS(tlsConfig(t, ca, ca, time.Time{}), true))
	conn, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(n.BusPort()))
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Write([]byte{tlsHandshakeRecord, 3, 1})
	require.NoError(t, err)
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(time.Minute)))
	_, err = io.ReadAll(conn)
	require.NoError(t, err)
}
