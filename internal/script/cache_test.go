package script

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeptCopiesAreBounded(t *testing.T) {
	var c Cache
	load := func(body string) {
		require.NoError(t, c.LoadShared([]byte(body), Shared{Stamp: 1, Keep: true}, func() int64 { return 0 }))
	}
	load("return 1")
	require.Zero(t, c.evictable.Len())
	c.bytes.Add(maxKeptShared)
	load("return 2")
	require.Equal(t, 1, c.evictable.Len())
}

func TestCacheLookup(t *testing.T) {
	var c Cache
	body := []byte("#!lua flags=allow-stale,no-writes\nreturn 1")
	require.Nil(t, c.ByBody(body))
	p, err := c.Load(body, false)
	require.NoError(t, err)
	require.Equal(t, Declared|NoWrites|AllowStale, p.Flags)
	require.Equal(t, []string{"no-writes", "allow-stale"}, p.Flags.Names())
	require.Same(t, p, c.ByBody(body))
	require.Same(t, p, c.BySHA([]byte(strings.ToUpper(p.Name))))
	require.Nil(t, c.BySHA([]byte(p.Name+"0")))
	require.Zero(t, testing.AllocsPerRun(10, func() { c.ByBody(body) }))
	c.Flush()
	require.Nil(t, c.BySHA([]byte(p.Name)))
	require.Zero(t, c.Stats().Scripts)
	require.Zero(t, c.Stats().Bytes)
}

func TestCacheEvictsOnlyUnusedEvalScripts(t *testing.T) {
	var c Cache
	load := func(body string, keep bool) []byte {
		p, err := c.Load([]byte(body), keep)
		require.NoError(t, err)
		return []byte(p.Name)
	}
	load("--promoted", false)
	promoted, kept, hot, cold := load("--promoted", true), load("--kept", true), load("--hot", false), load("--cold", false)
	load("--kept", false)
	for i := range 2 * maxEvalScripts {
		load(fmt.Sprint("return ", i), false)
		require.NotNil(t, c.BySHA(hot))
	}
	require.Nil(t, c.BySHA(cold))
	require.EqualValues(t, maxEvalScripts+2, c.Stats().Scripts)
	require.EqualValues(t, maxEvalScripts+2, c.Stats().Evicted)

	c.makeRoom(maxEvalBytes)
	require.EqualValues(t, 2, c.Stats().Scripts)
	require.NotNil(t, c.BySHA(promoted))
	require.NotNil(t, c.BySHA(kept))
}
