//go:build oracle

package chaos

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// sentinelTrial is one row of the results of TestFailoverTimesSentinel.
type sentinelTrial struct {
	name      string
	server    testserver.Binary
	silentDNS bool
	took      []time.Duration
}

// run measures one failover in a new deployment.
func (tr *sentinelTrial) run(t *testing.T) {
	d := Deploy(t, SentinelPlan{Server: tr.server, DownAfter: time.Second, Hostnames: tr.silentDNS})
	if tr.silentDNS {
		d.sentinelDNS.silent.Store(true)
	}
	// The kill falls at a random phase of the PING period (1 s) and the hello period (2 s).
	time.Sleep(time.Second + rand.N(2*time.Second))
	tr.took = append(tr.took, d.FailoverTime(d.Hosts[0]))
}

// TestFailoverTimesSentinel prints the time from kill -9 of a primary to the first write on its successor, for our sentinels and those of
// $AGAINST. In each of $TRIALS rounds, one deployment of each kind runs at the same time.
func TestFailoverTimesSentinel(t *testing.T) {
	measurement(t, "TRIALS")
	own, err := testserver.Ours()
	require.NoError(t, err)
	other, err := testserver.Oracle(cmp.Or(os.Getenv("AGAINST"), "redis"))
	require.NoError(t, err)
	rows := []*sentinelTrial{{name: own.Name, server: own}, {name: own.Name + " with silent DNS", server: own, silentDNS: true}, {name: other.Name, server: other}}
	before := loadAverage(t)
	for round := range fromEnv(t, "TRIALS", 1) {
		var running sync.WaitGroup
		for _, tr := range rows {
			running.Go(func() { t.Run(fmt.Sprintf("%s %d", tr.name, round), tr.run) })
		}
		running.Wait()
	}
	fmt.Printf("\nload average before: %s; after: %s\n", before, loadAverage(t))
	fmt.Print("\n| Sentinels and nodes | Trials | Median (s) | Best (s) | Worst (s) |\n| --- | ---: | ---: | ---: | ---: |\n")
	for _, tr := range rows {
		if n := len(tr.took); n > 0 {
			slices.Sort(tr.took)
			t.Logf("%s: %v", tr.name, tr.took)
			median := (tr.took[(n-1)/2] + tr.took[n/2]) / 2
			fmt.Printf("| %s | %d | %.2f | %.2f | %.2f |\n", tr.name, n, median.Seconds(), tr.took[0].Seconds(), tr.took[n-1].Seconds())
		}
	}
}

// loadAverage returns the machine's load averages over 1, 5 and 15 minutes.
func loadAverage(t *testing.T) string {
	text, err := os.ReadFile("/proc/loadavg")
	require.NoError(t, err)
	return strings.Join(strings.Fields(string(text))[:3], " ")
}
