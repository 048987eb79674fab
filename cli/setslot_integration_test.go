//go:build integration && !race

package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// In sync mode, a slot with keys that redis-cli would leave behind migrates atomically.
func TestSetSlotWithKeysOutsideDatabase0(t *testing.T) {
	p := newPatient(t)
	p.form(2, 0, patientBus+" --cluster-durability sync --cluster-databases 2")
	p.do(1, "SET a old; SELECT 1; SET a other")
	p.must("reshard $0 --from $0 --to $1 --slots 5 --key-by-key --yes")
	p.do(0, "CLUSTER SETSLOT 15495 IMPORTING "+p.id(1))

	migrating := "CLUSTER SETSLOT 15495 MIGRATING " + p.id(0)
	p.do(0, "CONFIG SET requirepass secret; AUTH secret")
	p.rejects(1, migrating, "Check masteruser and masterauth")
	require.Equal(t, "old", values(t, p.nodes[1], "a"))

	p.do(1, "CONFIG SET masterauth secret; "+migrating+" TIMEOUT 100")
	require.Equal(t, "old", p.do(0, "AUTH secret; GET a"))
	require.Equal(t, "other", p.do(0, "AUTH secret; SELECT 1; GET a"))
	require.NotContains(t, p.do(0, "AUTH secret; CLUSTER NODES"), "-<-")
	p.rejects(1, migrating, "not the owner")
}

func TestSetSlotWaitsForTheTargetToBecomeSynchronous(t *testing.T) {
	p := newPatient(t)
	p.form(2, 0, patientBus)
	p.do(1, "SET a old; CONFIG SET cluster-durability sync")
	p.await(1, "INFO replication", `cluster_durability:sync\s+in_sync_member:1`)
	timer := time.AfterFunc(300*time.Millisecond, func() {
		_, _ = p.nodes[0].Do("CONFIG", "SET", "cluster-durability", "sync") // the migration fails without it
	})
	defer timer.Stop()
	p.do(0, "CLUSTER SETSLOT 15495 IMPORTING "+p.id(1))
	require.Contains(t, p.do(0, "INFO replication"), "cluster_durability:sync")
	p.do(1, "CLUSTER SETSLOT 15495 MIGRATING "+p.id(0))
	p.must("fix $0 --yes")
	require.Equal(t, "old", values(t, p.nodes[0], "a"))
}

func TestDrainedSourceListsKeysAfterItsNextSetSlot(t *testing.T) {
	t.Run("synchronized", func(t *testing.T) { finishDrain(t, "0", "master_link_status:up") })
	t.Run("loading", func(t *testing.T) { finishDrain(t, "1000000", "\nloading:1") })
}

// finishDrain sends the last commands of redis-cli to a source that has become a replica, once its INFO has a state.
func finishDrain(t *testing.T, delay, state string) {
	p := newPatient(t)
	p.form(2, 0, patientBus+" --cluster-durability sync --repl-diskless-sync-delay 0 --cluster-databases 2")
	p.do(1, "SET a old; CONFIG SET cluster-allow-replica-migration yes")
	p.do(1, "SELECT 1; SET k10322 other") // so that its slot, 16383, migrates atomically
	p.must("reshard $0 --from $1 --to $0 --slots 8191 --yes")
	c, err := p.nodes[1].Dial()
	require.NoError(t, err)
	defer c.Close()
	do := func(command string) testserver.Value {
		reply, _ := c.Do(strings.Fields(command)...)
		return reply
	}
	p.do(1, "CONFIG SET key-load-delay "+delay)
	require.Equal(t, "OK", do("CLUSTER SETSLOT 16383 MIGRATING "+p.id(0)).Str)
	p.await(1, "INFO", state)
	keys := do("CLUSTER GETKEYSINSLOT 15495 1")
	require.Empty(t, keys.Elems)
	require.Empty(t, keys.Str)
	require.Contains(t, do("CLUSTER SETSLOT 16383 NODE "+p.id(0)).Str, "only with masters")
	p.await(1, "INFO replication", "master_link_status:up")
	require.Len(t, do("CLUSTER GETKEYSINSLOT 15495 1").Elems, 1)
}
