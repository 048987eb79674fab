package netx

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"

	"clusternode/internal/encoding/textfile"
)

// pemCertificate is one certificate of a PEM file.
type pemCertificate struct {
	der   []byte
	cert  *x509.Certificate // nil if Go cannot parse it
	err   error             // why it cannot be used, with its place and subject
	trust trustSettings
}

// trustSettings is what follows the certificate in OpenSSL's TRUSTED CERTIFICATE block.
type trustSettings struct {
	Trusted  []asn1.ObjectIdentifier `asn1:"optional"`
	Rejected []asn1.ObjectIdentifier `asn1:"optional,tag:0"`
}

var (
	oidServerAuth = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 3, 1}
	oidClientAuth = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 3, 2}
	oidAnyUsage   = asn1.ObjectIdentifier{2, 5, 29, 37, 0}
)

// allows reports whether the certificate is trusted for a purpose. As in OpenSSL, a list of trusted purposes
// excludes all others.
func (t trustSettings) allows(purpose asn1.ObjectIdentifier) bool {
	covers := func(id asn1.ObjectIdentifier) bool { return id.Equal(purpose) || id.Equal(oidAnyUsage) }
	return !slices.ContainsFunc(t.Rejected, covers) && (len(t.Trusted) == 0 || slices.ContainsFunc(t.Trusted, covers))
}

// decodeText removes byte order marks. What is no text stays as it is, and has no PEM blocks.
func decodeText(file []byte) []byte {
	if text, err := textfile.Decode(file); err == nil {
		return text
	}
	return file
}

// parseCertificates returns the certificates of a PEM file, and whether all of its blocks are complete.
func parseCertificates(file []byte) (certs []pemCertificate, complete bool) {
	text, blocks := decodeText(file), 0
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		blocks++
		switch block.Type {
		case "CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE":
			c := parseCertificate(block)
			if c.err != nil {
				c.err = fmt.Errorf("certificate %d%s: %w", len(certs)+1, subjectOf(c.der), c.err)
			}
			certs = append(certs, c)
		}
	}
	return certs, blocks == bytes.Count(text, []byte("-----BEGIN "))
}

func parseCertificate(block *pem.Block) pemCertificate {
	c := pemCertificate{der: block.Bytes}
	var first asn1.RawValue
	if rest, err := asn1.Unmarshal(block.Bytes, &first); err == nil && len(rest) > 0 && block.Type == "TRUSTED CERTIFICATE" {
		c.der = first.FullBytes
		if _, err := asn1.Unmarshal(rest, &c.trust); err != nil {
			c.err = errors.New("its trust settings are malformed")
			return c
		}
	}
	c.cert, c.err = x509.ParseCertificate(c.der)
	if c.err != nil || c.cert.PublicKey == nil && pssKey(c.cert) == nil || c.cert.PublicKeyAlgorithm == x509.DSA {
		c.err = cmp.Or(unsupportedKey(c.der), c.err, errors.New("its public key is malformed"))
	}
	return c
}

// outline is the part of a certificate that can be read whatever its algorithms are.
type outline struct {
	Signed struct {
		Version                             int `asn1:"optional,explicit,tag:0"`
		Serial, Signature, Issuer, Validity asn1.RawValue
		Subject                             pkix.RDNSequence
		Key                                 publicKeyInfo
	}
	Signature pkix.AlgorithmIdentifier
}

type publicKeyInfo struct {
	Algorithm pkix.AlgorithmIdentifier
	Key       asn1.BitString
}

func outlineOf(der []byte) (o outline, ok bool) {
	_, err := asn1.Unmarshal(der, &o)
	return o, err == nil
}

// subjectOf returns the subject in parentheses, for a message, or "".
func subjectOf(der []byte) string {
	if o, ok := outlineOf(der); ok {
		return fmt.Sprintf(" (%q)", o.Signed.Subject.String())
	}
	return ""
}

const (
	oidRSA     = "1.2.840.113549.1.1.1"
	oidRSAPSS  = "1.2.840.113549.1.1.10"
	oidEC      = "1.2.840.10045.2.1"
	oidEd25519 = "1.3.101.112"
)

// keyNames are OpenSSL's names for key types and curves that crypto/tls lacks.
var keyNames = map[string]string{
	oidRSAPSS: "RSA-PSS", "1.2.840.10040.4.1": "DSA", "1.3.101.113": "Ed448", "1.2.156.10197.1.301": "SM2",
	"1.3.132.0.10": "secp256k1", "1.3.132.0.33": "P-224", "1.2.840.10045.3.1.1": "P-192",
	"1.3.36.3.3.2.8.1.1.7": "brainpoolP256r1", "1.3.36.3.3.2.8.1.1.11": "brainpoolP384r1", "1.3.36.3.3.2.8.1.1.13": "brainpoolP512r1",
}

// unsupportedKey names the key of a certificate if crypto/tls cannot use it in a handshake.
func unsupportedKey(der []byte) error {
	o, ok := outlineOf(der)
	if !ok {
		return nil
	}
	algorithm := o.Signed.Key.Algorithm
	kind := algorithm.Algorithm.String()
	if kind == oidEC {
		var curve asn1.ObjectIdentifier
		kind = "EC with explicit curve parameters"
		if _, err := asn1.Unmarshal(algorithm.Parameters.FullBytes, &curve); err == nil {
			kind = curve.String()
		}
	}
	switch kind {
	case oidRSA, oidEd25519, "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35":
		return nil
	}
	return fmt.Errorf("the key type %s is not supported; use RSA, Ed25519, or one of the named curves P-256, P-384 and P-521", cmp.Or(keyNames[kind], kind))
}

// keyPair joins a chain with its unencrypted key. The certificates after the first are only passed on to peers.
func keyPair(chain []pemCertificate, key []byte) (tls.Certificate, error) {
	if len(chain) == 0 {
		return tls.Certificate{}, errors.New("there is no PEM certificate")
	}
	if err := cmp.Or(chain[0].err, unsupportedKey(chain[0].der)); err != nil {
		return tls.Certificate{}, err
	}
	var text []byte
	for _, c := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.der})...)
	}
	return tls.X509KeyPair(text, key)
}

// ReadKeyPair loads a tool's client certificate and its unencrypted key. The files may be pipes.
func ReadKeyPair(certFile, keyFile string) (none tls.Certificate, err error) {
	text, err := os.ReadFile(certFile)
	if err != nil {
		return none, err
	}
	key, err := os.ReadFile(keyFile)
	if err != nil {
		return none, err
	}
	if key, err = decryptKey(decodeText(key), ""); err != nil {
		return none, err
	}
	chain, _ := parseCertificates(text)
	return keyPair(chain, key)
}
