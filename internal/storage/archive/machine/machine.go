package machine

import (
	"fmt"
	"math/rand/v2"
	"time"

	"clusternode/internal/storage/archive/format"
)

// TickInterval is the time between calls of Tick, and so between marks while there are writes.
const TickInterval = 100 * time.Millisecond

// Options are constant.
type Options struct {
	Seed      [32]byte
	Clustered bool
	URL       string // a digest of archive-url
	Target    string // a digest of that, the endpoint and the region
	Directory bool   // the store is a directory
	ReplID    string
	State     State // from the node's file, or from the machine of the previous URL
}

// Machine decides for one node and one store.
type Machine struct {
	options Options
	random  *rand.Rand
	actions []Action

	identity   Identity
	replID     string  // the node's, as of the last HistoryChanged
	branch     *Branch // that is being recorded, or nil
	fork       *fork   // where the next one can begin, or nil
	held       bool    // the last recorder was a replica's
	dropped    LastWrites
	announced  bool // this node has told its replicas of replaced data
	wasReplica bool // since the process started

	progress progress
	tasks    tasks
}

// New returns a machine without a branch.
func New(o Options) *Machine {
	m := &Machine{options: o, random: rand.New(rand.NewChaCha8(o.Seed)), identity: o.State.Identity, replID: o.ReplID}
	m.tasks.saved = o.State
	return m
}

// Actions returns the work since its last call.
func (m *Machine) Actions() []Action {
	actions := m.actions
	m.actions = nil
	return actions
}

func (m *Machine) emit(a Action) { m.actions = append(m.actions, a) }

func (m *Machine) log(level Level, text string, args ...any) {
	m.emit(Log{level, fmt.Sprintf(text, args...)})
}

func (m *Machine) newID() string { return fmt.Sprintf("%0*x", format.IDLen, m.random.Uint64()) }

// Tick makes the decisions that depend on the time and the topology. The node's role must not change until its actions
// have been executed.
func (m *Machine) Tick(in *Input) {
	m.dropLostFork(in)
	m.noteProgress(in)
	if in.Stream.Replica {
		m.tickReplica(in)
	} else {
		m.tickPrimary(in)
	}
	m.schedule(in)
}

// DataReplaced reports a change of the data that is not in the stream. Later points need a new base snapshot, which
// the node's replicas cannot take.
func (m *Machine) DataReplaced(in *Input) {
	if m.leads() {
		m.endPrimary(in, format.Stopped)
	}
	m.dropFork()
	m.emit(SetReplaced(true))
	m.emit(Wake{})
}

func (m *Machine) leads() bool { return m.branch != nil && m.branch.primary }
