package tenant

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestConnectionsShareTheRate(t *testing.T) {
	d := New("a", slots.ShardedTenant(0))
	d.RateLimit = 1000
	var r Registry
	r.Apply(State{Tenants: []Definition{d}})
	var clients [10]struct {
		Connection
		wakes    int64
		commands int
	}
	for now := int64(time.Hour); now < int64(time.Hour+10*time.Second); now += int64(100 * time.Microsecond) {
		for i := range clients {
			c := &clients[i]
			if c.wakes > now || !c.Join(r.All()[0], true) {
				continue
			}
			if c.wakes = now + int64(c.Delay(now)); c.wakes == now {
				c.Charge(1, now)
				c.commands++
			}
		}
	}
	for i := range clients {
		require.InDelta(t, 1010, clients[i].commands, 2, "a tenth of ten seconds and of the burst")
		clients[i].Leave()
	}
	require.Zero(t, r.All()[0].Connections()+r.All()[0].Stats.Clients.Load())
}
