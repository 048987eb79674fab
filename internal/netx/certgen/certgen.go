package certgen

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// validity is how long certificates are valid by default.
const validity = 365 * 24 * time.Hour

// CA is a certificate authority.
type CA struct {
	PEM  []byte // its certificate
	cert *x509.Certificate
	key  crypto.Signer
}

// NewCA creates a self-signed authority with the given common name.
func NewCA(name string) (*CA, error) { return NewCAValid(name, time.Time{}, time.Time{}) }

// NewCAValid is NewCA with a validity period, whose times are as in Request.
func NewCAValid(name string, notBefore, notAfter time.Time) (*CA, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := newTemplate(name, notBefore, notAfter)
	template.IsCA, template.KeyUsage = true, x509.KeyUsageCertSign
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	return &CA{PEM: encode("CERTIFICATE", der), cert: cert, key: key}, nil
}

// LoadCA reads an authority from its PEM field and from the result of KeyPEM.
func LoadCA(certPEM, keyPEM []byte) (*CA, error) {
	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return nil, err
	}
	key, ok := pair.PrivateKey.(crypto.Signer)
	if !ok || !pair.Leaf.IsCA {
		return nil, errors.New("the certificate is not that of a CA")
	}
	return &CA{PEM: certPEM, cert: pair.Leaf, key: key}, nil
}

// KeyPEM returns the authority's private key.
func (ca *CA) KeyPEM() ([]byte, error) { return encodeKey(ca.key) }

// Expires returns the end of the authority's validity.
func (ca *CA) Expires() time.Time { return ca.cert.NotAfter }

// Request describes a certificate.
type Request struct {
	CommonName string
	Hosts      []string // names and addresses besides localhost, 127.0.0.1 and ::1
	URIs       []*url.URL
	NotBefore  time.Time // zero: two years before NotAfter
	NotAfter   time.Time // zero: in one year
}

// Pair is a certificate and its private key.
type Pair struct {
	CertPEM, KeyPEM []byte
	TLS             tls.Certificate
}

// Issue creates a certificate that is valid for both servers and clients.
func (ca *CA) Issue(r Request) (Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, err
	}
	var p Pair
	p.CertPEM, err = ca.sign(key.Public(), r)
	if err != nil {
		return Pair{}, err
	}
	p.KeyPEM, err = encodeKey(key)
	if err != nil {
		return Pair{}, err
	}
	p.TLS, err = tls.X509KeyPair(p.CertPEM, p.KeyPEM)
	return p, err
}

// Renew creates a certificate for the key of one that the authority has issued.
func (ca *CA) Renew(old *x509.Certificate, r Request) ([]byte, error) {
	if old.CheckSignatureFrom(ca.cert) != nil {
		return nil, errors.New("another CA has issued it")
	}
	return ca.sign(old.PublicKey, r)
}

func (ca *CA) sign(key crypto.PublicKey, r Request) ([]byte, error) {
	template := newTemplate(r.CommonName, r.NotBefore, r.NotAfter)
	template.KeyUsage, template.URIs = x509.KeyUsageDigitalSignature, r.URIs
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	hosts := append([]string{"localhost", "127.0.0.1", "::1"}, r.Hosts...)
	for i, host := range hosts {
		switch ip := net.ParseIP(host); {
		case slices.Contains(hosts[:i], host):
		case ip != nil:
			template.IPAddresses = append(template.IPAddresses, ip)
		default:
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca.cert, key, ca.key)
	return encode("CERTIFICATE", der), err
}

// ClientConfig returns a configuration that trusts the authority and presents the certificates.
func (ca *CA) ClientConfig(certs ...tls.Certificate) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(ca.cert)
	return &tls.Config{RootCAs: roots, Certificates: certs, ServerName: "localhost"}
}

// Files are an authority and one certificate on disk.
type Files struct {
	CAFile, CertFile, KeyFile string
	CA                        *CA
	Pair                      Pair
}

// WriteFiles creates an authority and one certificate, and writes ca.crt, node.crt and
// node.key to the existing directory dir.
func WriteFiles(dir string, hosts ...string) (Files, error) {
	f := Files{CAFile: filepath.Join(dir, "ca.crt"), CertFile: filepath.Join(dir, "node.crt"), KeyFile: filepath.Join(dir, "node.key")}
	var err error
	if f.CA, err = NewCA("clusternode throwaway CA"); err != nil {
		return Files{}, err
	}
	if f.Pair, err = f.CA.Issue(Request{CommonName: "clusternode", Hosts: hosts}); err != nil {
		return Files{}, err
	}
	return f, errors.Join(
		os.WriteFile(f.CAFile, f.CA.PEM, 0o644),
		os.WriteFile(f.CertFile, f.Pair.CertPEM, 0o644),
		os.WriteFile(f.KeyFile, f.Pair.KeyPEM, 0o600))
}

// Args are the command-line directives that make a server use the files.
func (f Files) Args() []string {
	return []string{"--tls-cert-file", f.CertFile, "--tls-key-file", f.KeyFile, "--tls-ca-cert-file", f.CAFile}
}

// ClientConfig returns a configuration that trusts the authority and presents the certificate.
func (f Files) ClientConfig() *tls.Config { return f.CA.ClientConfig(f.Pair.TLS) }

func newTemplate(name string, notBefore, notAfter time.Time) *x509.Certificate {
	if notAfter.IsZero() {
		notAfter = time.Now().Add(validity)
	}
	if notBefore.IsZero() {
		notBefore = notAfter.Add(-2 * validity)
	}
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: notBefore, NotAfter: notAfter,
		BasicConstraintsValid: true,
	}
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return encode("PRIVATE KEY", der), err
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
