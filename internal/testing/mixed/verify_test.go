//go:build integration && !race

package mixed

import (
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/compare"
	"clusternode/internal/admin/topology"
)

func (n *nodes) verify(timeout time.Duration) (*compare.VerifyResult, error) {
	o := compare.VerifyOptions{Address: n.primary.Addr, Timeout: timeout, Waiting: func(error) {}}
	return compare.Verify(topology.Access{Ctx: n.t.Context()}, o)
}

// verifyDuring runs `cluster verify` repeatedly during a round, and returns how often it finished. The random commands
// may prevent a verdict, but must not cause a false alarm.
func (n *nodes) verifyDuring(round func()) (verified int) {
	done := make(chan struct{})
	defer func() { <-done }()
	go func() {
		defer close(done)
		for end := time.Now().Add(roundTime); time.Now().Before(end); time.Sleep(roundTime / 10) {
			if r, err := n.verify(roundTime); err == nil {
				assert.Zero(n.t, r.Count(compare.Different), "%s", describe(r))
				verified += r.Count(compare.Equal)
			}
		}
	}()
	round()
	<-done
	return verified
}

func (n *nodes) requireVerified() {
	r, err := n.verify(patience)
	require.NoError(n.t, err)
	require.True(n.t, r.Equal, describe(r))
}

func describe(r *compare.VerifyResult) (text string) {
	for _, replica := range r.Replicas {
		text += string(replica.Status) + " " + replica.Reason
		for _, d := range replica.Differences {
			text += "\n" + d.KeyText()
		}
	}
	return text
}
