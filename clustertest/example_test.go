package clustertest_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"clusternode/clustertest"

	"github.com/redis/go-redis/v9"
)

// A client goes on while the primary of its keys dies.
func Example() {
	t := newT() // in a test: its *testing.T
	defer t.end()

	c := clustertest.Start(t, clustertest.Options{Primaries: 3, Replicas: 1, NodeTimeout: 5 * time.Second})
	client := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: c.Addrs(), MaxRedirects: 100, DialerRetries: 1,
		ClusterStateReloadInterval: 100 * time.Millisecond, // who died sends no MOVED
	})
	defer client.Close()
	ctx := context.Background()

	client.Set(ctx, "greeting", "hello", 0)
	c.AwaitWhole() // the replica has it, too
	old := c.Owner("greeting")
	old.Kill()
	c.AwaitFailover(old)
	fmt.Println(client.Get(ctx, "greeting").Val())

	old.Restart()
	c.AwaitWhole()
	fmt.Println("the old primary is a replica:", c.Owner("greeting") != old)
	// Output:
	// hello
	// the old primary is a replica: true
}

// Nobody misses a write while slots move.
func ExampleCluster_MoveSlots() {
	t := newT()
	defer t.end()

	c := clustertest.Start(t, clustertest.Options{Primaries: 3, NodeTimeout: 15 * time.Second})
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.Addrs()})
	defer client.Close()
	ctx := context.Background()

	for i := range 1000 {
		client.Set(ctx, fmt.Sprint("key:", i), i, 0)
	}
	nodes := c.Nodes()
	c.MoveSlots(nodes[0], nodes[1], 200)
	sum := 0
	for i := range 1000 {
		n, _ := client.Get(ctx, fmt.Sprint("key:", i)).Int()
		sum += n
	}
	fmt.Println(sum)
	// Output: 499500
}

// testT is what an example has in place of a *testing.T.
type testT struct{ cleanups []func() }

func newT() *testT { return new(testT) }

func (t *testT) Helper()             {}
func (t *testT) Logf(string, ...any) {}
func (t *testT) Failed() bool        { return false }
func (t *testT) Cleanup(f func())    { t.cleanups = append(t.cleanups, f) }
func (t *testT) Fatalf(format string, args ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", args...)
	panic("the example does not work")
}

func (t *testT) end() {
	for i := len(t.cleanups) - 1; i >= 0; i-- {
		t.cleanups[i]()
	}
}
