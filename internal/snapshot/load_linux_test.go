package snapshot_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/snapshottest"
	"clusternode/rdb"
)

// At a low priority, a restart beside other busy programs would take many times as long as that of Redis.
func TestLoadKeepsThePriority(t *testing.T) {
	priority := func() int {
		p, err := unix.Getpriority(unix.PRIO_PROCESS, unix.Gettid())
		assert.NoError(t, err)
		return p
	}
	file := snapshottest.RDB(t, nil, func(w *rdb.FileWriter) { snapshottest.PutString(t, w, "expired", "v", 1) })
	var seen []int
	st, _, err := load(snapshottest.New(t), file, snapshot.LoadOptions{Expired: func(int, []byte) { seen = append(seen, priority()) }})
	require.NoError(t, err)
	st.Discard()
	require.Equal(t, []int{priority()}, seen)
}
