package tenant

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSteadyPublisherDoesNotOverflowASlowLink(t *testing.T) {
	const limit, message = 32 << 20, 1_000_000
	noisy, quiet := Connection{tenant: new(Tenant)}, Connection{tenant: new(Tenant)}
	queued, now := 0.0, int64(time.Second)
	for range 100 {
		now += int64(100 * time.Millisecond)
		if noisy.AdmitMessage(message, queued/limit, now) {
			queued += message
		}
	}
	require.Less(t, queued, float64(limit))
	require.True(t, quiet.AdmitMessage(100, queued/limit, now))
}
