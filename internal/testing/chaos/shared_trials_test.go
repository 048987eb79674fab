//go:build oracle

package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sharedstate"
	"clusternode/internal/testing/testserver"
)

// The measurements of the shared state. They run only with $TRIALS.

// The large state: its users, its libraries and the bytes of each library.
const manyUsers, manyLibraries, libraryBytes = 1000, 100, 10_000

func sharedTrials(t *testing.T) int {
	measurement(t, "TRIALS")
	return int(fromEnv(t, "TRIALS", 0))
}

// fillShared creates the large state in one change, and waits until all nodes have it.
func (c *Cluster) fillShared() {
	n := c.Shards[0].Primary()
	n.insist(setUser("model")...)
	state, err := sharedstate.Decode([]byte(n.Do("CLUSTER", "SHARED", "DUMP").Str))
	c.must(err)
	model, _ := state.Get(sharedstate.User, "model")
	var changes []sharedstate.Change
	for i := range manyUsers {
		name := fmt.Sprint("many", i)
		changes = append(changes, sharedstate.Change{Kind: sharedstate.User, Name: name, Value: strings.ReplaceAll(model, "model", name)})
		if i < manyLibraries {
			changes = append(changes, sharedstate.Change{Kind: sharedstate.Library, Name: name, Value: libraryCode(name, libraryBytes)})
		}
	}
	state, err = state.With(changes...)
	c.must(err)
	n.Do("CLUSTER", "SHARED", "RESTORE", string(state.Encode()))
	c.until("equal shared state", c.sharedPending)
	c.AwaitWhole()
}

func medianAndWorst(took []time.Duration) string {
	slices.Sort(took)
	return fmt.Sprintf("%d trials, median %s, worst %s", len(took), took[len(took)/2].Round(100*time.Microsecond), took[len(took)-1].Round(100*time.Microsecond))
}

// TestSharedSpreadTime prints the time from sending a change until it is acknowledged and has been seen in effect on
// each of 30 nodes, with an almost empty and with a large state.
func TestSharedSpreadTime(t *testing.T) {
	trials := sharedTrials(t)
	c := Start(t, Plan{Server: server(t), Primaries: 15, Replicas: 1, Timeout: 5 * time.Second, Voters: 3, Args: sharingArgs})
	c.awaitSwitches()
	var conns []*testserver.Conn
	for _, n := range c.Nodes {
		conn, err := n.Dial()
		require.NoError(t, err)
		defer conn.Close()
		conns = append(conns, conn)
	}
	serial := firstSetting
	measure := func(state string) {
		for _, kind := range []string{"setting", "user", "library"} {
			var took []time.Duration
			for i := range trials {
				serial++
				name, via := fmt.Sprint("timed", serial), c.Shards[i%len(c.Shards)].Primary()
				change, query := setUser(name), []string{"ACL", "GETUSER", name}
				seen := func(v reply) bool { return len(v.Elems) > 0 }
				switch kind {
				case "setting":
					change, query = []string{"CLUSTER", "CONFIG", "SET", sharedSetting, strconv.Itoa(serial)}, []string{"CONFIG", "GET", sharedSetting}
					seen = func(v reply) bool { return v.Elems[1].Str == strconv.Itoa(serial) }
				case "library":
					change, query = []string{"FUNCTION", "LOAD", libraryCode(name, libraryBytes)}, []string{"FUNCTION", "LIST", "LIBRARYNAME", name}
				}
				began := time.Now()
				via.Do(change...)
				for at := 0; at < len(conns); {
					v, err := conns[at].Do(query...)
					require.NoError(t, err)
					require.Less(t, time.Since(began), Patience, "%s replies %v", c.Nodes[at], v)
					if seen(v) {
						at++
					} else {
						time.Sleep(time.Millisecond)
					}
				}
				took = append(took, time.Since(began))
			}
			fmt.Printf("a %s reaches %d nodes, %s: %s\n", kind, len(c.Nodes), state, medianAndWorst(took))
		}
	}
	measure("small state")
	c.fillShared()
	measure(fmt.Sprintf("%d users and %d libraries", manyUsers, manyLibraries))
}

// TestSharedFailoverTime prints the time from kill -9 of a primary to its shard's next write, as TestShortFailover does,
// with sharing off and with a large state. $NODETIMEOUT is 200 by default.
func TestSharedFailoverTime(t *testing.T) {
	trials, timeout := sharedTrials(t), time.Duration(fromEnv(t, "NODETIMEOUT", 200))*time.Millisecond
	for _, shared := range []bool{false, true} {
		state, args := "nothing shared", sharingArgs[:2] // the secret
		if shared {
			state, args = fmt.Sprintf("%d users and %d libraries", manyUsers, manyLibraries), sharingArgs
		}
		t.Run(state, func(t *testing.T) {
			c := Start(t, Plan{Server: server(t), Primaries: 3, Replicas: 1, Timeout: timeout, Voters: 3, Args: args})
			if shared {
				c.awaitSwitches()
				c.fillShared()
			}
			var took []time.Duration
			for i := range trials {
				s := c.Shards[i%len(c.Shards)]
				old := s.Primary()
				took = append(took, s.timeKill(old))
				old.Restart()
				c.AwaitWhole()
			}
			fmt.Printf("failover at a timeout of %s, %s: %s\n", timeout, state, medianAndWorst(took))
		})
	}
}
