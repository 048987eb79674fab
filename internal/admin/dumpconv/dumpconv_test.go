package dumpconv

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/rdb"
)

func TestOptions(t *testing.T) {
	for want, o := range map[string]Options{
		"ABSTTL":                    {Idle: -1, Freq: -1},
		"ABSTTL FREQ 0":             {Idle: -1},
		"ABSTTL REPLACE IDLETIME 7": {Replace: true, Idle: 7, Freq: 3},
	} {
		var args []string
		o.Write(func(s string) { args = append(args, s) }, func(n int64) { args = append(args, fmt.Sprint(n)) })
		require.Equal(t, want, strings.Join(args, " "))
		require.Len(t, args, o.Len())
	}
}

func TestFit(t *testing.T) {
	c := NewConverter()
	defer c.Close()
	payload := rdb.AppendPayload(nil, c.space, rdb.Value{Bytes: []byte("value")}, rdb.Options{})
	fitting, reduced := c.Fit(payload, Versions)
	require.Equal(t, payload, fitting)
	require.False(t, reduced)
	fitting, reduced = c.Fit(payload, nil)
	require.Nil(t, fitting)
	require.False(t, reduced)
}
