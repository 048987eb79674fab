package main_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestHelpAndSuggestions(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, c := range []struct {
		line   string
		status int
		want   string
	}{
		{"version", 0, " clusternode="},
		{"help", 0, "\n  check-aof "},
		{"help local", 0, "--primaries N"},
		{"help cluster create", 0, "--replicas N"},
		{"health --help", 0, "Usage: clusternode health"},
		{"help create", 2, "  clusternode cluster create\n"},
		{"help cluster chek", 2, "  clusternode cluster check\n"},
		{"locl --port 1", 1, "Did you mean:\n  clusternode local\n"},
		{"hlep", 1, "  clusternode help\n"},
		{"reshard 7000", 1, "  clusternode cluster reshard\n"},
		{"./locl", 1, "can't open config file"},
		{"production", 1, "can't open config file"},
	} {
		status, out := run(t, strings.Fields(c.line)...)
		require.Equal(t, c.status, status, c.line)
		require.Contains(t, out, c.want, c.line)
	}
}
