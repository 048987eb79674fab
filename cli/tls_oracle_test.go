//go:build oracle

package cli

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// authority signs certificates without names, as people make them for Redis.
type authority struct {
	t    *testing.T
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t *testing.T) *authority {
	a := &authority{t: t, dir: t.TempDir()}
	a.sign("ca")
	return a
}

func (a *authority) file(name string) string { return filepath.Join(a.dir, name) }

// sign makes name.crt and name.key. The first certificate signs itself and all others.
func (a *authority) sign(name string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(a.t, err)
	c := &x509.Certificate{SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	if a.cert == nil {
		c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, x509.KeyUsageCertSign
		a.cert, a.key = c, key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, a.cert, &key.PublicKey, a.key)
	require.NoError(a.t, err)
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(a.t, err)
	for suffix, block := range map[string]*pem.Block{".crt": {Type: "CERTIFICATE", Bytes: der}, ".key": {Type: "PRIVATE KEY", Bytes: secret}} {
		require.NoError(a.t, os.WriteFile(a.file(name+suffix), pem.EncodeToMemory(block), 0o600))
	}
}

// TestTLS makes and uses a cluster of Redis whose nodes speak TLS to each other and want certificates.
func TestTLS(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Oracle("redis")
	require.NoError(t, err)
	a := newAuthority(t)
	a.sign("node")
	a.sign("admin")
	var secured []string
	for range 3 {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		testserver.Start(t, bin, testserver.Options{Args: []string{"--cluster-enabled", "yes", "--tls-port", strconv.Itoa(port), "--tls-cluster", "yes", "--tls-replication", "yes",
			"--tls-cert-file", a.file("node.crt"), "--tls-key-file", a.file("node.key"), "--tls-ca-cert-file", a.file("ca.crt"), "--repl-diskless-sync-delay", "0"}})
		secured = append(secured, net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	}
	trust := []string{"--tls", "--cacert", a.file("ca.crt")}
	show := []string{"--cert", a.file("admin.crt"), "--key", a.file("admin.key")}
	does := func(args ...string) ran {
		t.Helper()
		got := run(t, append(append(args, trust...), show...)...)
		require.Zero(t, got.status, got)
		return got
	}
	does(append([]string{"create", "--yes"}, secured...)...)
	does("restore", secured[0], "--from", "../testdata/rdb/valkey-cluster.rdb", "--yes")
	does("reshard", secured[0], "--from", secured[0], "--to", secured[1], "--slots", "3000", "--yes")
	does("backup", secured[0], "--to", filepath.Join(t.TempDir(), "b"))
	watchUntil(t, func(line string) bool { return strings.Contains(line, "16384 of 16384 slots") },
		slices.Concat([]string{secured[2], "--sni", "node"}, trust, show)...)
	does("check", secured[0])

	other := newAuthority(t)
	for want, args := range map[string][]string{
		"certificate signed by unknown authority": append([]string{secured[0], "--tls", "--cacert", other.file("ca.crt")}, show...),
		"failed to verify certificate":            append([]string{secured[0], "--tls"}, show...),
		"certificate":                             append([]string{secured[0]}, trust...), // that it is required, or that the connection was closed
		"require TLS (--tls)":                     {secured[0]},
		"require --tls":                           {secured[0], "--insecure"},
		"--cert and --key must be used together":  {secured[0], "--tls", "--key", a.file("admin.key")},
		"ca.key contains no PEM certificate":      {secured[0], "--tls", "--cacert", a.file("ca.key")},
	} {
		got := run(t, append([]string{"check"}, args...)...)
		require.NotZero(t, got.status, want)
		require.Contains(t, got.err, want)
	}
	got := run(t, append([]string{"check", secured[0], "--tls", "--insecure"}, show...)...)
	require.Zero(t, got.status, got)
}
