package server

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// A call of the state machine takes effect even if nodes.conf cannot be saved, so a migration that fails must undo it.
func TestMigrationWorksAfterTheTargetCouldNotSave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		source, target := nodes[0], nodes[1]
		c := source.dial()
		migrate := func() string {
			require.Equal(t, "+OK", c.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "1", "1", "NODE", target.s.bus.node.View().MyID()))
			jobs := source.s.slotMoves.Migrations()
			poll.Until(t, jobs[len(jobs)-1].Over)
			return migrationState(jobs[len(jobs)-1])
		}
		poll.Equal(t, "sync", func() string { return target.s.bus.node.View().Durability().Mode })
		temps := []string{"nodes.conf.tmp", "nodes.conf.new.tmp"}
		for _, name := range temps {
			poll.Until(t, func() bool {
				return os.MkdirAll(filepath.Join(target.s.cfg.String("dir"), name, "obstacle"), 0o700) == nil
			})
		}
		require.Equal(t, "failed", migrate())
		for _, name := range temps {
			require.NoError(t, os.RemoveAll(filepath.Join(target.s.cfg.String("dir"), name)))
		}
		require.Equal(t, "+OK", target.dial().do("CLUSTER", "SAVECONFIG"))
		require.Nil(t, target.s.bus.node.View().Incoming)
		poll.Until(t, func() bool { return target.s.bus.node.View().Hidden == nil })
		require.Equal(t, "success", migrate())
	})
}
