package netx

import (
	"crypto/tls"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
)

func testSettings(t testing.TB) (TLSSettings, certgen.Files) {
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	return TLSSettings{
		Cert: KeyPairFiles{Cert: files.CertFile, Key: files.KeyFile}, CAFile: files.CAFile, AuthClients: tls.RequireAndVerifyClientCert,
	}, files
}

func mustLoad(t testing.TB, s TLSSettings) *TLS {
	loaded, err := LoadTLS(s)
	require.NoError(t, err)
	return loaded
}

// The keys in testdata were written by OpenSSL 3 with the password "secret".
func TestEncryptedKeys(t *testing.T) {
	load := func(key, password string) error {
		_, err := LoadTLS(TLSSettings{Cert: KeyPairFiles{"testdata/test.crt", "testdata/" + key, password}})
		return err
	}
	for _, key := range []string{"pkcs8-aes256.key", "pkcs8-des3-sha1.key", "traditional.key"} {
		require.NoError(t, load(key, "secret"), key)
		require.ErrorIs(t, load(key, ""), errNoPassword, key)
		require.ErrorIs(t, load(key, "wrong"), errWrongPassword, key)
	}
	require.ErrorContains(t, load("scrypt.key", "secret"), "tls-key-file testdata/scrypt.key with tls-key-file-pass: key encryption algorithm")
}

func FuzzDecryptPKCS8(f *testing.F) {
	for _, key := range []string{"pkcs8-aes256.key", "pkcs8-des3-sha1.key", "scrypt.key"} {
		text, err := os.ReadFile("testdata/" + key)
		require.NoError(f, err)
		block, _ := pem.Decode(text)
		f.Add(block.Bytes)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		key, err := decryptPKCS8(der, "secret")
		require.Equal(t, err == nil, len(key) > 0)
	})
}

func TestBadSettingsNameTheirDirective(t *testing.T) {
	good, files := testSettings(t)
	truncated := filepath.Join(t.TempDir(), "ca.crt")
	require.NoError(t, os.WriteFile(truncated, slices.Concat(files.CA.PEM, files.CA.PEM[:100]), 0o600))
	for want, change := range map[string]func(*TLSSettings){
		"no tls-key-file":                func(s *TLSSettings) { s.Cert.Key = "" },
		"no tls-client-key-file":         func(s *TLSSettings) { s.ClientCert.Cert = files.CertFile },
		"tls-cert-file: open":            func(s *TLSSettings) { s.Cert.Cert += "x" },
		"contains no PEM certificate":    func(s *TLSSettings) { s.Cert.Cert = files.KeyFile },
		"does not match":                 func(s *TLSSettings) { s.Cert.Cert = files.CAFile },
		"tls-ca-cert-dir is required":    func(s *TLSSettings) { s.CAFile = "" },
		"truncated":                      func(s *TLSSettings) { s.CAFile = truncated },
		"not a regular file":             func(s *TLSSettings) { s.CAFile = t.TempDir() },
		"openssl rehash":                 func(s *TLSSettings) { s.CAFile, s.CADir = "", filepath.Dir(files.CAFile) },
		"tls-protocols: unknown":         func(s *TLSSettings) { s.Protocols = "SSLv3" },
		"selects no supported cipher":    func(s *TLSSettings) { s.Ciphers = "DHE-RSA-AES128-GCM-SHA256" },
		"tls-ciphers: @SECLEVEL=3":       func(s *TLSSettings) { s.Ciphers = "DEFAULT@SECLEVEL=3" },
		"tls-ciphersuites: TLS_AES_128_": func(s *TLSSettings) { s.Ciphersuites = "TLS_AES_256_GCM_SHA384" },
	} {
		s := good
		change(&s)
		_, err := LoadTLS(s)
		require.ErrorContains(t, err, want)
	}
}

func TestCipherLists(t *testing.T) {
	for list, want := range map[string]int{
		"DEFAULT:!MEDIUM": 10, "HIGH:!aNULL:!MD5:@STRENGTH": 10, "ALL:!SHA1": 6, "EECDH+AESGCM:EDH+AESGCM": 4, "ALL:!RSA": 10, "ALL:!aRSA": 5,
		"ALL:-AES:AES256": 6, "ALL:!AES:AES256": 2, "CHACHA20 +AES": 2, "ECDHE-RSA-AES128-GCM-SHA256,DHE-RSA-AES128-GCM-SHA256": 1,
	} {
		p, err := parsePolicy(TLSSettings{Ciphers: list})
		require.NoError(t, err, list)
		require.Len(t, p.ciphers, want, list)
		require.Equal(t, strings.Contains(list, ":EDH") || strings.Contains(list, ",DHE"), len(p.notes) == 1, list)
	}
	p, err := parsePolicy(TLSSettings{Protocols: "tlsv1 TLSv1.2", Ciphersuites: "TLS_AES_256_GCM_SHA384"})
	require.NoError(t, err)
	require.Equal(t, [2]uint16{tls.VersionTLS12, tls.VersionTLS12}, [2]uint16{p.minVersion, p.maxVersion})
	require.Len(t, p.notes, 1)
}

func FuzzPolicy(f *testing.F) {
	f.Add("TLSv1.2 TLSv1.3", "ECDHE+AESGCM:-aRSA:+AES128@SECLEVEL=2", strings.Join(tls13Suites, ":"))
	f.Fuzz(func(t *testing.T, protocols, ciphers, suites string) {
		if p, err := parsePolicy(TLSSettings{Protocols: protocols, Ciphers: "!CHACHA20:" + ciphers, Ciphersuites: suites}); err == nil {
			require.NotNil(t, p.ciphers)
			require.NotContains(t, p.ciphers, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256)
		}
	})
}

func TestChainIsVerifiedButNotHostName(t *testing.T) {
	settings, files := testSettings(t)
	settings.CAFile, settings.CADir = "", t.TempDir()
	require.NoError(t, os.Symlink(files.CAFile, filepath.Join(settings.CADir, "0a1b2c3d.0")))
	own := mustLoad(t, settings)
	named := own.Client.Clone()
	named.ServerName = "another.example"
	_, _, err := connect(t, own.Peer, named)
	require.NoError(t, err)

	other, _ := testSettings(t)
	_, _, err = connect(t, mustLoad(t, other).Peer, own.Client)
	require.ErrorContains(t, err, "not signed by a CA")
}

func TestSessionResumption(t *testing.T) {
	settings, files := testSettings(t)
	settings.SessionTimeout = time.Hour
	for _, settings.SessionCaching = range []bool{true, false} {
		server, client, now := mustLoad(t, settings).Server, files.ClientConfig(), time.Now()
		server.Time, client.ClientSessionCache = func() time.Time { return now }, tls.NewLRUClientSessionCache(1)
		resumes := func() bool {
			accepted, dialed, err := connect(t, server, client)
			require.NoError(t, err)
			accepted.Close()
			_, _ = dialed.Read(make([]byte, 1)) // receives the ticket
			return accepted.State().DidResume
		}
		require.False(t, resumes())
		require.Equal(t, settings.SessionCaching, resumes())
		now = now.Add(2 * time.Hour)
		require.False(t, resumes())
	}
}
