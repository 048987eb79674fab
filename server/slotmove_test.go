package server

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

// TestHolds: what waits for slots that change their owner, and what does not.
func TestHolds(t *testing.T) {
	t.Parallel()
	n := startNode(t, false)
	var set slots.Set
	set.Add(n.slotOf("held"))
	release := n.s.slotMoves.holds.Hold(&set)
	c := n.dial()
	require.Equal(t, "+OK", c.do("SET", "free", "1"))
	require.Equal(t, "(null $)", c.do("GET", "held"))
	late := n.dial()
	late.send("SET", "held", "1")
	transaction := n.dial()
	for _, text := range []string{"MULTI", "GET held", "EXEC"} { // it only reads
		transaction.do(strings.Fields(text)...)
	}
	flush := n.dial()
	flush.send("FLUSHALL")
	poll.Until(t, func() bool { return n.s.slotMoves.holds.Lot.Blocked.Load() == 2 })
	require.Equal(t, `$"1"`, c.do("GET", "free"))
	release()
	require.Equal(t, "+OK", late.read())
	require.Equal(t, "+OK", flush.read())

	n.s.slotMoves.holds.Between(nil, &set)
	late.send("GET", "held")
	poll.Until(t, func() bool { return n.s.slotMoves.holds.Lot.Blocked.Load() == 1 })
	n.s.slotMoves.holds.Between(nil, nil)
	require.Equal(t, "(null $)", late.read())
}

// The target of a migration asks its replicas for an acknowledgement, although nothing else wakes their writers.
func TestImportAsksReplicasAtOnce(t *testing.T) {
	t.Parallel()
	n, _, r := startWithSilentReplica(t)
	done := make(chan struct{})
	go func() {
		defer close(done)
		transferHost{n.s}.AwaitReplicas(nil, time.Now().Add(time.Hour))
	}()
	require.Equal(t, "REPLCONF GETACK *", r.command())
	r.ack()
	<-done
}
