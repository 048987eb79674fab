package acl

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestForeignRulesAreKeptWithoutEffect(t *testing.T) {
	root := userWith(t, "+@timeseries +VADD -json.get +get -vadd").Selectors()[0]
	require.Equal(t, "-@all +@timeseries -json.get +get -vadd", root.Commands())
	require.Equal(t, userWith(t, "+get").Selectors()[0].allowed, root.allowed)
	for rule, want := range map[string]Error{
		"+@arrays": errUnknownName, "-json.": errUnknownName, "+nosuch.get": errUnknownName,
		"db=0,-1": errDatabaseRange,
	} {
		_, err := define(options, "u", []string{rule})
		require.ErrorContains(t, err, string(want), rule)
	}
}
