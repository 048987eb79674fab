//go:build !race

package timeseries_test

import (
	"bytes"
	"strconv"
	"testing"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries"
	"clusternode/keyspace"
	"clusternode/resp"

	"github.com/stretchr/testify/require"
)

func TestAppendingDoesNotAllocate(t *testing.T) {
	ks, err := keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	defer ks.Close()
	env := &core.Env{KS: ks, Table: core.NewTable(nil, timeseries.Family.Specs)}
	cfg := config.New()
	for name, limit := range env.Settings.Limits() {
		limit.Store(cfg.Int(name))
	}
	c := &core.Ctx{W: &resp.Writer{Proto: 2}, C: &core.Client{}, Env: env, KS: ks, Stats: &core.Stats{}}
	call := func(args [][]byte) {
		c.W.Buf = c.W.Buf[:0]
		c.Now += 1000
		c.Bind(env.Table.Lookup(args[0]), args, 0)
		c.LinkedSlots()
		if c.Spec.Cost != nil {
			c.Spec.Cost(c)
		}
		c.Effects.Begin(true)
		c.Spec.Handler(c)
		c.Effects.End(0, args, true)
		c.Effects.EndUnit()
		c.Effects.Take()
	}
	allocations := map[string]float64{}
	ks.Gate(func() {
		for _, line := range []string{"TS.CREATE a", "TS.CREATE b", "TS.CREATE c", "TS.CREATERULE b c AGGREGATION twa 1000"} {
			call(bytes.Fields([]byte(line)))
		}
		for _, line := range []string{"TS.ADD a * -1.5 ON_DUPLICATE LAST LABELS x y", "TS.ADD b * 0.12345678901234567", "TS.MADD a * 1 b * 2", "TS.INCRBY b 1"} {
			args := bytes.Fields([]byte(line))
			allocations[line] = testing.AllocsPerRun(1000, func() { call(args) })
		}
	})
	require.Empty(t, c.W.LastError)
	require.Equal(t, ":"+strconv.FormatInt(c.Now, 10)+"\r\n", string(c.W.Buf))
	for line, n := range allocations {
		require.Zero(t, n, line)
	}
}
