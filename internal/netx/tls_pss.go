package netx

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"
)

// crypto/x509 verifies an RSA-PSS signature only if its salt is as long as its hash and the issuer has a plain RSA key.
// OpenSSL 3.0 uses the longest possible salt by default, and has a key type RSA-PSS.
//
// verifyPSSChain therefore checks the signatures itself. It leaves everything else, such as validity, constraints and
// key usage, to crypto/x509: that gets copies of the certificates in which each key is replaced by a temporary one, and
// each signature that was found valid by one of the issuer's temporary key.

// maxSignatureChecks bounds the work that a peer can cause, as in crypto/x509.
const maxSignatureChecks = 100

var pssHashes = map[string]crypto.Hash{
	"2.16.840.1.101.3.4.2.1": crypto.SHA256, "2.16.840.1.101.3.4.2.2": crypto.SHA384, "2.16.840.1.101.3.4.2.3": crypto.SHA512,
}

// pssKey returns the key of a certificate with the key type RSA-PSS, or nil.
func pssKey(c *x509.Certificate) *rsa.PublicKey {
	const maxBits = 8192 // the limit of crypto/tls for plain RSA keys
	var info publicKeyInfo
	if _, err := asn1.Unmarshal(c.RawSubjectPublicKeyInfo, &info); err != nil || info.Algorithm.Algorithm.String() != oidRSAPSS {
		return nil
	}
	key, err := x509.ParsePKCS1PublicKey(info.Key.RightAlign())
	if err != nil || key.N.BitLen() > maxBits {
		return nil
	}
	return key
}

// rsaKey returns the key of a certificate with either RSA key type, or nil.
func rsaKey(c *x509.Certificate) *rsa.PublicKey {
	if key, ok := c.PublicKey.(*rsa.PublicKey); ok {
		return key
	}
	if c.PublicKey != nil {
		return nil
	}
	return pssKey(c)
}

// pssOptions returns the parameters of an RSA-PSS signature with SHA-2, or nil for any other signature.
func pssOptions(c *x509.Certificate) *rsa.PSSOptions {
	var params struct {
		Hash pkix.AlgorithmIdentifier `asn1:"explicit,tag:0"`
		Mask pkix.AlgorithmIdentifier `asn1:"explicit,tag:1"` // a signature with another than MGF1 of Hash fails
		Salt int                      `asn1:"optional,explicit,tag:2,default:20"`
	}
	o, ok := outlineOf(c.Raw)
	if !ok || o.Signature.Algorithm.String() != oidRSAPSS {
		return nil
	}
	if _, err := asn1.Unmarshal(o.Signature.Parameters.FullBytes, &params); err != nil || params.Salt < 0 || params.Salt > len(c.Signature) {
		return nil
	}
	hash, ok := pssHashes[params.Hash.Algorithm.String()]
	if !ok {
		return nil
	}
	return &rsa.PSSOptions{Hash: hash, SaltLength: params.Salt}
}

func signedWithPSS(c *x509.Certificate) bool { return pssOptions(c) != nil }

// needsPSSChain reports whether crypto/x509 cannot verify the certificate, or those that it has signed.
func needsPSSChain(c *x509.Certificate) bool {
	return c.SignatureAlgorithm == x509.UnknownSignatureAlgorithm && signedWithPSS(c) || c.PublicKey == nil && pssKey(c) != nil
}

// signedBy reports whether the key of issuer has signed c.
func signedBy(c, issuer *x509.Certificate) bool {
	options := pssOptions(c)
	if options == nil {
		return c.CheckSignatureFrom(issuer) == nil
	}
	key, digest := rsaKey(issuer), options.Hash.New()
	digest.Write(c.RawTBSCertificate)
	return key != nil && rsa.VerifyPSS(key, options.Hash, digest.Sum(nil), c.Signature, options) == nil
}

// verifyPSSChain is verifyChain for certificates with any RSA-PSS signature.
func verifyPSSChain(certs, roots []*x509.Certificate, usage x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	certs = certs[:min(len(certs), maxSignatureChecks)]
	var all []*x509.Certificate // the roots that may be needed, then certs
	for _, root := range roots {
		if slices.ContainsFunc(certs, func(c *x509.Certificate) bool { return c.Equal(root) || bytes.Equal(c.RawIssuer, root.RawSubject) }) {
			all = append(all, root)
		}
	}
	trusted := len(all)
	all = append(all, certs...)

	keys := map[string]ed25519.PrivateKey{}
	temporaryKey := func(c *x509.Certificate) ed25519.PrivateKey {
		name := string(c.RawSubjectPublicKeyInfo)
		if keys[name] == nil {
			_, keys[name], _ = ed25519.GenerateKey(nil) // cannot fail with the default source
		}
		return keys[name]
	}
	copies, originals := make([]*x509.Certificate, len(all)), map[*x509.Certificate]*x509.Certificate{}
	pool, checks := x509.NewCertPool(), 0
	for i, c := range all {
		twin := *c
		twin.PublicKeyAlgorithm, twin.PublicKey = x509.Ed25519, temporaryKey(c).Public()
		twin.SignatureAlgorithm, twin.Signature = x509.PureEd25519, nil
		copies[i], originals[&twin] = &twin, c
		if i < trusted {
			pool.AddCert(&twin)
			continue
		}
		for _, issuer := range all {
			if !bytes.Equal(c.RawIssuer, issuer.RawSubject) {
				continue
			}
			if checks++; checks <= maxSignatureChecks && signedBy(c, issuer) {
				twin.Signature = ed25519.Sign(temporaryKey(issuer), c.RawTBSCertificate)
				break
			}
		}
	}
	chains, err := verifyChain(copies[trusted:], pool, usage)
	for _, chain := range chains {
		for i, twin := range chain {
			chain[i] = originals[twin]
		}
	}
	return chains, err
}
