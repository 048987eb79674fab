package agekey

import (
	"errors"
	"io"
	"strings"

	"filippo.io/age"
)

// ParseRecipients reads age public keys that are separated by spaces. Its error does not quote them, because one may
// be a private key by mistake.
func ParseRecipients(text string) ([]age.Recipient, error) {
	keys := strings.Fields(text)
	if len(keys) == 0 {
		return nil, nil
	}
	//lint:ignore SA1019 keygen makes post-quantum keys, but operators may bring the X25519 keys that they have.
	recipients, err := age.ParseRecipients(strings.NewReader(strings.Join(keys, "\n")))
	if err != nil || len(recipients) != len(keys) {
		return nil, errors.New("must be age public keys, which begin with age1")
	}
	if _, err := age.Encrypt(io.Discard, recipients...); err != nil {
		return nil, errors.New("post-quantum keys cannot be combined with other keys")
	}
	return recipients, nil
}
