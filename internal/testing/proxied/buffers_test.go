//go:build integration

package proxied

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// All clients share one buffer pool. Each stops within a request, with unread replies, while the others run.
func TestClientsGetOnlyTheirOwnBytes(t *testing.T) {
	t.Parallel()
	c := form(t, 3, "--appendonly", "yes")
	r := rand.New(rand.NewPCG(1, 1))
	clients := make([]struct {
		*conn
		unsent []byte
		values []string
	}, 8)
	for i := range clients {
		clients[i].conn = c[0].client(0)
	}
	for round := range 400 {
		i := r.IntN(len(clients))
		k := &clients[i]
		require.NoError(t, k.SendRaw(k.unsent))
		for _, want := range k.values {
			require.Equal(t, "+OK", k.next())
			got, err := k.Receive()
			require.NoError(t, err)
			require.True(t, got.Str == want, "client %d got a wrong value in round %d", i, round)
		}
		k.values = nil
		var pipeline []byte
		for j := range 1 + r.IntN(20) {
			key := fmt.Sprintf("%d:%d", i, j)
			value := strings.Repeat(fmt.Sprintf("%s:%d ", key, round), r.IntN(2<<r.IntN(16)))
			pipeline = testserver.AppendCommand(pipeline, "SET", key, value)
			pipeline = testserver.AppendCommand(pipeline, "GET", key)
			k.values = append(k.values, value)
		}
		cut := r.IntN(len(pipeline))
		require.NoError(t, k.SendRaw(pipeline[:cut]))
		k.unsent = pipeline[cut:]
	}
}
