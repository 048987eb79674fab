package vectorset

import (
	"strconv"
	"testing"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

func TestServerLoadsChunksAndReplaysThem(t *testing.T) {
	testrun.Tier2(t)
	ours, err := testserver.Ours()
	require.NoError(t, err)
	c, err := testserver.Start(t, ours, testserver.Options{Args: []string{"--appendonly", "yes", "--enable-debug-command", "yes"}}).Dial()
	require.NoError(t, err)
	defer c.Close()
	do := func(args ...string) testserver.Value {
		reply, err := c.Do(args...)
		require.NoError(t, err)
		return reply
	}
	chunks, model := chunksOf(t, 300)
	require.Contains(t, do("VLOADCHUNK", "k", "0", string(chunks[0][:50])).Str, "ERR invalid chunk")
	require.Equal(t, "0", do("EXISTS", "k").Str)
	for _, data := range chunks {
		position := do("VCARD", "k").Str
		require.Equal(t, "OK", do("VLOADCHUNK", "k", position, string(data)).Str)
		require.Contains(t, do("VLOADCHUNK", "k", position, string(data)).Str, "ERR the position")
	}
	require.Equal(t, "OK", do("DEBUG", "LOADAOF").Str)
	require.Equal(t, strconv.Itoa(len(model)), do("VCARD", "k").Str)
	f := formatOf(parameters{dim: 4, quant: quantInt8})
	for name, want := range model {
		require.Equal(t, want[:f.stored], do("VEMB", "k", name, "RAW").Elems[1].Str)
		require.Equal(t, want[f.recordSize():], do("VGETATTR", "k", name).Str)
	}
}
