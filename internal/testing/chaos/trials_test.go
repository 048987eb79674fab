//go:build oracle

package chaos

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"
)

// trial is a way for primaries to go away, measured again and again.
type trial struct {
	name                string
	primaries, replicas int
	often               int                                            // times as often as the others; then only with the shortest timeout, which plays no part
	at                  func(c *Cluster, l *Load, i int) time.Duration // the i-th time
}

var trials = []trial{
	{"a primary of 3, a replica each", 3, 1, 1, crashes(1)},
	{"a primary of 3, two replicas each", 3, 2, 1, crashes(1)},
	{"two primaries of 5 at once, a replica each", 5, 1, 1, crashes(2)},
	{"a primary cut off for 0.7 timeouts, a replica each", 3, 1, 1, isCutOff},
	{"CLUSTER FAILOVER, a replica each", 3, 1, 10, handsOver},
}

// crashes kills so many primaries, another shard's each time.
func crashes(many int) func(*Cluster, *Load, int) time.Duration {
	return func(c *Cluster, l *Load, i int) time.Duration {
		var victims []*Node
		for k := range many {
			victims = append(victims, c.Shards[(i*many+k)%len(c.Shards)].Primary())
		}
		took := l.FailoverTime(victims...)
		for _, n := range victims {
			n.Restart()
		}
		return took
	}
}

// isCutOff cuts a primary off for less than it takes to replace it, and measures the longest time without a write in any shard, until long
// after.
func isCutOff(c *Cluster, l *Load, i int) time.Duration {
	pauses := func() (longest time.Duration) {
		for _, items := range l.lists {
			longest = max(longest, items.pulse.pause())
		}
		return longest
	}
	pauses()
	c.Isolate(c.Shards[i%len(c.Shards)].Primary())
	c.Wait(0.7)
	c.Heal()
	c.Wait(3)
	return pauses()
}

// handsOver has a replica take over by request, and measures how long no write was acknowledged.
func handsOver(c *Cluster, l *Load, i int) time.Duration {
	s := c.Shards[i%len(c.Shards)]
	pulse := &l.lists[s.index].pulse
	pulse.pause()
	s.Replica().TakeOver("")
	c.AwaitWhole()
	return pulse.pause()
}

// TestFailoverTimes prints how long the slots of a primary had nobody who takes writes. $TRIALS is how often each way is tried with each
// cluster-node-timeout. CLUSTER FAILOVER is tried ten times as often.
func TestFailoverTimes(t *testing.T) {
	measurement(t, "TRIALS")
	many := int(fromEnv(t, "TRIALS", 0))
	timeouts := []time.Duration{time.Second, 2 * time.Second, 5 * time.Second}
	bin, synchronous := server(t), os.Getenv("DURABILITY") == "sync"
	fmt.Printf("\n| %s | node timeout | times | median | worst | median / timeout | worst / timeout | acknowledged writes lost |\n| --- | --- | --- | --- | --- | --- | --- | --- |\n", bin.Name)
	for _, tr := range trials {
		for _, timeout := range timeouts {
			if tr.often > 1 && timeout != timeouts[0] {
				continue
			}
			t.Run(fmt.Sprintf("%s %s", tr.name, timeout), func(t *testing.T) {
				c := Start(t, Plan{Server: bin, Primaries: tr.primaries, Replicas: tr.replicas, Timeout: timeout, Apart: true, Synchronous: synchronous, Plain: synchronous})
				l := c.Load()
				var took []time.Duration
				for i := range many * tr.often {
					took = append(took, tr.at(c, l, i))
					c.AwaitWhole()
				}
				r := l.End()
				slices.Sort(took)
				c.tell("sorted: %v", took)
				median, worst := took[len(took)/2], took[len(took)-1]
				fmt.Printf("| %s | %s | %d | %s | %s | %.2f | %.2f | %s |\n", tr.name, timeout, len(took), median.Round(time.Millisecond), worst.Round(time.Millisecond),
					median.Seconds()/timeout.Seconds(), worst.Seconds()/timeout.Seconds(), r.losses())
				r.MustHold()
			})
		}
	}
}
