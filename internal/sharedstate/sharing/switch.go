package sharing

import (
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
)

// The names of the switches.
const (
	UsersSwitch     = "cluster-shared-users"
	FunctionsSwitch = "cluster-shared-functions"
)

// partSwitch is a switch and its part.
type partSwitch struct {
	name    string
	part    Part
	wanted  atomic.Bool           // the node's own value
	failure atomic.Pointer[error] // why the last attempt has not turned it on
}

// Add registers the part of a switch. Call it before Run.
func (s *Service) Add(name string, p Part) { s.switchOf(name).part = p }

// switchOf returns nil for other directives.
func (s *Service) switchOf(name string) *partSwitch {
	if i := slices.IndexFunc(s.switches, func(sw *partSwitch) bool { return sw.name == name }); i >= 0 {
		return s.switches[i]
	}
	return nil
}

// IsOn reports whether a switch is on in a state.
func IsOn(state *sharedstate.State, name string) bool {
	value, _ := state.Get(sharedstate.Setting, name)
	return value == "yes"
}

// pending reports whether the node's own configuration still has to turn the switch on.
func (s *Service) pending(sw *partSwitch, state *sharedstate.State) bool {
	_, decided := state.Get(sharedstate.Setting, sw.name)
	return s.bus != nil && !decided && sw.wanted.Load()
}

// undecided reports whether the switch is pending, or the node has not seen the state of its cluster yet.
func (s *Service) undecided(name string, shared cluster.Shared) bool {
	return s.pending(s.switchOf(name), shared.State) || !shared.Current && shared.StateVersion == 0 && shared.Version != 0
}

// Covers reports whether the commands of a switch must not change this node alone: it is on, or may be soon. It never waits.
func (s *Service) Covers(name string) bool {
	shared := s.Shared()
	return IsOn(shared.State, name) || s.undecided(name, shared)
}

// Await reports whether a switch is on. While that is undecided it waits like Update, and then fails.
func (s *Service) Await(name string) (on bool, err error) {
	began := time.Now()
	for sw := s.switchOf(name); ; {
		shared := s.Shared()
		if !s.undecided(name, shared) {
			return IsOn(shared.State, name), nil
		}
		why, final := s.whyOff(sw, shared)
		if final || !s.pause(began, began.Add(patience)) {
			if !final {
				why = "waiting for " + why
			}
			return false, errtext.Phrase("ERR %s is not in effect yet: %s", name, why)
		}
	}
}

// whyOff says what an undecided switch waits for, or, if final is true, why only an operator can turn it on.
func (s *Service) whyOff(sw *partSwitch, shared cluster.Shared) (why string, final bool) {
	switch voters := s.bus.View().Voters(); {
	case voters.State == "off" && voters.Wanted == 0:
		return "fixed voters, which cluster-voters or CLUSTER VOTERS SET starts", false
	case voters.State == "off" || voters.State == "starting":
		return "the fixed voters to start", false
	case shared.WaitsFor != "":
		return shared.WaitsFor, false
	}
	failure := sw.failure.Load()
	if failure == nil {
		return "the nodes to be compared", false
	}
	if late, ok := errors.AsType[*timeoutError](*failure); ok {
		return late.waitsFor, false
	}
	return withoutCode(*failure), true
}

// turn returns the changes that go with a new value of a switch, besides its own entry.
func (s *Service) turn(end time.Time, sw *partSwitch, on bool, current *sharedstate.State) ([]sharedstate.Change, error) {
	if on == IsOn(current, sw.name) || sw.part == nil {
		return nil, nil
	}
	if !on {
		return sw.part.Switch(false, current, nil)
	}
	nodes, err := s.survey(end)
	if err != nil {
		return nil, err
	}
	return sw.part.Switch(true, current, nodes)
}

// survey returns the inventories of all nodes.
func (s *Service) survey(end time.Time) (nodes []cluster.Inventory, err error) {
	err = s.ask(end, func(m *cluster.Machine, now, since time.Duration) (err error) {
		nodes, err = m.Survey(now, since)
		return err
	})
	return nodes, err
}

// pendingPoll is how often a node looks whether it can turn on a pending switch.
const pendingPoll = 50 * time.Millisecond

// turnOnPending turns on the switches that the node's own configuration asks for, until the node stops.
func (s *Service) turnOnPending() {
	if !slices.ContainsFunc(s.switches, func(sw *partSwitch) bool { return sw.wanted.Load() }) {
		return
	}
	// The random part keeps all nodes from surveying each other at once.
	for delay := pendingPoll; s.sleep(delay + rand.N(delay)); {
		delay = retryEvery
		for _, sw := range s.switches {
			switch state := s.bus.View().Voters().State; {
			case !s.pending(sw, s.Shared().State):
				sw.failure.Store(nil)
			case state != "on" && state != "changing":
				delay = pendingPoll
			default:
				s.turnOn(sw)
			}
		}
	}
}

func (s *Service) turnOn(sw *partSwitch) {
	end := time.Now().Add(patience)
	// A node that does not answer shall not hold up the changes of clients, so the first survey is outside the commit.
	_, err := s.survey(end)
	if err == nil {
		end = time.Now().Add(patience)
		_, err = s.commit(end, func(current *sharedstate.State) ([]sharedstate.Change, error) {
			if !s.pending(sw, current) {
				return nil, nil
			}
			changes, err := s.turn(end, sw, true, current)
			return append(changes, sharedstate.Change{Kind: sharedstate.Setting, Name: sw.name, Value: "yes"}), err
		})
	}
	if err == nil {
		sw.failure.Store(nil)
	} else if before := sw.failure.Swap(&err); before == nil || (*before).Error() != err.Error() {
		s.o.Log.Warning("Cannot turn on %s yet: %s", sw.name, withoutCode(err))
	}
}
