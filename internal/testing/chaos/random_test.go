//go:build oracle

package chaos

import (
	"cmp"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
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

// measurement skips the test unless the variable is set. Its result depends on the speed of the machine.
func measurement(t *testing.T, variable string) {
	t.Helper()
	if os.Getenv(variable) == "" {
		t.Skip("a measurement: set " + variable)
	}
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
// The cluster has the default mode, and its clients trust every reply. With DURABILITY=async, they only count what goes
// wrong. DURABILITY=wait is asynchronous too, but the clients use WAIT. That is the default for other servers.
func TestRandom(t *testing.T) {
	testrun.Tier3(t)
	playRandom(t, randomMode(t), chaosTime(t, 20*time.Second))
}

// randomMode is $DURABILITY, or the default mode of the server.
func randomMode(t *testing.T) string {
	mode := "wait"
	if server(t).Name == ours {
		mode = "sync"
	}
	mode = cmp.Or(os.Getenv("DURABILITY"), mode)
	require.Contains(t, []string{"sync", "async", "wait"}, mode, "DURABILITY")
	return mode
}

// TestAsynchronous keeps every write that WAIT has confirmed.
func TestAsynchronous(t *testing.T) {
	testrun.Tier3(t)
	playRandom(t, "wait", chaosTime(t, 20*time.Second))
}

// TestSynchronous also covers io_uring, where the kernel allows it.
func TestSynchronous(t *testing.T) { playRandom(t, "sync", 12*time.Second, "--io-uring", "auto") }

// TestCompressed plays the scenes with data that fits only when it is compressed.
func TestCompressed(t *testing.T) {
	testrun.Tier3(t)
	seed, synchronous := fromEnv(t, "SEED", 72), randomMode(t) == "sync"
	t.Logf("SEED=%d", seed)
	c := Start(t, Plan{
		Server: server(t), Primaries: 3, Replicas: 1, Timeout: time.Second, Apart: true, Compression: true,
		Args: persistenceArgs(synchronous), Synchronous: synchronous, Plain: synchronous,
	})
	c.playScript(NewScript(seed), chaosTime(t, 45*time.Second))
}

// persistenceArgs leaves a synchronous cluster with its defaults, and gives any other an AOF.
func persistenceArgs(synchronous bool) []string {
	if synchronous {
		return nil
	}
	return []string{"--appendonly", "yes"}
}

func playRandom(t *testing.T, mode string, length time.Duration, args ...string) {
	seed := fromEnv(t, "SEED", 72)
	t.Logf("SEED=%d", seed)
	c := Start(t, Plan{
		Server: server(t), Primaries: 3, Replicas: int(fromEnv(t, "REPLICAS", 1+seed%2)), Timeout: time.Second, Apart: true, Eviction: true,
		Args: append(args, persistenceArgs(mode == "sync")...), Synchronous: mode == "sync", Plain: mode != "wait",
	})
	c.playScript(NewScript(seed), length)
}

// playScript plays scenes until the time is over.
func (c *Cluster) playScript(script *Script, length time.Duration) {
	var total Report
	for began := time.Now(); time.Since(began) < length; {
		scene, shard := script.Next(len(c.Shards))
		if c.Plain && scene.Name == takeover {
			continue
		}
		total.addWrites(c.playUnderLoad(scene, shard))
	}
	c.t.Logf("%d scenes; %s; exercised: %+v", c.loads, &total, total.Coverage)
}

// playUnderLoad plays a scene with a load of its own. Plain clients of an asynchronous cluster only count what goes wrong.
func (c *Cluster) playUnderLoad(scene Scene, shard int) *Report {
	newLoad, lossy := c.WideLoad, c.Plain && !c.Synchronous
	if lossy { // the other workloads stop at the first loss
		newLoad = c.Load
	}
	load := newLoad()
	c.Wait(0.3)        // so that the fault finds data of each workload
	if c.Synchronous { // scenes count on a replica that can be elected
		c.AwaitWhole()
	}
	c.Play(scene, shard)
	r := load.End()
	if !lossy {
		r.MustHold()
	}
	return r
}
