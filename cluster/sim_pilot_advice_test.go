package cluster

import (
	"errors"
	"regexp"
	"time"

	"clusternode/internal/autopilot"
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
	{regexp.MustCompile(`^paused`), func(m *Machine, _ string) error { return m.PauseAutopilot(m.now, false) }},
}

// followAdvice runs the command that a node's status names on that node, and reports whether there was one. It must succeed.
func (s *sim) followAdvice(n *simNode) bool {
	a := n.view.Autopilot()
	for _, advice := range pilotAdvice {
		match := advice.pattern.FindStringSubmatch(a.State + " " + a.WaitsFor)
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
