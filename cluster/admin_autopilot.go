package cluster

import (
	"slices"
	"time"

	"clusternode/internal/autopilot"
)

const (
	errPilotOff    = Error("ERR The autopilot is not running. Start all nodes with cluster-autopilot yes")
	errPilotVoters = Error("ERR The autopilot needs fixed voters. Restart all nodes without cluster-autopilot first")
	errGoalSize    = Error("ERR Too many nodes would retire at once. Scale in smaller steps")
)

// AutopilotPending is the error of a command that the voters have not committed yet. The call asks for that, so repeat it.
type AutopilotPending struct{ waitsFor string }

func (p *AutopilotPending) Error() string {
	return "ERR The change is not committed, and may still take effect. It is waiting for " + p.waitsFor
}

// checkPilot returns an error unless the autopilot runs.
func (m *Machine) checkPilot() error {
	switch {
	case m.doc.pilot.on:
		return nil
	case m.cfg.Autopilot.Mode != AutopilotOff && m.pilotWaitsFor() != "":
		return Error("ERR The autopilot has not started. It is waiting for " + m.pilotWaitsFor())
	}
	return errPilotOff
}

// Scale changes the goal of the autopilot. It returns nil when the document has it, before the cluster does.
func (m *Machine) Scale(now time.Duration, r autopilot.Request) error {
	state := m.AutopilotState(now)
	if err := m.checkPilot(); err != nil {
		return err
	}
	goal, err := m.Rescale(&state, r)
	switch {
	case err != nil:
		return err
	case slices.Equal(appendGoal(nil, &goal), appendGoal(nil, &state.Goal)):
		return nil
	}
	return m.requestPilot(&pilotMessage{step: pilotScale, goal: goal})
}

// Rescale returns the goal that Scale would commit, or the error that it would return.
func (m *Machine) Rescale(state *autopilot.State, r autopilot.Request) (autopilot.Goal, error) {
	if err := m.checkPilot(); err != nil {
		return autopilot.Goal{}, err
	}
	r.Forgotten = slices.DeleteFunc(slices.Clone(r.Remove), func(id string) bool { return !m.members[id].Forgotten })
	goal, err := autopilot.Rescale(state, r, m.doc.wanted)
	switch {
	case err != nil:
		return goal, Error("ERR " + oneLine(err.Error()))
	case !fitsDocument(&goal):
		return goal, errGoalSize
	}
	return goal, nil
}

func fitsDocument(g *autopilot.Goal) bool {
	return len(g.Retiring) <= maxRetiring && len(appendGoal(nil, g)) <= maxDocument*3/4
}

// PauseAutopilot pauses or resumes the autopilot. A step that is under way completes.
func (m *Machine) PauseAutopilot(now time.Duration, pause bool) error {
	m.at(now)
	if err := m.checkPilot(); err != nil || pause == (m.doc.pilot.paused != "") {
		return err
	}
	o := &pilotMessage{step: pilotPause}
	if pause {
		o.text = "An operator has paused it."
	}
	return m.requestPilot(o)
}

func (m *Machine) requestPilot(o *pilotMessage) error {
	o.number = m.doc.version
	if m.tellLeader(o); !m.listsAgree((*node).reachable) {
		return &AutopilotPending{"a majority of the voters to respond"}
	}
	return &AutopilotPending{"the voters to commit it"}
}

// stepPilotRequest ignores a request for another version, as stepRequest does.
func (m *Machine) stepPilotRequest(o *pilotMessage) {
	if o.number != m.doc.version || !m.mayPropose() || !fitsDocument(&o.goal) {
		return
	}
	next := m.doc.next()
	p := &next.pilot
	if p.settled, p.waitsFor = false, ""; o.step == pilotScale {
		p.goal = o.goal
	} else {
		p.paused, p.failures = o.text, 0
	}
	m.proposeDocument(next)
}
