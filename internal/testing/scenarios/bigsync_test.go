//go:build oracle

package scenarios

import (
	"strconv"
	"testing"

	"clusternode/internal/testing/testrun"
)

// TestBigSync synchronizes many keys of every type and encoding, spread over databases, and keeps writing meanwhile; DEBUG
// DIGEST is equal in the end. $SYNC_KEYS says how many; a million is the figure to show, CI takes fewer.
func TestBigSync(t *testing.T) {
	testrun.Tier3(t)
	keys := envNumber(t, "SYNC_KEYS", testrun.Count(10_000, 30_000))
	seed := envNumber(t, "SEED", 72)
	for _, diskless := range []string{"yes", "no"} {
		t.Run("diskless "+diskless, func(t *testing.T) {
			forPairs(t, everyPair, func(t *testing.T, p pair) {
				primary := p.startPrimary(t, "--repl-diskless-sync", diskless, "--client-output-buffer-limit", "replica 0 0 0")
				replica := p.startReplica(t, "--repl-diskless-load", map[string]string{"yes": "swapdb", "no": "disabled"}[diskless])
				later := func(name string) bool { return name == ours || name == "redis8" }
				fill(t, primary, mixed{keys: keys, seed: uint64(seed), databases: 3, fieldTTL: later(p.primary.Name) && later(p.replica.Name)})
				primary.do("DEBUG", "POPULATE", strconv.Itoa(keys/10), "populated", "100")
				w := primary.writing(func(i int64) []string { return []string{"SET", "key:" + strconv.FormatInt(i*7, 10), "changed"} })
				replica.do("REPLICAOF", "127.0.0.1", primary.port())
				replica.linked()
				w.goesOn(10)
				w.stop()
				same(primary, replica)
			})
		})
	}
}
