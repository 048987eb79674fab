package cluster

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/autopilot"
	"clusternode/resp"
	"clusternode/slots"
)

func TestParseScale(t *testing.T) {
	r, dryRun, problem := parseScale(bytes.Fields([]byte("remove dryrun SHARDS 4 DryRun replicas 0 balance LOAD remove b")))
	require.Empty(t, problem)
	require.True(t, dryRun)
	require.Equal(t, autopilot.Request{Shards: new(4), Replicas: new(0), Balance: new(autopilot.ByLoad), Remove: []string{"dryrun", "b"}}, r)
	for args, want := range map[string]string{
		"shards": resp.ErrSyntax, "shards 1 shards 2": resp.ErrSyntax, "nodes 3": resp.ErrSyntax,
		"shards 0 replicas 1": "between 1 and 16384", "replicas x": "between 0 and 31", "balance keys": "slots, memory or load",
		strings.Repeat("remove a ", maxRemove+1): "Too many nodes",
	} {
		_, _, problem := parseScale(bytes.Fields([]byte(args)))
		require.Contains(t, problem, want, args)
	}
}

func FuzzParseScale(f *testing.F) {
	f.Add([]byte("shards 3 replicas 1 balance memory remove a dryrun"))
	f.Fuzz(func(t *testing.T, args []byte) {
		if r, _, problem := parseScale(bytes.Fields(args)); problem == "" {
			require.True(t, r.Shards == nil || *r.Shards >= 1 && *r.Shards <= slots.Count)
			require.True(t, r.Replicas == nil || *r.Replicas >= 0 && *r.Replicas <= autopilot.MaxReplicas)
		}
	})
}
