package server

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/netx/tlsstate"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// tlsNode is a test node with a tls-port and no plain port.
type tlsNode struct {
	*testNode
	certgen.Files
	port string
}

func newCertificates(t *testing.T) certgen.Files {
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	return files
}

// startTLS opens the port with CONFIG SET, which can be repeated if another test has taken it.
func startTLS(start func(...string) *testNode, files certgen.Files, directives ...string) *tlsNode {
	n := start(append(append(files.Args(), "--bind", "127.0.0.1"), directives...)...)
	return &tlsNode{n, files, n.openPort("tls-port")}
}

func (n *testNode) openPort(directive string) string {
	c := n.dial()
	defer c.nc.Close()
	for try := 0; ; try++ {
		port, err := testserver.FreePort()
		require.NoError(n.t, err)
		reply := c.do("CONFIG", "SET", directive, strconv.Itoa(port))
		if reply == "+OK" {
			return strconv.Itoa(port)
		}
		require.Less(n.t, try, 5, reply)
	}
}

func (n *tlsNode) dialTCP() net.Conn {
	nc, err := net.Dial("tcp", "127.0.0.1:"+n.port)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { nc.Close() })
	return nc
}

func (n *tlsNode) clientOn(nc net.Conn) *testClient {
	patient := &testserver.Patient{Conn: nc, Wait: time.Minute}
	return &testClient{t: n.t, nc: patient, in: bufio.NewReader(patient)}
}

func (n *tlsNode) dialWith(cfg *tls.Config) *testClient {
	return n.clientOn(tls.Client(n.dialTCP(), cfg))
}

func (n *tlsNode) dialTLS() *testClient { return n.dialWith(n.ClientConfig()) }

func (c *testClient) session() *tls.Conn { return c.nc.Conn.(*tls.Conn) }

// answers reports whether PING gets a reply.
func (c *testClient) answers() bool {
	_, _ = io.WriteString(c.nc, "PING\r\n")
	line, _ := c.in.ReadString('\n')
	return line == "+PONG\r\n"
}

func (n *tlsNode) issue(r certgen.Request) certgen.Pair {
	pair, err := n.CA.Issue(r)
	require.NoError(n.t, err)
	return pair
}

// numberedText is n bytes in which no part repeats.
func numberedText(n int) string {
	var b []byte
	for i := 0; len(b) < n; i++ {
		b = append(strconv.AppendInt(b, int64(i), 36), '.')
	}
	return string(b[:n])
}

func TestTLSCommands(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startTLS(start, newCertificates(t))
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			cfg := n.ClientConfig()
			cfg.MaxVersion = version
			c := n.dialWith(cfg)
			require.Contains(t, c.do("INFO", "server"), "listener2:name=tls,bind=127.0.0.1,port="+n.port)
			require.Contains(t, c.do("INFO", "server"), "tcp_port:"+n.port)

			// The replies fill the socket before the client reads any.
			value := numberedText(3 << 20)
			require.Equal(t, "+OK", c.do("SET", "big", value))
			c.raw(strings.Repeat(encode("GET", "big")+"PING\r\n", 4))
			for range 4 {
				require.True(t, c.readsValue(value))
				require.Equal(t, "+PONG", c.read())
			}

			// A long script takes over the loop's goroutine, with input left and the end of it seen.
			c.raw(encode("EVAL", "for i=1,1e6 do end return 7", "0") + "PING\r\n")
			require.NoError(t, c.session().CloseWrite())
			require.Equal(t, ":7", c.read())
			require.Equal(t, "+PONG", c.read())
			require.True(t, c.closed())
		}
	})
}

func TestTLSSlowSubscribers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startTLS(start, newCertificates(t))
		sub, pub := n.dialTLS(), n.dialTLS()
		sub.do("SUBSCRIBE", "c")
		text := numberedText(100 << 10)
		for i := range 80 {
			require.Equal(t, ":1", pub.do("PUBLISH", "c", text[i:]))
		}
		for i := range 80 {
			require.True(t, sub.read() == fmt.Sprintf(`*[$"message" $"c" $%q]`, text[i:]))
		}
		require.Equal(t, "+OK", pub.do("CONFIG", "SET", "client-output-buffer-limit", "pubsub 1mb 0 0"))
		for sent := 0; pub.do("PUBLISH", "c", text) == ":1"; sent += len(text) {
			require.Less(t, sent, 200<<20, "the limit closes a subscriber that does not read")
		}
	})
}

func TestTLSRefusals(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startTLS(start, newCertificates(t))
		foreign := n.CA.ClientConfig(newCertificates(t).Pair.TLS)
		expired := n.CA.ClientConfig(n.issue(certgen.Request{NotAfter: time.Now().Add(-time.Hour)}).TLS)
		for want, dial := range map[string]func() *testClient{
			"does not use TLS":    func() *testClient { return n.clientOn(n.dialTCP()) },
			"sent no certificate": func() *testClient { return n.dialWith(n.CA.ClientConfig()) },
			"not signed by a CA":  func() *testClient { return n.dialWith(foreign) },
			"has expired":         func() *testClient { return n.dialWith(expired) },
		} {
			for range 3 {
				require.False(t, dial().answers(), want)
			}
			poll.Until(t, func() bool {
				for _, reason := range n.s.net.tls.FailureReasons() {
					if strings.Contains(reason, want) {
						return true
					}
				}
				return false
			}, want)
		}
		c := n.dialTLS()
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "tls-auth-clients", "optional"))
		require.True(t, n.dialWith(n.CA.ClientConfig()).answers())
		require.False(t, n.dialWith(foreign).answers())
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "maxclients", "1"))
		require.Equal(t, "-ERR max number of clients reached", n.dialTLS().read())
	})
}

func TestTLSReload(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startTLS(func(d ...string) *testNode { return startNode(t, false, d...) }, newCertificates(t))
	old := n.dialTLS()
	served := func() string {
		c := n.dialTLS()
		defer c.nc.Close()
		require.True(t, c.answers())
		return c.session().ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	install := func(cert, key []byte) {
		require.NoError(t, os.WriteFile(n.CertFile, cert, 0o600))
		require.NoError(t, os.WriteFile(n.KeyFile, key, 0o600))
	}
	require.True(t, old.answers())
	second := n.issue(certgen.Request{CommonName: "second"})
	install(second.CertPEM, second.KeyPEM)
	require.Equal(t, "+OK", old.do("CONFIG", "SET", "tls-cert-file", n.CertFile))
	require.Equal(t, "second", served())

	third := n.issue(certgen.Request{CommonName: "the third"})
	expired := n.issue(certgen.Request{CommonName: "expired", NotAfter: time.Now().Add(-time.Hour)})
	for _, bad := range [][2][]byte{{third.CertPEM, second.KeyPEM}, {third.CertPEM[:200], third.KeyPEM}, {expired.CertPEM, expired.KeyPEM}} {
		install(bad[0], bad[1])
		require.Contains(t, old.do("CONFIG", "SET", "tls-cert-file", n.CertFile), tlsstate.ErrConfig.Error())
		var w tlsstate.Watch
		n.s.net.tls.CheckCertificates(&w)
		n.s.net.tls.CheckCertificates(&w)
		require.NotEmpty(t, w.Failure)
		require.Equal(t, "second", served())
	}
	install(third.CertPEM, third.KeyPEM)
	poll.Equal(t, "the third", served, "the changed files are loaded")

	require.Equal(t, "+OK", old.do("CONFIG", "SET", "tls-port", "0"))
	require.True(t, old.answers())
}

func TestTLSCertificateNamesUser(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startTLS(start, newCertificates(t))
		admin := n.dial()
		admin.do("ACL", "SETUSER", "alice", "on", ">secret", "+@all")
		admin.do("ACL", "SETUSER", "urn:alice", "on", "+@all")
		admin.do("ACL", "SETUSER", "bob", "off", "nopass", "+@all")
		whoami := func(name string) string {
			pair := n.issue(certgen.Request{CommonName: name, URIs: []*url.URL{{Scheme: "urn", Opaque: "none"}, {Scheme: "urn", Opaque: name}}})
			return n.dialWith(n.CA.ClientConfig(pair.TLS)).do("ACL", "WHOAMI")
		}
		require.Equal(t, `$"default"`, whoami("alice"))
		require.Equal(t, "+OK", admin.do("CONFIG", "SET", "tls-auth-clients-user", "uri"))
		require.Equal(t, `$"urn:alice"`, whoami("alice"))
		require.Equal(t, "+OK", admin.do("CONFIG", "SET", "tls-auth-clients-user", "cn", "requirepass", "x"))
		require.Equal(t, `$"alice"`, whoami("alice"))
		require.Contains(t, whoami("bob"), "NOAUTH")
		require.Contains(t, admin.do("ACL", "LOG"), `$"tls-cert" $"context" $"toplevel" $"object" $"" $"username" $"bob"`)
		require.Equal(t, "+OK", admin.do("CONFIG", "SET", "tls-auth-clients", "no"))
		require.Contains(t, whoami("alice"), "NOAUTH")
	})
}

func TestTLSReplicationAndFailover(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		files := newCertificates(t)
		primary := startTLS(start, files, "--tls-replication", "yes", "--repl-diskless-sync-delay", "0")
		replica := startTLS(start, files, "--tls-replication", "yes")
		p, r, value := primary.dialTLS(), replica.dialTLS(), numberedText(2<<20)
		p.do("SET", "loaded", value)
		require.Equal(t, "+OK", r.do("REPLICAOF", "127.0.0.1", primary.port))
		poll.Contains(t, "port="+replica.port+",state=online", func() string { return p.do("INFO", "replication") }, "the replica is online")

		// The replica stops reading for longer than one write waits.
		r.send("DEBUG", "SLEEP", "0.4")
		for i := range 8 {
			p.do("SET", "streamed", value[i:])
		}
		r.read()
		require.Equal(t, ":1", p.do("WAIT", "1", "0"))
		require.Equal(t, p.do("DEBUG", "DIGEST"), r.do("DEBUG", "DIGEST"))
		require.Contains(t, p.do("INFO", "stats"), `sync_full:1\r\nsync_partial_ok:0\r`)

		require.Equal(t, "+OK", p.do("FAILOVER", "TO", "127.0.0.1", replica.port))
		poll.Contains(t, "master_link_status:up", func() string { return p.do("INFO", "replication") }, "the roles are swapped")
		require.Equal(t, "+OK", r.do("SET", "k", "v"))
		require.Equal(t, ":1", r.do("WAIT", "1", "0"))
	})
}

func TestTLSMigrate(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		files := newCertificates(t)
		target := startTLS(start, files)
		from, to := start(append(files.Args(), "--rdbcompression", "no")...).dial(), target.dialTLS()
		to.do("PING") // completes the TLS handshake, which has a time limit
		from.do("SET", "short", "v")
		from.do("SET", "long", numberedText(3<<20)) // its RESTORE leaves the event loop
		digest := from.do("DEBUG", "DIGEST")
		migrate := func(key string) string { return from.do("MIGRATE", "127.0.0.1", target.port, key, "0", "60000") }
		require.Contains(t, migrate("short"), "IOERR")
		require.Equal(t, "+OK", from.do("CONFIG", "SET", "tls-cluster", "yes"))
		require.Equal(t, "+OK", migrate("long"))
		require.Equal(t, "+OK", migrate("short"))
		require.Equal(t, digest, to.do("DEBUG", "DIGEST"))

		from.do("SET", "k", "v")
		stranger := startTLS(start, newCertificates(t), "--tls-auth-clients", "no")
		require.Contains(t, from.do("MIGRATE", "127.0.0.1", stranger.port, "k", "0", "60000"), "IOERR")
		require.Equal(t, `$"v"`, from.do("GET", "k"))
	})
}

func TestTLSMetricsPort(t *testing.T) {
	t.Parallel()
	files := newCertificates(t)
	port := startNode(t, false, append(files.Args(), "--bind", "127.0.0.1", "--metrics-tls", "yes")...).openPort("metrics-port")
	status := func(scheme string, cfg *tls.Config) int {
		client := http.Client{Transport: &http.Transport{TLSClientConfig: cfg, DisableKeepAlives: true}}
		reply, err := client.Get(scheme + "://127.0.0.1:" + port + "/healthz")
		if err != nil {
			return 0
		}
		defer reply.Body.Close()
		return reply.StatusCode
	}
	require.Equal(t, http.StatusOK, status("https", files.ClientConfig()))
	require.Zero(t, status("https", files.CA.ClientConfig()))
	require.NotEqual(t, http.StatusOK, status("http", nil))
}
