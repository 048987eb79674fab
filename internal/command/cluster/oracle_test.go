//go:build oracle

package cluster

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
)

// TestClusterDialogueAgainstOracle compares testdata/cluster.txt with Redis 8.0.
func TestClusterDialogueAgainstOracle(t *testing.T) {
	bin, err := testserver.Oracle("redis8")
	require.NoError(t, err)
	s := testserver.Start(t, bin, testserver.Options{Args: []string{"--cluster-enabled", "yes"}})
	c, err := testserver.Dial(s.Addr)
	require.NoError(t, err)
	defer c.Close()
	ask := func(args ...string) string {
		v, err := c.Do(args...)
		require.NoError(t, err)
		return v.Str
	}
	id, shard := ask("CLUSTER", "MYID"), ask("CLUSTER", "MYSHARDID")
	var text strings.Builder
	for _, l := range commandtest.ReadDialogue(t, clusterDialogue) {
		text.WriteString(l.Text + "\n")
		if strings.HasPrefix(l.Text, "proto ") {
			_, err := c.Do("HELLO", l.Text[6:])
			require.NoError(t, err)
		}
		if l.Args == nil {
			continue
		}
		for i, a := range l.Args {
			l.Args[i] = strings.ReplaceAll(a, "{me}", id)
		}
		v, err := c.Do(l.Args...)
		require.NoError(t, err)
		want := disguise(l.Show(commandtest.FromWire(v)), id, shard, s.Port)
		if l.Mark == "-" {
			want = l.Reply
		}
		if !*commandtest.Update && want != l.Reply {
			t.Errorf("%s:%d %s\nfile   %s\noracle %s", clusterDialogue, l.At, l.Text, l.Reply, want)
		}
		text.WriteString(want + "\n")
	}
	if *commandtest.Update {
		require.NoError(t, os.WriteFile(clusterDialogue, []byte(text.String()), 0o644))
	}
}
