package netx

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"hash"
	"strings"
)

var (
	errNoPassword    = errors.New("the key is encrypted, but no password is configured")
	errWrongPassword = errors.New("the password is wrong or the key is damaged")
)

// decryptKey returns the first private key of a PEM file in unencrypted form.
func decryptKey(text []byte, password string) ([]byte, error) {
	block, rest := pem.Decode(text)
	for block != nil && !strings.HasSuffix(block.Type, "PRIVATE KEY") {
		block, rest = pem.Decode(rest)
	}
	if block == nil {
		return text, nil // tls.X509KeyPair says what the file contains instead
	}
	pkcs8 := block.Type == "ENCRYPTED PRIVATE KEY"
	if _, legacy := block.Headers["DEK-Info"]; !legacy && !pkcs8 {
		return text, nil
	}
	if password == "" {
		return nil, errNoPassword
	}
	if pkcs8 {
		der, err := decryptPKCS8(block.Bytes, password)
		return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
	}
	//lint:ignore SA1019 Redis reads this format, and the input is a local file.
	der, err := x509.DecryptPEMBlock(block, []byte(password))
	if errors.Is(err, x509.IncorrectPasswordError) {
		err = errWrongPassword
	}
	return pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: der}), err
}

// Algorithms of RFC 8018, by object identifier.
const (
	oidPBES2    = "1.2.840.113549.1.5.13"
	oidPBKDF2   = "1.2.840.113549.1.5.12"
	oidHMACSHA1 = "1.2.840.113549.2.7"
)

var keyHashes = map[string]func() hash.Hash{
	oidHMACSHA1: sha1.New, "1.2.840.113549.2.8": sha256.New224, "1.2.840.113549.2.9": sha256.New,
	"1.2.840.113549.2.10": sha512.New384, "1.2.840.113549.2.11": sha512.New,
}

var keyCiphers = map[string]struct {
	keyBytes int
	new      func(key []byte) (cipher.Block, error)
}{
	"2.16.840.1.101.3.4.1.2": {16, aes.NewCipher}, "2.16.840.1.101.3.4.1.22": {24, aes.NewCipher},
	"2.16.840.1.101.3.4.1.42": {32, aes.NewCipher}, "1.2.840.113549.3.7": {24, des.NewTripleDESCipher},
}

const maxKeyIterations = 10_000_000

// decryptPKCS8 decrypts a key in OpenSSL's default format: PBES2 with PBKDF2 and a CBC cipher.
func decryptPKCS8(der []byte, password string) ([]byte, error) {
	var (
		file struct {
			Scheme pkix.AlgorithmIdentifier
			Data   []byte
		}
		scheme struct{ KDF, Cipher pkix.AlgorithmIdentifier }
		kdf    struct {
			Salt       []byte
			Iterations int
			KeyBytes   int                      `asn1:"optional"`
			Hash       pkix.AlgorithmIdentifier `asn1:"optional"`
		}
		iv []byte
	)
	unsupported := func(a pkix.AlgorithmIdentifier) error {
		return fmt.Errorf("key encryption algorithm %s is not supported; convert the key with 'openssl pkcs8 -topk8 -v2 aes256'", a.Algorithm)
	}
	parses := func(der []byte, into any) bool {
		_, err := asn1.Unmarshal(der, into)
		return err == nil
	}
	switch {
	case !parses(der, &file):
		return nil, errWrongPassword
	case file.Scheme.Algorithm.String() != oidPBES2:
		return nil, unsupported(file.Scheme)
	case !parses(file.Scheme.Parameters.FullBytes, &scheme):
		return nil, errWrongPassword
	case scheme.KDF.Algorithm.String() != oidPBKDF2:
		return nil, unsupported(scheme.KDF)
	case !parses(scheme.KDF.Parameters.FullBytes, &kdf) || kdf.Iterations < 1 || kdf.Iterations > maxKeyIterations:
		return nil, errWrongPassword
	}
	newHash := keyHashes[oidHMACSHA1]
	if len(kdf.Hash.Algorithm) > 0 {
		if newHash = keyHashes[kdf.Hash.Algorithm.String()]; newHash == nil {
			return nil, unsupported(kdf.Hash)
		}
	}
	kind, ok := keyCiphers[scheme.Cipher.Algorithm.String()]
	if !ok {
		return nil, unsupported(scheme.Cipher)
	}
	key, err := pbkdf2.Key(newHash, password, kdf.Salt, kdf.Iterations, kind.keyBytes)
	if err != nil {
		return nil, err
	}
	block, err := kind.new(key)
	if err != nil {
		return nil, err
	}
	size, data := block.BlockSize(), file.Data
	if !parses(scheme.Cipher.Parameters.FullBytes, &iv) || len(iv) != size || len(data) == 0 || len(data)%size != 0 {
		return nil, errWrongPassword
	}
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(data, data)
	padding := int(data[len(data)-1])
	if padding == 0 || padding > size {
		return nil, errWrongPassword
	}
	data = data[:len(data)-padding]
	if _, err := x509.ParsePKCS8PrivateKey(data); err != nil {
		return nil, errWrongPassword
	}
	return data, nil
}
