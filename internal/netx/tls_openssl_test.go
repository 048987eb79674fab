package netx

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	opensslDir = "testdata/openssl/"
	leafKey    = opensslDir + "leaf.key"
)

// bundle concatenates files of opensslDir. Each begins with a byte order mark, as after a Windows editor.
func bundle(t testing.TB, names ...string) string {
	var text []byte
	for _, name := range names {
		part, err := os.ReadFile(opensslDir + name)
		require.NoError(t, err)
		text = append(append(text, "\ufeff"...), part...)
	}
	path := filepath.Join(t.TempDir(), "bundle.pem")
	require.NoError(t, os.WriteFile(path, text, 0o600))
	return path
}

func opensslSettings(t testing.TB, cert string, cas ...string) TLSSettings {
	return TLSSettings{
		Cert: KeyPairFiles{Cert: bundle(t, cert), Key: bundle(t, "leaf.key")}, CAFile: bundle(t, cas...), AuthClients: tls.RequireAndVerifyClientCert,
	}
}

func TestOpenSSLFilesWork(t *testing.T) {
	for _, files := range []string{
		"plain.crt brainpool.crt explicit.crt rsa.crt ed448.crt negative.crt", "plain.crt trusted.crt", "below-negative.crt negative.crt",
		"pss.crt rsa.crt", "below-middle.crt rsa.crt", "below-pss-key.crt pss-key.crt",
	} {
		t.Run(files, func(t *testing.T) {
			names := strings.Fields(files)
			s := opensslSettings(t, names[0], names[1:]...)
			node := mustLoad(t, s)
			accepted, _, err := connect(t, node.Server, node.Client)
			require.NoError(t, err)
			require.True(t, node.Cert.Equal(node.VerifiedClient(accepted.State())))

			roots, err := ReadAuthorities(s.CAFile)
			require.NoError(t, err)
			pair, err := ReadKeyPair(s.Cert.Cert, s.Cert.Key)
			require.NoError(t, err)
			require.NoError(t, roots.VerifyServer(parsedChain(pair)))
		})
	}
}

func TestUnusableCertificatesAreNamed(t *testing.T) {
	for file, kind := range map[string]string{"brainpool": "brainpoolP256r1", "explicit": "EC with explicit curve parameters", "ed448": "Ed448"} {
		why := `("CN=` + file + `"): the key type ` + kind + " is not supported"
		file += ".crt"
		notes := mustLoad(t, opensslSettings(t, "plain.crt", "rsa.crt", file)).Notes
		require.Len(t, notes, 1)
		require.Contains(t, notes[0], "certificate 2 "+why)
		_, err := LoadTLS(opensslSettings(t, "plain.crt", file))
		require.ErrorContains(t, err, "tls-ca-cert-file: no CA certificate can be used")
		require.ErrorContains(t, err, why)
		_, err = LoadTLS(opensslSettings(t, file, "rsa.crt"))
		require.ErrorContains(t, err, why)
		_, err = ReadAuthorities(opensslDir + file)
		require.ErrorContains(t, err, why)
	}
	_, err := ReadKeyPair(opensslDir+"pss-key.crt", leafKey)
	require.ErrorContains(t, err, "the key type RSA-PSS is not supported")
}

func TestUnusableCertificateInDirectory(t *testing.T) {
	s := opensslSettings(t, "plain.crt")
	s.CAFile, s.CADir = "", t.TempDir()
	require.NoError(t, os.Rename(bundle(t, "brainpool.crt"), filepath.Join(s.CADir, "00000000.0")))
	_, err := LoadTLS(s)
	require.ErrorContains(t, err, "tls-ca-cert-dir: no CA certificate can be used")
	require.NoError(t, os.Rename(bundle(t, "rsa.crt"), filepath.Join(s.CADir, "00000001.0")))
	require.Len(t, mustLoad(t, s).Notes, 1)
}

// presenting is a client that sends the chain of a file and trusts any server.
func presenting(t testing.TB, file string) *tls.Config {
	pair := new(tls.Certificate)
	if file != "" {
		var err error
		*pair, err = ReadKeyPair(opensslDir+file, leafKey)
		require.NoError(t, err)
	}
	return &tls.Config{InsecureSkipVerify: true, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair, nil }}
}

func TestInvalidPSSChainsAreRejected(t *testing.T) {
	s := opensslSettings(t, "pss.crt", "rsa.crt")
	s.AuthClients = tls.VerifyClientCertIfGiven
	node := mustLoad(t, s)
	for file, want := range map[string]string{
		"pss-forged.crt": "not signed by a CA", "below-leaf.crt": "not authorized to sign", "pss-sha1.crt": "not signed by a CA",
		"below-pss-key.crt": "not signed by a CA", "below-negative.crt": "not signed by a CA",
		"pss-expired.crt": "has expired", "pss-mail.crt": "incompatible key usage",
	} {
		for _, server := range []*tls.Config{node.Server, node.Peer} {
			_, _, err := connect(t, server, presenting(t, file))
			require.ErrorContains(t, err, want, file)
		}
		_, _, err := connect(t, mustLoad(t, opensslSettings(t, file, "rsa.crt")).Server, node.Client)
		require.ErrorContains(t, err, want, file)
	}
	_, _, err := connect(t, node.Peer, presenting(t, ""))
	require.ErrorContains(t, err, "sent no certificate")
	accepted, _, err := connect(t, node.Server, presenting(t, ""))
	require.NoError(t, err)
	require.Nil(t, node.VerifiedClient(accepted.State()))

	_, _, err = connect(t, mustLoad(t, opensslSettings(t, "plain.crt", "rsa.crt")).Server, presenting(t, "pss.crt"))
	require.ErrorContains(t, err, "rsa_pss_saltlen:digest")
}

func TestTrustSettingsApply(t *testing.T) {
	for _, tc := range []struct {
		cas, peer        string
		servers, clients bool
	}{
		{"servers-only.crt", "plain.crt", true, false},
		{"clients-only.crt", "plain.crt", false, true},
		{"rsa.crt clients-only.crt", "plain.crt", false, true},
		{"rsa.crt servers-only.crt", "plain.crt", true, false},
		{"rsa.crt middle-rejected.crt", "below-middle.crt", false, false},
	} {
		node := mustLoad(t, opensslSettings(t, tc.peer, strings.Fields(tc.cas)...))
		_, _, err := connect(t, node.Server, presenting(t, tc.peer))
		require.Equal(t, tc.clients, err == nil, "%v: %v", tc, err)
		_, _, err = connect(t, mustLoad(t, opensslSettings(t, tc.peer, "rsa.crt")).Server, node.Client)
		require.Equal(t, tc.servers, err == nil, "%v: %v", tc, err)
	}
}

// No certificate that the CA has not signed may pass, whatever its parameters say.
func FuzzCertificate(f *testing.F) {
	roots, err := ReadAuthorities(opensslDir + "rsa.crt")
	require.NoError(f, err)
	files, err := filepath.Glob(opensslDir + "*.crt")
	require.NoError(f, err)
	known := map[string]bool{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(f, err)
		block, _ := pem.Decode(text)
		f.Add(block.Bytes)
		if c := parseCertificate(block); c.cert != nil {
			known[string(c.cert.RawTBSCertificate)] = true
		}
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		certs, complete := parseCertificates(pem.EncodeToMemory(&pem.Block{Type: "TRUSTED CERTIFICATE", Bytes: der}))
		require.True(t, complete)
		require.Len(t, certs, 1)
		if c := certs[0].cert; c == nil {
			require.Error(t, certs[0].err)
		} else if roots.VerifyServer([]*x509.Certificate{c}) == nil {
			require.True(t, known[string(c.RawTBSCertificate)])
		}
	})
}
