//go:build oracle

package chaos

import (
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fromEnv is a number of the environment.
func fromEnv(t *testing.T, name string, otherwise uint64) uint64 {
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(text, 10, 64)
	require.NoError(t, err, name)
	return n
}

// chaosTime is $CHAOSTIME.
func chaosTime(t *testing.T, otherwise time.Duration) time.Duration {
	text := os.Getenv("CHAOSTIME")
	if text == "" {
		return otherwise
	}
	length, err := time.ParseDuration(text)
	require.NoError(t, err)
	return length
}

// TestRandom plays scenes in the order of $SEED for $CHAOSTIME. Each has a load of its own, so that what is broken has one cause.
func TestRandom(t *testing.T) {
	seed, length := fromEnv(t, "SEED", 72), chaosTime(t, 20*time.Second)
	t.Logf("SEED=%d", seed)
	c := Start(t, Plan{Server: server(t), Primaries: 3, Replicas: int(fromEnv(t, "REPLICAS", 1+seed%2)), Timeout: time.Second, Apart: true, Eviction: true, Args: []string{"--appendonly", "yes"}})
	script := NewScript(seed)
	var total Report
	for began := time.Now(); time.Since(began) < length; {
		load := c.WideLoad()
		c.Wait(0.3) // so that the fault finds data of each workload
		c.Play(script.Next(len(c.Shards)))
		r := load.End()
		r.MustHold()
		total.addWrites(r)
	}
	t.Logf("%d scenes; writes lost: %s; exercised: %+v", c.loads, total.losses(), total.Coverage)
}
