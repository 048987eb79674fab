package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVoterDirectives(t *testing.T) {
	for want, args := range map[string][]string{
		"argument must be 0, 3 or 5":                   {"--cluster-enabled", "yes", "--cluster-voters", "4"},
		"cluster-voters requires cluster-enabled yes":  {"--cluster-voters", "3"},
		"cluster-witness requires cluster-enabled yes": {"--cluster-witness", "yes"},
	} {
		_, err := New().Load(args, nil)
		require.ErrorContains(t, err, want)
	}
	c := New()
	_, err := c.Load([]string{"--cluster-voters", "5", "--cluster-witness", "yes", "--cluster-enabled", "yes"}, nil)
	require.NoError(t, err)
	_, err = c.mayChange([]Pair{{Name: "cluster-voters"}}, true)
	require.ErrorContains(t, err, "can't set immutable config: use CLUSTER VOTERS SET")
}
