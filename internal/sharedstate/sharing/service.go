package sharing

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/redislog"
	"clusternode/internal/sharedstate"
	"clusternode/internal/sys/chans"
	"clusternode/internal/vfs"
)

// Part applies one kind of entry.
type Part interface {
	// Apply must be idempotent. It is called for each new state, after Reapply, and once a second while it has problems.
	// A problem completes "This node cannot apply ".
	Apply(s cluster.Shared) (problems []string)
	// Inventory returns what the node would share if the switch were turned on now. The data is loaded.
	Inventory() []sharedstate.Change
	// Switch returns the changes that go with turning the switch on or off, or refuses. nodes is nil for off.
	Switch(on bool, current *sharedstate.State, nodes []cluster.Inventory) ([]sharedstate.Change, error)
	// Check validates a state before it is restored.
	Check(s *sharedstate.State) error
}

// Host is what the service needs from its server.
type Host interface {
	// Loading reports whether a dataset is being loaded.
	Loading() bool
	// Local reports whether the client of x is on this machine.
	Local(x *core.Ctx) bool
	// Denial returns the error reply if the client of x may not run another command, and else "".
	Denial(x *core.Ctx, spec *core.Spec, args [][]byte) string
}

// Bus is the node's cluster bus.
type Bus interface {
	View() *cluster.View
	Do(f func(m *cluster.Machine, now time.Duration) error) error
}

// Options are what a service is made of.
type Options struct {
	Config   *config.Config
	Log      *redislog.Logger
	FS       vfs.FS
	Host     Host
	Stopping <-chan struct{}
	// SetStaleAOFAside is called before a shared value turns the AOF on.
	SetStaleAOFAside func() error
}

// Service is a node's part in sharing. Without a bus, nothing is shared.
type Service struct {
	// Constant after Run has begun.
	o        Options
	bus      Bus
	settings settings
	switches []*partSwitch
	tenants  *tenants
	indexes  *indexes
	adopt    core.Handler

	wake     chan struct{} // the view has changed; capacity 1
	reapply  atomic.Bool
	updating chan struct{} // held during an Update, so that this node's changes do not conflict; capacity 1
	applied  atomic.Pointer[applied]
	behind   atomic.Pointer[time.Time] // since when the node has not been current; nil if it is
}

// applied is what the parts were given last, and what they said.
type applied struct {
	cluster.Shared
	problems []string
	// joined is false for the empty state of a node that has not seen the document of a cluster.
	joined bool
}

// New returns a service that is not connected to a cluster yet.
func New(o Options) *Service {
	s := &Service{o: o, wake: make(chan struct{}, 1), updating: make(chan struct{}, 1), settings: settings{o: o}}
	for _, name := range []string{UsersSwitch, FunctionsSwitch} {
		sw := &partSwitch{name: name}
		sw.wanted.Store(o.Config.Bool(name))
		s.switches = append(s.switches, sw)
	}
	s.applied.Store(new(applied))
	return s
}

// Connect gives the service its bus. Call it before clients are served.
func (s *Service) Connect(bus Bus) { s.bus = bus }

// Wake reports that a view was published. It never waits.
func (s *Service) Wake() {
	chans.Notify(s.wake) // a pending wake-up covers this view as well
}

// Reapply makes the parts apply the state again, because the node's role or data has changed. It never waits.
func (s *Service) Reapply() {
	s.reapply.Store(true)
	s.Wake()
}

// Shared returns the newest state that the node has, which it may not have applied yet.
func (s *Service) Shared() cluster.Shared {
	if s.bus == nil {
		return cluster.Shared{}
	}
	return s.bus.View().Shared()
}

// retryEvery is how often the service tries again what has failed, and surveyRetry how often it looks whether a load has
// ended while a survey waits.
const (
	retryEvery  = time.Second
	surveyRetry = 20 * time.Millisecond
)

// Run follows the shared state until the node stops. The load of the dataset must have begun.
func (s *Service) Run() {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(s.turnOnPending)
	var answered uint64
	var retry, survey <-chan time.Time
	for s.reapply.Store(true); ; {
		again := s.reapply.Swap(false)
		view := s.bus.View()
		shared, joined := view.Shared(), view.Voters().Generation != 0
		if a := s.applied.Load(); again || withoutStatus(shared) != a.Shared || joined != a.joined {
			if s.noteProgress(); s.apply(withoutStatus(shared), joined) && retry == nil {
				retry = time.After(retryEvery)
			}
		}
		s.noteProgress()
		if shared.Surveys != answered {
			if s.o.Host.Loading() {
				survey = time.After(surveyRetry)
			} else {
				answered = shared.Surveys
				s.answerSurvey(answered, shared.AskedForTenants)
			}
		}
		select {
		case <-s.wake:
		case <-survey:
		case <-retry:
			retry = nil
			s.reapply.Store(true)
		case <-s.o.Stopping:
			return
		}
	}
}

// withoutStatus clears the fields whose change gives the parts nothing to do.
func withoutStatus(s cluster.Shared) cluster.Shared {
	s.Surveys, s.WaitsFor, s.SaveError = 0, "", ""
	s.AskedForTenants = false
	return s
}

// apply gives a state to the parts, and reports whether there are problems.
func (s *Service) apply(shared cluster.Shared, joined bool) (again bool) {
	problems := slices.Concat(s.settings.apply(shared), s.tenants.apply(shared), s.indexes.apply(shared))
	for _, sw := range s.switches {
		if sw.part != nil {
			problems = append(problems, sw.part.Apply(shared)...)
		}
	}
	before := s.applied.Swap(&applied{shared, problems, joined})
	for _, p := range problems[:min(len(problems), problemsLogged)] {
		if !slices.Contains(before.problems, p) {
			s.o.Log.Warning("This node cannot apply %s", p)
		}
	}
	if shared.StateVersion != before.StateVersion {
		s.o.Log.Verbose("Applied version %d of the shared state", shared.StateVersion)
	}
	_ = s.bus.Do(func(m *cluster.Machine, now time.Duration) error {
		m.SharedApplied(now, shared)
		return nil
	}) // an error is about nodes.conf or the node's end, and the machine has been told all the same
	return len(problems) > 0
}

const problemsLogged = 20

func (s *Service) answerSurvey(surveys uint64, forTenants bool) {
	var changes []sharedstate.Change
	if forTenants {
		changes = append(changes, s.tenants.inventory())
	}
	for _, sw := range s.switches {
		if sw.part != nil {
			changes = append(changes, sw.part.Inventory()...)
		}
	}
	inventory, err := (*sharedstate.State)(nil).With(changes...)
	if err != nil { // an incomplete answer could make the cluster drop what is missing
		s.o.Log.Warning("Cannot compare this node's users and libraries with those of other nodes: %v", err)
		return
	}
	_ = s.bus.Do(func(m *cluster.Machine, now time.Duration) error {
		m.SetInventory(now, surveys, inventory)
		return nil
	}) // as in apply
}

// sleep reports false if the node stops first.
func (s *Service) sleep(d time.Duration) bool { return netx.Sleep(s.o.Stopping, d) }
