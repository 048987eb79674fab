package cli

import (
	"clusternode/internal/admin/scale"
	"clusternode/internal/admin/topology"
)

const autopilotArgs = "status|pause|resume HOST:PORT"

var autopilotSubcommand = subcommand{
	name: "autopilot", args: autopilotArgs, least: 2, most: 2,
	summary: "Show, pause or resume the autopilot",
	description: `"status" shows the goal of the autopilot, what it is doing and why, and what it
waits for, as HOST:PORT knows it.

"pause" stops it from starting further steps, until "resume". Failovers
continue. Pause it before you move slots or replicas by hand. It also pauses by
itself after three steps have failed in a row. See docs/operate/autopilot.md.`,
	example: "clusternode cluster autopilot status 10.0.0.1:7000\n" +
		"clusternode cluster autopilot pause 10.0.0.1:7000",
	run: runAutopilot,

	addressLast: true,
	split:       aroundAction(action{name: "status"}, action{name: "pause"}, action{name: "resume"}),
}

func runAutopilot(s *session) (any, error) {
	action := s.args[0]
	if action != "status" && action != "pause" && action != "resume" {
		return nil, topology.Usagef("usage: clusternode cluster autopilot %s", autopilotArgs)
	}
	c, err := scale.Connect(&s.Access, s.args[1])
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if action != "status" {
		if err := c.Pause(action == "pause"); err != nil {
			return nil, err
		}
	}
	for _, line := range c.Status().Describe() {
		s.out.sayf("%s", line)
	}
	return c.Status(), nil
}
