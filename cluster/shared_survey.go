package cluster

import (
	"time"

	"clusternode/internal/sharedstate"
)

// Before users or libraries are shared, one node collects those of all members, so that it can name the differences.

// Inventory is what one node would share.
type Inventory struct {
	ID string
	// Name is the ID with the address.
	Name  string
	State *sharedstate.State
}

type survey struct {
	// This node's own survey.
	id           uint64
	began, again time.Duration
	until        time.Duration
	sums         map[string]sharedstate.Sum
	states       map[sharedstate.Sum]*sharedstate.State
	forTenants   bool

	// Its answers.
	askedForTenants bool
	askers          map[string]surveyor
	asked, answered uint64 // Shared.Surveys, and its value for the inventory
	inventory       *sharedstate.State
}

// surveyor is a node's latest question, and Shared.Surveys after it arrived.
type surveyor struct{ id, serial uint64 }

// tenantsMark is the upper half of the ID of a survey for tenants, which older releases answer like any other.
const tenantsMark = 0x544e4e54

// askForTenants marks all further surveys, because concurrent callers share one.
func (s *survey) askForTenants() {
	if !s.forTenants {
		s.forTenants, s.until = true, 0
	}
}

// surveyPatience is how long SurveyForTenants waits for a connected node, which does not answer while it loads.
const surveyPatience = 2 * time.Second

// runSurvey implements Machine.Survey and SurveyForTenants.
func (sh *sharing) runSurvey(since time.Duration, all bool) (list []Inventory, err error) {
	if err := sh.checkSharing(); err != nil {
		return nil, err
	}
	s := &sh.survey
	if s.began < since || sh.now >= s.until {
		s.id, s.began, s.again = sh.rand.Uint64(), sh.now, 0
		if s.forTenants {
			s.id = tenantsMark<<32 | s.id>>32
		}
		s.sums, s.states = map[string]sharedstate.Sum{}, map[sharedstate.Sum]*sharedstate.State{}
	}
	s.until = sh.now + requestLapse
	if absent := sh.askInventories(); absent != "" && all {
		return nil, &SharedPending{"node " + sh.describe(absent) + " to respond, so that it can be compared: start it, or remove it with CLUSTER FORGET"}
	}
	for _, n := range sh.order {
		sum, answered := s.sums[n.id]
		if !answered {
			if n == sh.self || sh.connected(n) && sh.now-since < surveyPatience {
				return nil, &SharedPending{"node " + sh.describe(n.id) + " to respond"}
			}
			continue
		}
		state, ok := s.states[sum]
		if !ok {
			if state, ok = sh.obtain(forSurvey, sum, 0, n.id); !ok {
				return nil, &SharedPending{"node " + sh.describe(n.id) + " to send its users and libraries"}
			}
			s.states[sum] = state
		}
		list = append(list, Inventory{n.id, sh.describe(n.id), state})
	}
	return list, nil
}

// askInventories asks the members that have not answered, and returns one of them, or "".
func (sh *sharing) askInventories() (absent string) {
	s := &sh.survey
	asks := sh.now >= s.again
	for _, n := range sh.order {
		if _, ok := s.sums[n.id]; ok {
			continue
		}
		if absent == "" || !sh.connected(n) {
			absent = n.id
		}
		if n == sh.self {
			sh.takeSurvey(n, s.id)
		} else if asks {
			s.again = sh.now + repeatVoters
			sh.tellShared(n, sharedMessage{step: sharedSurvey, id: s.id})
		}
	}
	return absent
}

// takeSurvey answers once the server has made an inventory after the question arrived.
func (sh *sharing) takeSurvey(from *node, id uint64) {
	s := &sh.survey
	if s.askers == nil || len(s.askers) > len(sh.order) {
		s.askers = map[string]surveyor{}
	}
	if s.askers[from.id].id != id {
		s.asked++
		s.askedForTenants = s.askedForTenants || id>>32 == tenantsMark
		s.askers[from.id] = surveyor{id, s.asked}
	}
	if s.askers[from.id].serial > s.answered {
		return
	}
	o := sharedMessage{step: sharedInventory, id: id, sum: s.inventory.Sum()}
	if sh.remember(s.inventory); from == sh.self {
		sh.takeInventory(from, &o)
	} else {
		sh.tellShared(from, o)
	}
}

func (sh *sharing) takeInventory(from *node, o *sharedMessage) {
	if s := &sh.survey; s.sums != nil && o.id == s.id {
		s.sums[from.id] = o.sum
	}
}

// setInventory implements Machine.SetInventory.
func (sh *sharing) setInventory(surveys uint64, state *sharedstate.State) {
	s := &sh.survey
	before := s.answered
	s.answered, s.inventory = surveys, state
	for _, n := range sh.order {
		if asker, ok := s.askers[n.id]; ok && asker.serial > before {
			sh.takeSurvey(n, asker.id)
		}
	}
}
