package labels

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/keyspace"
)

// countingLocker has no slots to lock.
type countingLocker struct {
	Locker
	waits int
}

func (l *countingLocker) BetweenSwaps(f func()) {
	l.waits++
	f()
}

// A database looks empty in the middle of MULTI; SWAPDB 0 1; SWAPDB 0 1; EXEC.
func TestEmptyDatabaseIsJudgedBetweenSwaps(t *testing.T) {
	ks, err := keyspace.New(keyspace.Options{Databases: 1})
	require.NoError(t, err)
	defer ks.Close()
	l := &countingLocker{}
	keys, err := (&Indexes{KS: ks}).Find(t.Context(), l, 0, nil, nil)
	require.NoError(t, err)
	require.Empty(t, keys)
	require.Equal(t, 1, l.waits)
}
