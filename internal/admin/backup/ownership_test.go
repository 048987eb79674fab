package backup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestCompleteSlots(t *testing.T) {
	type log = map[migration]bool
	at := func(offset, epoch int64, owned string, finished log) *observation {
		set, err := slots.ParseSet(owned)
		require.NoError(t, err)
		return &observation{owned: *set, epoch: epoch, finished: finished, history: "h", offset: offset}
	}
	with := func(history string, o *observation) *observation {
		o.history = history
		return o
	}
	check := func(name, want string, seen ...*observation) {
		got := completeSlots(seen, "h", 100)
		require.Equal(t, want, got.String(), name)
	}
	in := migration{name: "a", operation: "IMPORT", slots: "8-9"}
	out := migration{name: "b", operation: "EXPORT", slots: "8-9"}
	start, returned := at(0, 1, "0-9", nil), log{in: true, out: true}

	check("unchanged", "0-9", start, at(200, 1, "0-9", nil))
	check("about to leave", "0-9", start, at(200, 1, "0-9", log{out: false}))
	check("left", "0-7", start, at(200, 1, "0-7", log{out: true}))
	check("arrived", "0-7", at(0, 1, "0-7", nil), at(200, 2, "0-9", log{in: true}))
	check("returned", "0-7", start, at(200, 3, "0-9", returned))
	check("returned provisionally", "0-7", start, at(200, 1, "0-9", log{in: false, out: true}))
	check("provisional before", "0-7", at(0, 1, "0-9", log{in: false}), at(200, 2, "0-9", log{in: true}))
	check("returned before the snapshot", "0-9", start, at(100, 3, "0-9", returned), at(200, 3, "0-9", returned))
	check("returned, but the replica lags", "0-7", start, at(101, 3, "0-9", returned), at(200, 3, "0-9", returned))
	check("may have returned key by key", "", start, at(200, 3, "0-9", nil))
	check("the log has overflowed", "", at(0, 1, "0-9", log{out: true}), at(200, 3, "0-9", log{in: true}))
	check("an older snapshot", "", at(101, 1, "0-9", nil), at(200, 1, "0-9", nil))
	check("another shard's snapshot", "", with("", at(0, 1, "0-9", nil)), with("other", at(200, 1, "0-9", nil)))
	check("no backlog before", "0-9", with("", at(0, 1, "0-9", nil)), at(200, 1, "0-9", nil))
}
