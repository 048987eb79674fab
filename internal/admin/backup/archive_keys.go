package backup

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"

	"filippo.io/age"

	"clusternode/internal/encoding/textfile"
	"clusternode/internal/vfs"
)

// ReadIdentities reads a file of private keys. Its errors do not quote them.
func ReadIdentities(file string) ([]age.Identity, error) {
	if strings.Contains(file, "AGE-SECRET-KEY-") {
		return nil, errors.New("specify a file that contains the key")
	}
	text, err := vfs.ReadFile(vfs.OS, file, 1<<20)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return nil, err
	}
	var trimmed []byte // A pasted key often has spaces around it.
	for line := range bytes.Lines(text) {
		trimmed = append(append(trimmed, bytes.TrimSpace(line)...), '\n')
	}
	identities, err := age.ParseIdentities(bytes.NewReader(trimmed))
	if err != nil {
		return nil, fmt.Errorf("%s must contain age private keys, which begin with AGE-SECRET-KEY-", file)
	}
	return identities, nil
}

// GenerateKey writes a post-quantum key in the format of age-keygen, and returns the public key.
// It never overwrites one, which may be the only way to read an archive.
func GenerateKey(name string) (string, error) {
	identity, err := age.GenerateHybridIdentity()
	if err != nil {
		return "", err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return "", err
	}
	public := identity.Recipient().String()
	_, err = fmt.Fprintf(file, "# public key: %s\n%s\n", public, identity)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		os.Remove(name)
		return "", err
	}
	return public, nil
}
