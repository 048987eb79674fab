package cluster

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"clusternode/internal/autopilot"
	"clusternode/internal/testing/testrun"
)

// pilotAdvice has the commands that the autopilot's status names. id is the last group of the pattern.
var pilotAdvice = []struct {
	pattern *regexp.Regexp
	run     func(m *Machine, id string) error
}{
	{regexp.MustCompile(`--remove (\w{40})`), func(m *Machine, id string) error { return m.Scale(m.now, autopilot.Request{Remove: []string{id}}) }},
	{regexp.MustCompile(`CLUSTER FORGET (\w{40})`), func(m *Machine, id string) error { return m.Forget(m.now, id) }},
	{regexp.MustCompile(`node (\w{40}) .* remove it with CLUSTER FORGET`), func(m *Machine, id string) error { return m.Forget(m.now, id) }},
	{regexp.MustCompile(`with CLUSTER VOTERS FORCE`), func(m *Machine, _ string) error { return m.ForceVoters(m.now) }},
	{regexp.MustCompile(`CLUSTER ACCEPTROLLBACK`), func(m *Machine, _ string) error { return m.AcceptRollback(m.now) }},
	{regexp.MustCompile(`CLUSTER ACCEPTLOSS ([0-9a-f ]+) on`), func(m *Machine, ids string) error {
		return m.AcceptLoss(m.now, strings.Fields(ids))
	}},
	{regexp.MustCompile(`^paused`), func(m *Machine, _ string) error { return m.PauseAutopilot(m.now, false) }},
}

// followAdvice runs the command that a node's status names on that node, and reports whether there was one. It must succeed.
func (s *sim) followAdvice(n *simNode) bool {
	a := n.view.Autopilot()
	for _, advice := range pilotAdvice {
		match := advice.pattern.FindStringSubmatch(a.State + " " + a.WaitsFor + " " + n.view.Durability().WaitsFor)
		if match == nil {
			continue
		}
		s.logf("the operator follows the advice of node %d: %s", n.i, match[0])
		var err error
		s.until(10*time.Second, match[0], func() bool {
			s.call(n, func(m *Machine) { err = advice.run(m, match[len(match)-1]) })
			return !errors.As(err, new(*AutopilotPending)) && !errors.As(err, new(*VotersPending))
		})
		s.must(err)
		return true
	}
	return false
}

func (s *sim) awaitAdvice(text string) {
	s.until(time.Minute, text, func() bool { return strings.Contains(s.running()[0].view.Autopilot().WaitsFor, text) })
}

// TestSimulationPilotAdviceWorks brings about each state in which the status names a command, and runs that command.
// internal/testing/piloted does so for the commands that need real servers.
func TestSimulationPilotAdviceWorks(t *testing.T) {
	testrun.Tier2(t)
	for _, c := range []struct {
		name, zones string
		size        pilotSize
		fault       func(s *sim, primary, replica *simNode)
	}{
		{"a replica is gone", "abcd", pilotSize{1, 1}, func(s *sim, _, r *simNode) {
			again := autopilot.Request{Remove: []string{r.id()}}
			s.crash(r.i)
			s.awaitAdvice("--remove")
			s.awaitGoal(pilotSize{1, 1}, true)
			s.call(s.running()[0], func(m *Machine) { s.must(m.Scale(s.now, again)) })
		}},
		{"a node is gone in a scale-out", "abcab", pilotSize{2, 1}, func(s *sim, _, r *simNode) {
			s.crash(r.i)
			s.scale(2, 1)
			s.awaitAdvice("--remove")
		}},
		{"one of three nodes is gone", "abc", pilotSize{1, 1}, func(s *sim, _, r *simNode) {
			s.crash(r.i)
			s.awaitAdvice("start a new node")
			s.addPods("d")
			s.awaitAdvice("--remove")
		}},
		{"a shard stops and its replica loses its disk", "abc", pilotSize{1, 1}, func(s *sim, p, r *simNode) {
			s.crash(p.i)
			s.loseDisk(r)
			s.endTrouble()
			s.awaitAdvice("the restarted primary")
		}},
		{"a shard stops and its replica is gone", "abcd", pilotSize{1, 1}, func(s *sim, p, r *simNode) {
			s.crash(p.i)
			s.crash(r.i)
			s.start(p.i)
			s.awaitAdvice("the restarted primary")
		}},
		{"two voters lose their disks", "abc", pilotSize{1, 1}, func(s *sim, p, _ *simNode) {
			for _, n := range slices.DeleteFunc(s.running(), func(n *simNode) bool { return n == p }) {
				s.loseDisk(n)
			}
			s.endTrouble()
			s.awaitAdvice("CLUSTER VOTERS FORCE")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			eachSeed(t, func(t *testing.T, seed uint64) {
				s := newPilotSim(t, seed, 1, 1, c.zones)
				s.awaitGoal(pilotSize{1, 1}, false)
				c.fault(s, s.primaryOf(0), s.replicasOf(s.primaryOf(0))[0])
				s.awaitGoal(c.size, true)
			})
		})
	}
}

func TestSimulationPilotAdviceWorksInFormation(t *testing.T) {
	s := newPilotSim(t, 1, 2, 1, "abc")
	s.run(time.Second)
	s.crash(2)
	s.pilots.retired[s.nodes[2]] = true
	s.addPods("ab")
	s.awaitAdvice("remove it with CLUSTER FORGET")
	s.awaitGoal(pilotSize{2, 1}, true)
}
