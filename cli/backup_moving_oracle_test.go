//go:build oracle

package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/rdb"
	"clusternode/slots"
)

const fixedKeys = 10000

func (d *syncSide) setFixedKeys() {
	_, err := d.client.Pipelined(d.t.Context(), func(p redis.Pipeliner) error {
		for i := range fixedKeys {
			p.Set(d.t.Context(), fmt.Sprint("fixed:", i), i, 0)
		}
		return nil
	})
	require.NoError(d.t, err)
}

// requireCompleteBackup checks that each slot and each fixed key counts in exactly one file.
func requireCompleteBackup(t *testing.T, got ran, dir string) (index backup.Index) {
	require.Zero(t, got.status, got)
	decode(t, got.out, &index)
	var covered slots.Set
	listed, keys, fixed := 0, 0, 0
	for _, f := range index.Files {
		set, err := slots.ParseSet(f.Slots)
		require.NoError(t, err)
		covered.Union(set)
		listed += set.Len()
		file, err := os.Open(filepath.Join(dir, f.Name))
		require.NoError(t, err)
		defer file.Close()
		r := rdb.NewFileReader(file)
		for it, err := r.Next(); err != io.EOF; it, err = r.Next() {
			require.NoError(t, err)
			if it.Kind == rdb.ItemKey && set.Has(slots.Of(it.Name)) {
				keys++
				fixed += strings.Count(string(it.Name), "fixed:")
			}
		}
	}
	require.Equal(t, []int{slots.Count, slots.Count, fixedKeys, index.Keys}, []int{covered.Len(), listed, fixed, keys}, index.Files)
	require.Len(t, readTree(t, dir), len(index.Files)+1)
	return index
}

func TestBackupDuringMigrations(t *testing.T) {
	t.Parallel()
	for replicas := range 2 {
		t.Run(fmt.Sprint(replicas, " replicas"), func(t *testing.T) {
			d := startSyncSide(t, 3, replicas)
			d.setFixedKeys()
			defer d.write()()
			primaries := d.withRole("master")
			var ids []string
			for _, s := range primaries {
				ids = append(ids, d.do(s, "CLUSTER", "MYID").Str)
			}
			ctx, cancel := context.WithCancel(t.Context())
			var moving sync.WaitGroup
			var moves atomic.Int64
			moving.Go(func() {
				// Three ranges circle through the shards. Only the owner of a range accepts the command.
				for i := 0; ctx.Err() == nil; i++ {
					first, from := i%3*6000, i/3%3
					reply, err := primaries[from].Do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", fmt.Sprint(first), fmt.Sprint(first+999), "NODE", ids[(from+1)%3])
					if err == nil && !reply.IsError() {
						moves.Add(1)
					}
					time.Sleep(10 * time.Millisecond)
				}
			})
			defer moving.Wait()
			defer cancel()
			backups, files := 0, 0
			for ; backups < testrun.Count(5, 100) || moves.Load() < 20; backups++ {
				require.Less(t, backups, 2000, "the slots do not migrate")
				dir := t.TempDir()
				files += len(requireCompleteBackup(t, run(t, "backup", d.addr(), "--to", dir, "--json"), dir).Files)
			}
			t.Logf("%d backups with %d files during %d migrations", backups, files, moves.Load())
		})
	}
}

// TestBackupWhenAShardIsReplaced holds the requests for snapshots back until a new shard has slots, and the
// seed has left the cluster.
func TestBackupWhenAShardIsReplaced(t *testing.T) {
	t.Parallel()
	d := startSyncSide(t, 3, 0)
	d.setFixedKeys()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	added := testserver.StartNodes(t, bin, 1, "--repl-diskless-sync-delay", "0")[0]

	asked, ask := context.WithCancel(t.Context())
	replaced, resume := context.WithCancel(t.Context())
	defer resume()
	hold := func(c *faultyConn, batch [][]string) [][]string {
		ask()
		<-replaced.Done()
		c.SetWriteDeadline(time.Time{})
		return batch
	}
	dir, result := t.TempDir(), make(chan ran, 1)
	go func() {
		defer ask()
		result <- runFaulty(t, onCommand("PSYNC", hold), Streams{}, "backup", d.addr(), "--to", dir, "--json")
	}()
	<-asked.Done()
	succeed(t, "add-node", added.Addr, d.addr(), "--yes")
	succeed(t, "reshard", d.addr(), "--from", d.addr(), "--to", added.Addr, "--slots", "3000", "--yes")
	succeed(t, "del-node", d.servers[1].Addr, d.addr(), "--drain", "--yes")
	resume()
	index := requireCompleteBackup(t, <-result, dir)
	require.True(t, slices.ContainsFunc(index.Files, func(f backup.File) bool { return f.Source == added.Addr }))
}
