//go:build oracle

package chaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

const eventsPerMonth = 12

// passing are the findings that are true while a node is down, cut off or catching up. In a month, any other is false.
var passing = []health.Kind{
	health.Unreachable, health.Uncovered, health.Disagreement, health.ClusterDown, health.BusLinkDown,
	health.LinkDown, health.Syncing, health.NotInSync, health.NoReplica, health.SingleCopy, health.Durability,
	health.Loading, health.Recovering, health.ReplacedNode, health.VoterUnreachable, health.AutopilotWaiting,
	health.ProxyLinkDown, health.Lagging, health.CPUStarved,
}

// month is a cluster that follows the production page, and its operator.
type month struct {
	*site
	rand     *rand.Rand
	replicas int
	members  []string // the hosts that should have a node
	load     *monthLoad

	// About the present event.
	actions int
	found   map[health.Kind]string // what check has reported
}

// monthReport is what `cluster check --json` prints.
type monthReport struct {
	Nodes              []topology.NodeReport
	Problems, Warnings []topology.Problem
	Autopilot          topology.Autopilot
	Error              string
}

// TestMonths plays $MONTHS months, with seeds from $SEED upwards. $EVENTS is a pattern for the names of the events.
func TestMonths(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	first := fromEnv(t, "SEED", 1)
	for i := range fromEnv(t, "MONTHS", 1) {
		t.Run(fmt.Sprint("SEED=", first+i), func(t *testing.T) {
			t.Parallel()
			newMonth(t, uint64(first+i)).play()
		})
	}
}

// newMonth sets up six hosts. Every third month has two replicas, and every fourth has host names.
func newMonth(t *testing.T, seed uint64) *month {
	m := &month{rand: rand.New(rand.NewPCG(seed, 90)), replicas: 1}
	domain := ""
	if seed%4 == 0 {
		domain = "month.test"
	}
	if seed%3 == 0 {
		m.replicas = 2
	}
	m.site = newSite(t, 6, domain)
	m.setUp(fmt.Sprint("--replicas ", m.replicas))
	m.members = slices.Clone(m.hosts)
	m.load = m.startLoad(m.members)
	return m
}

func (m *month) play() {
	events := slices.DeleteFunc(slices.Clone(monthEvents), func(e monthEvent) bool {
		return e.replicas > m.replicas || !regexp.MustCompile(os.Getenv("EVENTS")).MatchString(e.name)
	})
	require.NotEmpty(m, events, "EVENTS")
	for range eventsPerMonth {
		e := events[m.rand.IntN(len(events))]
		m.load.awaitWrites(new(slots.Set))
		m.load.takePause()
		m.actions, m.found = 0, map[health.Kind]string{}
		began := time.Now()
		m.Logf("%s %s begins", began.Format("15:04:05.000"), e.name)
		e.happen(m)
		m.settle()
		m.load.awaitWrites(new(slots.Set))
		acknowledged, lost := m.load.count()
		m.Logf("month: %s: %.1f s without service, %d actions, clean after %.0f s, lost %d of %d writes; "+
			"check reported %v", e.name, m.load.takePause().Seconds(), m.actions, time.Since(began).Seconds(), lost, acknowledged,
			slices.Sorted(maps.Keys(m.found)))
		require.Zero(m, lost, "acknowledged writes are lost")
		require.LessOrEqual(m, m.actions, e.actions)
		for kind, text := range m.found {
			if !slices.Contains(passing, kind) && !slices.Contains(e.causes, kind) {
				m.Errorf("a false finding: %s: %s", kind, text)
			}
		}
	}
	m.requireCurrentFiles()
}

// check runs `cluster check`, and notes its findings.
func (m *month) check() (r monthReport) {
	m.Helper()
	output, _ := m.shell("clusternode cluster check --json 2>/dev/null") // It fails if it finds a problem.
	require.NoError(m, json.NewDecoder(strings.NewReader(output)).Decode(&r), output)
	for _, p := range slices.Concat(r.Problems, r.Warnings) {
		m.found[p.Kind] = p.Text
	}
	return r
}

// settle waits, without any action, until check has nothing to report.
func (m *month) settle() {
	m.Helper()
	require.NoError(m, poll.Every(500*time.Millisecond, poll.Limit).Wait(func() error {
		r := m.check()
		if len(r.Problems)+len(r.Warnings) > 0 || r.Autopilot.State != "idle" || len(r.Nodes) != len(m.members) {
			return fmt.Errorf("check never cleared: %v %v, %d nodes; %s",
				r.Problems, r.Warnings, len(r.Nodes), r.Autopilot.Activity())
		}
		return nil
	}))
}

// act runs commands of the operator, and counts them.
func (m *month) act(commands string) string {
	m.Helper()
	m.actions += 1 + strings.Count(strings.ReplaceAll(commands, "&&\n", ""), "\n")
	return m.must(commands)
}

// requireCurrentFiles requires that no node's file names a host that has gone, and that the profile has all members.
func (m *month) requireCurrentFiles() {
	m.Helper()
	poll.Equal(m.T, "", func() string {
		for _, host := range m.members {
			conf := m.read(m.folder(host) + "clusternode.conf")
			for _, other := range m.hosts {
				if !slices.Contains(m.members, other) && strings.Contains(conf, other+":6379") {
					return host + " still has the seed " + other
				}
			}
		}
		return ""
	})
	for _, host := range m.members {
		require.Contains(m, m.read("prod/profile"), host+":6379")
	}
}
