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

// TestSlotStatsAgainstOracle compares testdata/slotstats.txt with Valkey.
func TestSlotStatsAgainstOracle(t *testing.T) {
	bin, err := testserver.Oracle("valkey")
	require.NoError(t, err)
	s := testserver.Start(t, bin, testserver.Options{Args: []string{"--cluster-enabled", "yes", "--cluster-require-full-coverage", "no"}})
	_, err = s.Do(append([]string{"CLUSTER", "ADDSLOTSRANGE"}, slotStatsSlots...)...)
	require.NoError(t, err)
	require.NoError(t, testserver.AwaitCluster([]*testserver.Server{s}, 1))
	c, err := testserver.Dial(s.Addr)
	require.NoError(t, err)
	defer c.Close()
	var text strings.Builder
	for _, l := range commandtest.ReadDialogue(t, slotStatsDialogue) {
		text.WriteString(l.Text + "\n")
		if strings.HasPrefix(l.Text, "proto ") {
			_, err := c.Do("HELLO", l.Text[6:])
			require.NoError(t, err)
		}
		if l.Args == nil {
			continue
		}
		v, err := c.Do(l.Args...)
		require.NoError(t, err)
		want := l.Show(commandtest.FromWire(v))
		if !*commandtest.Update && want != l.Reply {
			t.Errorf("%s:%d %s\nfile   %s\noracle %s", slotStatsDialogue, l.At, l.Text, l.Reply, want)
		}
		text.WriteString(want + "\n")
	}
	if *commandtest.Update {
		require.NoError(t, os.WriteFile(slotStatsDialogue, []byte(text.String()), 0o644))
	}
}
