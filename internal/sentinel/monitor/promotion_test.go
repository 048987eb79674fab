package monitor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// restartEmpty restarts a node that has no persistence.
func (n *node) restartEmpty() {
	n.kill()
	n.offset, n.replID, n.previousReplID, n.loading = 0, n.w.newID(), "", false
	n.start()
}

func TestSlowPromotionHasOneLeader(t *testing.T) {
	for seed := range uint64(10) {
		w := deploy(t, seed, threeHosts)
		w.nodes[1].loading, w.nodes[2].loading = true, true
		w.nodes[0].kill()
		w.run(5000)
		require.Len(t, w.events("+elected-leader"), 1)
	}
}
