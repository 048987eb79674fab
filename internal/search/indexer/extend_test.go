package indexer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// The extension cannot end while the slot of k1 is locked.
func TestQueriesBypassAnExtension(t *testing.T) {
	testrun.Tier2(t)
	f := newFixture(t, 0)
	f.write("k1", "1")
	f.read(Scope{})
	oldFields := Scope{UsesOnly: func(fields int) bool { return fields >= 1 }}
	f.locked(func() {
		f.define("i", "PREFIX 1 k SCHEMA n NUMERIC n AS again NUMERIC")
		f.write("k2", "2")
		require.Equal(t, numbers{"k1": 1, "k2": 2}, f.read(oldFields))
		for _, scope := range []Scope{{}, {UsesOnly: func(fields int) bool { return fields >= 2 }}} {
			_, err := f.Open(expired(), scope, "i")
			require.ErrorContains(t, err, "being built")
		}

		f.define("i", "PREFIX 1 k SCHEMA n NUMERIC n AS again NUMERIC n AS words TEXT")
		require.Equal(t, numbers{"k1": 1, "k2": 2}, f.read(oldFields))
		status, _ := f.Status(0, "i")
		require.True(t, status.Indexing)
	}, "k1")
	r, err := f.Open(t.Context(), Scope{}, "i")
	require.NoError(t, err)
	defer r.Close()
	require.EqualValues(t, 2, r.View().Info().Documents)
	poll.Until(t, func() bool { return f.Totals().Building == 0 })
}
