package cursor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCollectRemovesOnlyExpiredCursors(t *testing.T) {
	table := NewTable(func(int, int64) {}, func(int, map[int]int64) bool { return true })
	o := Options{Owner: Owner{Index: "i"}, MaxIdle: time.Hour, MaxCursors: 2, MaxBytes: 1 << 20}
	old, err := table.Open(o, nil)
	require.NoError(t, err)
	recent, err := table.Open(o, nil)
	require.NoError(t, err)
	table.databases[0][old].used = time.Now().Add(-time.Hour)
	require.Zero(t, table.Collect(0, "other"))
	require.Equal(t, 1, table.Collect(0, "i"))
	require.True(t, table.Delete(o.Owner, recent))
}
