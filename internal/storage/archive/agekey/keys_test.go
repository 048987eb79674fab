package agekey

import (
	"testing"

	"filippo.io/age"
	"github.com/stretchr/testify/require"
)

func TestX25519KeysAreAcceptedButNotMixed(t *testing.T) {
	const classic = "age1ls5eqtdpkw8yzzjxmk82cznjdds238h0pqf2s0p0t77whxcxtftsurcn50"
	recipients, err := ParseRecipients(classic)
	require.NoError(t, err)
	require.Len(t, recipients, 1)
	hybrid, err := age.GenerateHybridIdentity()
	require.NoError(t, err)
	_, err = ParseRecipients(classic + " " + hybrid.Recipient().String())
	require.ErrorContains(t, err, "cannot be combined")
}
