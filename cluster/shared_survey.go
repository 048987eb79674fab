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

	// Its answers.
	askers          map[string]surveyor
	asked, answered uint64 // Shared.Surveys, and its value for the inventory
	inventory       *sharedstate.State
}

// surveyor is a node's latest question, and Shared.Surveys after it arrived.
type surveyor struct{ id, serial uint64 }

// Survey returns the inventories of all members, none of them older than since, the time of the first call.
func (m *Machine) Survey(now, since time.Duration) (list []Inventory, err error) {
	m.at(now)
	if err := m.checkSharing(); err != nil {
		return nil, err
	}
	s := &m.sharing.survey
	if s.began < since || m.now >= s.until {
		s.id, s.began, s.again = m.rand.Uint64(), m.now, 0
		s.sums, s.states = map[string]sharedstate.Sum{}, map[sharedstate.Sum]*sharedstate.State{}
	}
	s.until = m.now + requestLapse
	if absent := m.askInventories(); absent != "" {
		return nil, &SharedPending{"node " + m.describe(absent) + " to respond, so that it can be compared: start it, or remove it with CLUSTER FORGET"}
	}
	for _, n := range m.order {
		sum := s.sums[n.id]
		state, ok := s.states[sum]
		if !ok {
			if state, ok = m.obtain(forSurvey, sum, 0, n.id); !ok {
				return nil, &SharedPending{"node " + m.describe(n.id) + " to send its users and libraries"}
			}
			s.states[sum] = state
		}
		list = append(list, Inventory{n.id, m.describe(n.id), state})
	}
	return list, nil
}

// askInventories asks the members that have not answered, and returns one of them, or "".
func (m *Machine) askInventories() (absent string) {
	s := &m.sharing.survey
	asks := m.now >= s.again
	for _, n := range m.order {
		if _, ok := s.sums[n.id]; ok {
			continue
		}
		if absent == "" || !m.connected(n) {
			absent = n.id
		}
		if n == m.self {
			m.takeSurvey(n, s.id)
		} else if asks {
			s.again = m.now + repeatVoters
			m.tellShared(n, sharedMessage{step: sharedSurvey, id: s.id})
		}
	}
	return absent
}

// takeSurvey answers once the server has made an inventory after the question arrived.
func (m *Machine) takeSurvey(from *node, id uint64) {
	s := &m.sharing.survey
	if s.askers == nil || len(s.askers) > len(m.order) {
		s.askers = map[string]surveyor{}
	}
	if s.askers[from.id].id != id {
		s.asked++
		s.askers[from.id] = surveyor{id, s.asked}
	}
	if s.askers[from.id].serial > s.answered {
		return
	}
	o := sharedMessage{step: sharedInventory, id: id, sum: s.inventory.Sum()}
	if m.remember(s.inventory); from == m.self {
		m.takeInventory(from, &o)
	} else {
		m.tellShared(from, o)
	}
}

func (m *Machine) takeInventory(from *node, o *sharedMessage) {
	if s := &m.sharing.survey; s.sums != nil && o.id == s.id {
		s.sums[from.id] = o.sum
	}
}

// SetInventory takes what this node would share. surveys is Shared.Surveys from before it was collected.
func (m *Machine) SetInventory(now time.Duration, surveys uint64, state *sharedstate.State) {
	m.at(now)
	s := &m.sharing.survey
	before := s.answered
	s.answered, s.inventory = surveys, state
	for _, n := range m.order {
		if asker, ok := s.askers[n.id]; ok && asker.serial > before {
			m.takeSurvey(n, asker.id)
		}
	}
}
