package searchtest_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func seededBytes(seed, n int) string {
	r, b := rand.New(rand.NewPCG(uint64(seed), 0)), make([]byte, n)
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return string(b)
}

func TestEvictionCountsIndexes(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const keys, dim = 3000, 1000
	n := startNode(t, "maxmemory-policy allkeys-random", "maxmemory-eviction-tenacity 100")
	pipelineWrites(n, keys, func(i int) []string { return []string{"HSET", fmt.Sprint("k", i), "n", "1", "v", seededBytes(i, dim)} })
	const field = " VECTOR FLAT 6 TYPE UINT8 DIM 1000 DISTANCE_METRIC L2 "
	n.line("FT.CREATE hash PREFIX 1 k SCHEMA n NUMERIC v" + field + "v AS w" + field + "v AS x" + field + "v AS y" + field)
	n.line("FT.SEARCH hash * LIMIT 0 0")
	require.Contains(t, n.line("MEMORY STATS").String(), "search.indexes")

	// The limit is below the size of the index, but has room for about half of the keys with their share of it.
	n.line("CONFIG SET maxmemory", strconv.Itoa(3*keys*dim))
	for range 20 {
		n.line("FT.SEARCH hash * LIMIT 0 0")
	}
	n.line("CONFIG SET maxmemory 0")
	left, _ := strconv.Atoi(n.do("DBSIZE").Str)
	require.InDelta(t, keys*0.4, left, keys*0.2)
	poll.Until(t, func() bool { return n.line("FT.SEARCH hash * LIMIT 0 0").Elems[0].Str == n.do("DBSIZE").Str }, "eviction to end")

	n.line("FT.DROPINDEX hash")
	poll.Until(t, func() bool { return infoNumber(n, "memory", "used_memory") < 2*keys*dim }, "the memory to be freed")
}

func TestBuildPausesWithoutMemory(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.line("FT.CREATE hash SCHEMA n NUMERIC")
	n.line("HSET k n 1")
	n.line("CONFIG SET maxmemory 1")
	n.line("DEBUG RELOAD")
	require.Contains(t, n.try("FT.SEARCH", "hash", "*").Str, "far above maxmemory")
	n.line("CONFIG SET maxmemory 0")
	require.Equal(t, "1", n.line("FT.SEARCH hash *").Elems[0].Str)
}

func TestGraphFiles(t *testing.T) {
	t.Parallel()
	n := startNode(t, "appendonly yes", "appendfsync no")
	files := func() []string {
		names, _ := filepath.Glob(filepath.Join(n.Dir, "search-*-????????????????.graph"))
		return names
	}
	requireLoads := func(want int) {
		t.Helper()
		reply := n.do("FT.SEARCH", "i", "*=>[KNN 1 @v $v EF_RUNTIME 500]", "PARAMS", "2", "v", seededBytes(7, 8), "NOCONTENT", "DIALECT", "2")
		require.Equal(t, "k7", reply.Elems[1].Str)
		require.Equal(t, want, infoNumber(n, "search", "search_graphs_loaded"))
	}
	n.line("FT.CREATE i SCHEMA v VECTOR HNSW 6 TYPE UINT8 DIM 8 DISTANCE_METRIC L2")
	for round, save := range []string{"SAVE", "BGREWRITEAOF"} {
		pipelineWrites(n, 100+round, func(i int) []string { return []string{"HSET", fmt.Sprint("k", i), "v", seededBytes(i, 8)} })
		requireLoads(0)
		n.do(save)
		poll.Until(t, func() bool { return len(files()) == 1 }, "the file after "+save)
		require.NoError(t, os.Remove(files()[0]))
	}
	n.line("FT.ALTER i SCHEMA ADD t TAG")
	requireLoads(0)
	n.line("DEBUG RELOAD")
	requireLoads(1)
	n.restart()
	requireLoads(1)

	n.stop()
	require.NoError(t, os.Truncate(files()[0], 10))
	n.start()
	requireLoads(0)
	n.line("FT.DROPINDEX i")
	poll.Until(t, func() bool { return len(files()) == 0 }, "the removal of the file")
}
