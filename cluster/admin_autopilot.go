package cluster

import (
	"slices"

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
func (ap *pilot) checkPilot() error {
	switch {
	case ap.doc.pilot.on:
		return nil
	case ap.cfg.Autopilot.Mode != AutopilotOff && ap.pilotWaitsFor() != "":
		return Error("ERR The autopilot has not started. It is waiting for " + ap.pilotWaitsFor())
	}
	return errPilotOff
}

// scale implements Machine.Scale.
func (ap *pilot) scale(r autopilot.Request) error {
	state := ap.autopilotState(&ap.doc.pilot)
	if err := ap.checkPilot(); err != nil {
		return err
	}
	goal, err := ap.rescale(&state, r)
	switch {
	case err != nil:
		return err
	case slices.Equal(appendGoal(nil, &goal), appendGoal(nil, &state.Goal)):
		return nil
	}
	return ap.requestPilot(&pilotMessage{step: pilotScale, goal: goal})
}

// rescale implements Machine.Rescale.
func (ap *pilot) rescale(state *autopilot.State, r autopilot.Request) (autopilot.Goal, error) {
	if err := ap.checkPilot(); err != nil {
		return autopilot.Goal{}, err
	}
	r.Forgotten = slices.DeleteFunc(slices.Clone(r.Remove), func(id string) bool { return !ap.members[id].Forgotten })
	goal, err := autopilot.Rescale(state, r, state.Voters)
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

// pauseAutopilot implements Machine.PauseAutopilot.
func (ap *pilot) pauseAutopilot(pause bool) error {
	if err := ap.checkPilot(); err != nil || pause == (ap.doc.pilot.paused != "") {
		return err
	}
	o := &pilotMessage{step: pilotPause}
	if pause {
		o.text = "An operator has paused it."
	}
	return ap.requestPilot(o)
}

func (ap *pilot) requestPilot(o *pilotMessage) error {
	o.number = ap.doc.version
	if ap.tellLeader(o); !ap.listsAgree((*node).reachable) {
		return &AutopilotPending{"a majority of the voters to respond"}
	}
	return &AutopilotPending{"the voters to commit it"}
}

// stepPilotRequest ignores a request for another version, as stepRequest does.
func (ap *pilot) stepPilotRequest(o *pilotMessage) {
	if o.number != ap.doc.version || !ap.voters.mayPropose() || !fitsDocument(&o.goal) {
		return
	}
	next := ap.doc.next()
	p := &next.pilot
	if p.settled, p.waitsFor = false, ""; o.step == pilotScale {
		p.goal = o.goal
	} else {
		p.paused, p.failures = o.text, 0
	}
	ap.voters.proposeDocument(next)
}
