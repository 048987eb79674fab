package proxy

import (
	"errors"
	"slices"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/reactor"
	"clusternode/internal/trait"
)

// MonitorFrame precedes each line that a node sends to a tenant's monitor. It makes the line a push in any protocol
// version. No other push has one element.
const MonitorFrame = ">1\r\n"

// IsRepetition reports whether a command is the proxy's copy of one that monitors see elsewhere. A command such as
// SELECT runs once outside a transaction on the node of the client's proxy, and may be repeated on any other backend.
func IsRepetition(c *core.Client, spec *core.Spec, viaOwnProxy bool) bool {
	if spec.Traits.Has(trait.SetsState) && !c.Has(core.ClientInScript) {
		return !viaOwnProxy || c.Has(core.ClientInExec)
	}
	return c.Has(core.ClientMirrors)
}

// monitorRetry is the pause before a monitor tries an unavailable member again.
const monitorRetry = 250 * time.Millisecond

// monitorHost is what a monitor needs from its session.
type monitorHost interface {
	requester
	drop(b *backend)
	useRoutes()
	wakeAfter(d time.Duration)
}

// monitor is a tenant's MONITOR. It monitors every member: any proxy executes some commands on its own node, and any
// member can become the owner of the tenant's keys.
type monitor struct {
	host   monitorHost
	router *router
	output *output

	request []byte    // the client's command, which may be renamed; nil unless the client is a monitor
	covered *routes   // the view whose members were tried last; nil after a backend is lost
	retryAt time.Time // zero unless one of those members was unavailable
}

func (m *monitor) on() bool { return m.request != nil }

// execute is MONITOR. As in Redis, a second one has no reply.
func (m *monitor) execute(c call) error {
	if m.on() {
		return nil
	}
	m.host.useRoutes()
	err := m.attachRemotes(c.raw)
	if err == nil { // the local backend comes last, because it cannot be dropped
		err = m.attach(m.router.routes.view.MyID(), c.raw)
	}
	if unusable, ok := errors.AsType[*unusableError](err); ok {
		for _, b := range m.router.backends() {
			if b.monitors {
				m.host.drop(b)
			}
		}
		m.output.w.Error(unusable.reply)
		return nil
	}
	if err == nil {
		m.request = slices.Clone(c.raw)
		m.output.w.OK()
	}
	return err
}

// followMembers monitors the members that are new or available again. Nothing may be in flight.
func (m *monitor) followMembers() error {
	if !m.on() {
		return nil
	}
	m.host.useRoutes()
	retryDue := !m.retryAt.IsZero() && !time.Now().Before(m.retryAt)
	if m.covered == m.router.routes && !retryDue {
		return nil
	}
	return m.attachRemotes(m.request)
}

// attachRemotes monitors the other members. It fails only if waiting does not help.
func (m *monitor) attachRemotes(request []byte) error {
	defer func(was time.Time) { m.router.retryUntil = was }(m.router.retryUntil)
	m.covered = m.router.routes
	view := m.covered.view
	incomplete := false
	for _, node := range liveMembers(view, false, neverShutDown)[1:] {
		if view.Failed(node) {
			continue
		}
		err := m.attach(node, request)
		if unusable, ok := errors.AsType[*unusableError](err); ok && !unusable.final {
			incomplete = true
		} else if err != nil {
			return err
		}
	}
	m.retryAt = time.Time{}
	if incomplete {
		m.retryAt = time.Now().Add(monitorRetry)
		m.host.wakeAfter(monitorRetry)
	}
	return nil
}

// neverShutDown makes a monitor keep trying a node that has shut down, because its return may not change the view.
func neverShutDown(string) bool { return false }

func (m *monitor) attach(node string, request []byte) error {
	if b := m.router.find(node); b != nil && b.monitors {
		return nil
	}
	b, err := m.host.connect(node)
	if err != nil {
		return err
	}
	// A node accepts a tenant's MONITOR only as a mirror. An older proxy, which would pass the frames on, sends none.
	request = slices.Concat([]byte("@proxy mirror on\r\n"), request, []byte("@proxy mirror off\r\n"))
	var reply []byte
	refusal, refused, err := m.host.ask(b, false, request, &reply)
	if err == nil {
		err = m.host.resume(b)
	}
	switch text := errorText(reply); {
	case err != nil:
		return err
	case refused:
		return &unusableError{reply: refusal}
	case strings.HasPrefix(text, "NOPERM"):
		return needsUpgrade(b, "MONITOR")
	case text != "":
		return &unusableError{reply: text, final: !strings.HasPrefix(text, "BUSY")}
	}
	b.monitors = true
	if pipe, ok := b.link.(reactor.Widener); ok { // commands do not wait for a monitor
		pipe.Widen()
	}
	return nil
}

// takeLine passes a line on. A line that arrives before all members have accepted MONITOR would precede its reply.
func (m *monitor) takeLine(line []byte) {
	if m.on() && !m.output.repliesOff {
		sink := m.output.messageSink()
		*sink = append(*sink, line...)
	}
}

// lose takes the end of a backend.
func (m *monitor) lose(b *backend) {
	if b.monitors {
		b.monitors = false
		m.covered = nil
		m.host.wakeAfter(0)
	}
}
