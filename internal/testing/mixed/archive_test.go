//go:build integration && !race

package mixed

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/replay"
	"clusternode/internal/admin/topology"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// wideCommands change more than the keys that they name. Each round has the next of them.
var wideCommands = [][][]string{
	{{"FUNCTION", "LOAD", "REPLACE", "#!lua name=other\nredis.register_function('other', function() return 1 end)"}, {"SWAPDB", "0", "1"}},
	{{"SELECT", "2"}, {"FLUSHDB"}, {"SWAPDB", "2", "1"}},
	{{"FUNCTION", "DELETE", "other"}, {"CLUSTER", "FLUSHSLOT", "3300"}},
	{{"FLUSHALL"}},
}

// A restore must give the data that the node had at that time, whether it replays all keys together or each group alone.
func TestArchiveRestoresEachRound(t *testing.T) {
	testrun.Tier3(t)
	seed, _ := settings(t)
	for name, to := range map[string]target{"standalone": {}, "cluster": {cluster: true, pinned: true}} {
		t.Run(name, func(t *testing.T) {
			t.Logf("SEED=%d", seed)
			a := startArchived(t, to, seed)
			var times []time.Time
			var digests []digest
			for round := range testrun.Count(len(wideCommands), 20) {
				a.sorts = to.cluster || round >= 2
				a.write(15 * (1 + round)) // At first, many keys of the base stay unused.
				require.NoError(t, a.client.send(batch{commands: wideCommands[round%len(wideCommands)]}))
				a.write(15 * (1 + round))
				a.quiesce()
				digests = append(digests, digestOf(t, a.primary))
				times = append(times, a.awaitPoint())
			}
			for i, at := range times {
				require.Greater(t, len(digests[i]), 10)
				for _, memory := range []int64{0, 1} {
					if memory > 0 { // The first restore has to delete the keys of the previous round.
						a.ask(a.replica, "FLUSHALL")
					}
					a.restore(at, memory)
					require.Empty(t, digests[i].differences(digestOf(t, a.replica)), "round %d, batches of %d bytes", i, memory)
				}
			}
		})
	}
}

// archived is a primary with an archive. Its replica is a standalone server that only restores change.
type archived struct {
	nodes
	client  *client
	archive *backup.Archive
	sorts   bool // SORT is allowed, which can put all keys of a standalone server into one group
}

func startArchived(t *testing.T, to target, seed uint64) *archived {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	a := &archived{nodes: nodes{t: t, target: to}}
	url := "file://" + t.TempDir()
	args := append(slices.Clone(commonArgs), "--enable-protected-configs", "yes", "--archive-max-delay", "100ms")
	if to.cluster {
		args = append(args, "--cluster-enabled", "yes", "--cluster-databases", "16", "--cluster-pinned-from", "1")
	}
	a.primary = testserver.Start(t, bin, testserver.Options{Args: args})
	a.replica = testserver.Start(t, bin, testserver.Options{Args: commonArgs})
	a.sinkPort = a.replica.Port
	if to.cluster {
		require.NoError(t, testserver.Form(testserver.Shards(1), a.primary))
	}
	a.ask(a.primary, "FUNCTION", "LOAD", library)
	a.client = &client{gen: newGenerator(a.target, seed, 0), addr: a.primary.Addr, replies: map[string]int{}}
	a.client.gen.style = light
	a.write(500)
	a.ask(a.primary, "CONFIG", "SET", "archive-url", url)
	a.await("the first base is uploaded", func() bool { return infoField(a.ask(a.primary, "INFO", "archive"), "archive_state") == "active" })

	files, err := store.OpenStreaming(store.Location{URL: url})
	require.NoError(t, err)
	silent := func(string) (func(int64, int64), func()) { return func(int64, int64) {}, func() {} }
	a.archive = &backup.Archive{Store: files, Warn: func(text string) { t.Log(text) }, Step: silent}
	return a
}

func (a *archived) write(batches int) {
	for range batches {
		b := a.client.gen.batch()
		if a.sorts || !slices.Contains(slices.Concat(b.commands...), "SORT") {
			require.NoError(a.t, a.client.send(b))
		}
	}
}

// quiesce waits until the data no longer changes.
func (a *archived) quiesce() {
	a.client.disconnect()
	a.awaitClients()
	time.Sleep(shortTTL + 2*time.Millisecond)
}

// awaitPoint returns a restore point that follows all writes so far.
func (a *archived) awaitPoint() (at time.Time) {
	now := time.Now()
	a.await("the archive has a new point", func() bool {
		a.ask(a.primary, "FUNCTION", "LOAD", "REPLACE", library) // An idle node's marks are rare.
		time.Sleep(20 * time.Millisecond)
		listing, err := a.archive.List(a.t.Context(), nil)
		require.NoError(a.t, err)
		for _, p := range listing.Lineages[0].Periods {
			at, err = time.Parse(time.RFC3339, p.To)
			require.NoError(a.t, err)
		}
		return at.After(now)
	})
	return at
}

func (a *archived) restore(at time.Time, batchMemory int64) {
	a.ask(a.replica, "FUNCTION", "FLUSH")
	access := &topology.Access{Ctx: a.t.Context(), Note: func(string, ...any) {}}
	options := backup.RestoreOptions{
		DryRun:  true,
		Archive: a.archive, At: at, Replace: true, DeleteExtra: true, Loader: replay.Loader{BatchMemory: batchMemory},
		Confirm:  func(*topology.View, int, int) error { return nil },
		Progress: func(int) (func(int, string), func()) { return func(int, string) {}, func() {} },
		NewView: func() (*topology.View, error) {
			v, _, err := access.LookSide(a.replica.Addr, access.Who)
			return v, err
		},
	}
	predicted, err := backup.Restore(access, options)
	require.NoError(a.t, err)
	options.DryRun = false
	actual, err := backup.Restore(access, options)
	require.NoError(a.t, err)
	require.Equal(a.t, actual.Keys+actual.Expired, predicted.Keys+predicted.Expired) // Keys may expire in between.
	require.Equal(a.t, actual.LibrariesLoaded, predicted.LibrariesLoaded)
}
