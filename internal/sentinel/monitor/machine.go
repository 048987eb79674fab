package monitor

import (
	"slices"
	"time"
)

// Env is what a machine reads from its surroundings. The functions must not block.
type Env struct {
	// ID is the sentinel's ID, unless a myid directive sets one.
	ID string
	// Started is the wall-clock time at which the machine's time begins. It is used only in log lines.
	Started time.Time
	// Port is the port that other sentinels connect to, unless announce-port is set.
	Port func() int
	// Password is requirepass, which is sent to other sentinels unless sentinel-pass is set.
	Password func() string
	// Executable reports whether a script can be run.
	Executable func(path string) bool
	// LogLevel and SetLogLevel access the loglevel directive.
	LogLevel    func() string
	SetLogLevel func(level string) error
}

// Machine is one sentinel. It is not safe for concurrent use.
type Machine struct {
	env Env
	settings
	timers timers
	id     string
	epoch  uint64
	groups []*group
	byName map[string]*group

	now       Millis
	wake      Millis // the earliest deadline that due has seen
	tiltSince Millis
	sweptAt   Millis

	ready     Ready
	unsaved   bool   // the state differs from the file
	saveAgain Millis // when to repeat a failed save

	conns    map[ConnID]*conn
	lastConn ConnID
	peers    map[peerKey]*link
	names    map[string]*hostName
	warned   map[string]bool

	scripts    []*script
	lastScript ScriptID
	simulate   failureFlags
}

const (
	// tick is the longest time between two calls of Advance.
	tick Millis = 100
	// saveRetry is the pause after a failed save.
	saveRetry Millis = 1000
)

// New returns a machine with the given directives: the words after "sentinel" of each configuration line.
// The error is a *DirectiveError.
func New(env Env, directives [][]string) (*Machine, error) {
	m := &Machine{
		env: env, id: env.ID, timers: defaultTimers, settings: settings{denyScriptsReconfig: true}, now: 1,
		byName: map[string]*group{}, conns: map[ConnID]*conn{}, peers: map[peerKey]*link{},
		names: map[string]*hostName{}, warned: map[string]bool{},
	}
	if err := m.load(directives); err != nil {
		return nil, err
	}
	return m, nil
}

// Start logs the sentinel's ID and its primaries. The time until now does not count against any instance.
func (m *Machine) Start(now Millis) {
	m.now = max(m.now, now)
	m.log(Notice, "Sentinel ID is %s", m.id)
	for _, g := range m.groups {
		for in := range g.instances {
			in.link.silentSince = m.now
		}
		m.eventf(Warning, "+monitor", g.primary, "quorum %d", g.quorum)
	}
}

// Advance sets the time, which must be monotonic.
func (m *Machine) Advance(now Millis) {
	gap := now - m.now
	if gap <= 0 {
		return
	}
	m.now = now
	if gap > 2*tick {
		m.discountStall(gap - tick)
	}
	if gap > m.timers.tiltTrigger {
		m.enterTilt()
	}
}

// ClockJumped reports that the wall clock moved against the monotonic one, as it does when the machine was suspended.
func (m *Machine) ClockJumped(by Millis) {
	if max(by, -by) > m.timers.tiltTrigger {
		m.enterTilt()
	}
}

func (m *Machine) enterTilt() {
	m.tiltSince = m.now
	m.publish(Warning, "+tilt", "#tilt mode entered")
	// By the end of TILT, the votes will be too old to act on.
	for _, g := range m.groups {
		if state := g.failover.state; state == electing || state == selecting {
			m.abort(g, "-failover-abort-not-elected")
		}
	}
}

func (m *Machine) inTilt() bool { return m.tiltSince != 0 }

// Ready runs everything that is due and returns what the driver must do.
func (m *Machine) Ready() Ready {
	next := m.now + min(tick, max(m.timers.tiltTrigger/2, 1))
	if m.inTilt() && m.now >= m.tiltSince+m.timers.tiltPeriod {
		m.tiltSince = 0
		m.publish(Warning, "-tilt", "#tilt mode exited")
		m.touchAll()
	}
	for _, g := range m.groups {
		for g.wake <= m.now && !m.ready.Crash {
			m.step(g)
		}
		next = min(next, g.wake)
	}
	m.wake = next
	m.stepScripts()
	if m.unsaved && m.saveAgain != 0 && m.due(m.saveAgain) {
		m.save()
	}
	if m.now >= m.sweptAt+warningPeriod {
		m.sweptAt = m.now
		clear(m.warned)
		m.forgetNames()
	}
	r := m.ready
	m.ready = Ready{}
	return r
}

// Wake is when the driver must call Advance and Ready at the latest.
func (m *Machine) Wake() Millis { return m.wake }

// step does what is due in one group. The group's next step is at the earliest deadline that was not yet due.
func (m *Machine) step(g *group) {
	m.wake = m.now + m.timers.ping
	g.wake = m.wake
	if !m.inTilt() {
		for in := range g.instances {
			m.checkSubjectivelyDown(in)
		}
		m.checkObjectivelyDown(g)
		m.stepFailover(g)
		m.askSentinels(g)
	}
	for in := range g.instances {
		m.maintainLink(in)
		m.requestInfo(in)
		m.sendHello(in)
	}
	g.wake = min(g.wake, m.wake)
}

// due reports whether a deadline has passed. If not, the current step is repeated at that time.
func (m *Machine) due(deadline Millis) bool {
	if m.now >= deadline {
		return true
	}
	m.wake = min(m.wake, deadline)
	return false
}

func (m *Machine) touchAll() {
	for _, g := range m.groups {
		g.touch()
	}
}

// save asks the driver to write the configuration file.
func (m *Machine) save() {
	m.ready.Save, m.unsaved, m.saveAgain = true, true, 0
}

// Saved reports the result of Ready.Save. No other input may come between the two.
func (m *Machine) Saved(ok bool) {
	if !ok {
		m.saveAgain = m.now + saveRetry
		return
	}
	m.unsaved = false
	for _, g := range m.groups {
		if g.failover.state == electing {
			g.touch()
		}
	}
}

// raiseEpoch adopts a higher epoch.
func (m *Machine) raiseEpoch(epoch uint64) {
	if epoch > m.epoch {
		m.epoch = epoch
		m.save()
		m.publish(Warning, "+new-epoch", formatUint(epoch))
	}
}

// addGroup begins to monitor a primary.
func (m *Machine) addGroup(name string, addr address, quorum int) *group {
	g := &group{name: name, groupSettings: groupSettings{
		quorum: quorum, downAfter: m.timers.downAfter, failoverTimeout: m.timers.failoverTimeout, parallelSyncs: 1,
	}}
	g.primary = m.newInstance(g, rolePrimary, addr, "")
	m.groups = append(m.groups, g)
	m.byName[name] = g
	return g
}

func (m *Machine) removeGroup(g *group) {
	for in := range g.instances {
		m.releaseLink(in)
	}
	m.groups = slices.DeleteFunc(m.groups, func(other *group) bool { return other == g })
	delete(m.byName, g.name)
}
