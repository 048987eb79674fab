//go:build oracle

package chaos

import (
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// TestRestarts plays each kind of round once, and then goes on for $CHAOSTIME. $DURABILITY selects one of the modes,
// and $CHANGE one kind of round.
func TestRestarts(t *testing.T) {
	seed, kinds := fromEnv(t, "SEED", 72), Changes()
	if only := os.Getenv("CHANGE"); only != "" {
		require.Contains(t, kinds, only, "CHANGE")
		kinds = []string{only}
	}
	for _, mode := range []string{"sync", "async"} {
		if only := strings.Replace(os.Getenv("DURABILITY"), "wait", "async", 1); only != "" && only != mode {
			continue
		}
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			t.Logf("SEED=%d", seed)
			c := Start(t, Plan{
				Server: server(t), Primaries: 3, Replicas: 2, Timeout: time.Second, Synchronous: mode == "sync", Settings: true,
				Args: []string{"--cluster-allow-replica-migration", "no"},
			})
			r, rng := NewRestarts(c, seed), rand.New(rand.NewPCG(seed, 0))
			length, rounds := chaosTime(t, time.Duration(testrun.Count(0, 5))*time.Minute), 0
			for began := time.Now(); rounds == 0 || time.Since(began) < length; {
				for _, i := range rng.Perm(len(kinds)) {
					r.Play(kinds[i])
					rounds++
				}
			}
			require.Positive(t, r.Checked)
			t.Logf("%d rounds; none of %d acknowledged writes was lost", rounds, r.Checked)
		})
	}
}

func TestMissingFrom(t *testing.T) {
	require.Empty(t, missingFrom([]string{"1", "2", "3"}, []string{"1", "3"}))
	require.Equal(t, []string{"2"}, missingFrom([]string{"1", "3"}, []string{"1", "2", "3"}))
	require.Equal(t, []string{"2"}, missingFrom([]string{"2", "1"}, []string{"1", "2"}))
}
