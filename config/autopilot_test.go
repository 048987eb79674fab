package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAutopilotDirectives(t *testing.T) {
	for want, args := range map[string][]string{
		"cluster-autopilot requires cluster-enabled yes":      {"--cluster-autopilot", "join"},
		"cluster-shards requires cluster-autopilot":           {"--cluster-enabled", "yes", "--cluster-shards", "3"},
		"cluster-replicas requires cluster-autopilot":         {"--cluster-enabled", "yes", "--cluster-replicas", "0"},
		"cluster-balance requires cluster-autopilot":          {"--cluster-enabled", "yes", "--cluster-balance", "load"},
		"cluster-accept-data-loss requires cluster-autopilot": {"--cluster-enabled", "yes", "--cluster-accept-data-loss", "yes"},
	} {
		_, err := New().Load(args, nil)
		require.ErrorContains(t, err, want)
	}
	c := New()
	_, err := c.Load([]string{"--cluster-shards", "3", "--cluster-autopilot", "observe", "--cluster-enabled", "yes"}, nil)
	require.NoError(t, err)
	_, err = c.mayChange([]Pair{{Name: "cluster-shards"}}, true)
	require.ErrorContains(t, err, "use CLUSTER AUTOPILOT SCALE")
}
