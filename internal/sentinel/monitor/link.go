package monitor

import (
	"net/netip"
	"slices"
	"strings"

	"clusternode/resp"
)

// link holds the connections to one server and what they show about its availability.
type link struct {
	addr  address
	users []*instance // several only for a sentinel

	// A node holds PUBLISH, and every command behind it, while it pauses writes. So hello messages to a node have
	// their own connection. A sentinel has only the first of these.
	commands, subscription, publisher endpoint

	ping request
	// silentSince is the time of the first PING that has no valid reply, or of the loss of the connection.
	// It is 0 while the server is available.
	silentSince       Millis
	lastOK, lastReply Millis
}

// peerKey identifies the shared link to a sentinel.
type peerKey struct {
	id   string
	addr address
}

// endpoint is a connection that is opened again when it is lost.
type endpoint struct {
	conn     *conn
	dialedAt Millis
	failures int  // selects among the addresses of a host name
	refused  bool // the last SUBSCRIBE failed
}

func (e *endpoint) up() bool { return e.conn != nil && e.conn.up }

type conn struct {
	id       ConnID
	link     *link
	endpoint *endpoint
	remote   netip.Addr
	localIP  string
	up       bool
	lastRead Millis
	useless  bool               // the server refuses its commands
	pending  []func(resp.Value) // one for each command without a reply
}

// request schedules a periodic command, of which at most one is outstanding.
type request struct {
	sentAt Millis
	serial uint64 // counts the commands sent
	forced bool
	conn   *conn // on which the reply is outstanding
}

// soon makes the request due, whatever its period.
func (r *request) soon() { r.forced = true }

// begin reports whether the request must be sent now, and marks it as outstanding. The reply handler calls done.
func (m *Machine) begin(r *request, e *endpoint, period Millis) bool {
	if !e.up() || r.conn == e.conn || !r.forced && r.sentAt != 0 && !m.due(r.sentAt+period) {
		return false
	}
	r.sentAt, r.forced, r.conn = m.now, false, e.conn
	r.serial++
	return true
}

func (r *request) done() { r.conn = nil }

func (m *Machine) attachLink(in *instance) {
	key := peerKey{in.id, in.addr}
	if in.role == roleSentinel {
		in.link = m.peers[key]
	}
	if in.link == nil {
		in.link = &link{addr: in.addr, silentSince: m.now, lastOK: m.now, lastReply: m.now}
	}
	if in.role == roleSentinel {
		m.peers[key] = in.link
	}
	in.link.users = append(in.link.users, in)
}

func (m *Machine) releaseLink(in *instance) {
	l := in.link
	l.users = slices.DeleteFunc(l.users, func(user *instance) bool { return user == in })
	if len(l.users) == 0 {
		m.disconnect(l)
		if in.role == roleSentinel {
			delete(m.peers, peerKey{in.id, in.addr})
		}
	}
}

func (l *link) touch() {
	for _, in := range l.users {
		in.group.touch()
	}
}

// pingPeriod is a tenth of down-after-milliseconds, so that a server that hangs is noticed almost as early as one
// that closes its connections.
func (m *Machine) pingPeriod(g *group) Millis {
	return min(m.timers.ping, g.downAfter, max(g.downAfter/10, 100))
}

// maintainLink opens connections, replaces those that seem dead, and sends PING.
func (m *Machine) maintainLink(in *instance) {
	l, g := in.link, in.group
	if !l.addr.ip.IsValid() {
		maxAge := nameLifetime
		if l.silentSince != 0 && m.now-l.silentSince >= m.pingPeriod(g) {
			maxAge = max(nameLifetimeIfDown, min((m.now-l.silentSince)/4, m.timers.ping))
		}
		m.lookUp(l.addr.host, maxAge)
	}
	if c := l.commands.conn; c != nil && l.silentSince != 0 && m.due(max(l.silentSince, l.lastReply)+g.downAfter/2) {
		moved := !slices.Contains(m.ips(l.addr), c.remote)
		if moved || c.up && m.due(l.commands.dialedAt+m.timers.minReconnect) {
			m.disconnect(l)
		}
	}
	m.maintainEndpoint(in, &l.commands)
	if in.role != roleSentinel {
		// This sentinel's own hello messages arrive here, so silence means that the connection is dead.
		e := &l.subscription
		if e.up() && m.due(max(e.dialedAt+m.timers.minReconnect, e.conn.lastRead+3*m.timers.publish)) {
			m.close(e)
		}
		m.maintainEndpoint(in, e)
		if e = &l.publisher; e.up() && in.hello.conn == e.conn && m.due(in.hello.sentAt+m.timers.minReconnect) {
			m.close(e)
		}
		m.maintainEndpoint(in, e)
	}
	m.sendPing(in)
}

func (m *Machine) maintainEndpoint(in *instance, e *endpoint) {
	l := in.link
	if e.conn != nil && !e.conn.up && m.due(e.dialedAt+min(max(in.group.downAfter, 2000), 5000)) {
		m.dialFailed(e.conn, "timeout")
		m.close(e)
	}
	// The node's users may have changed, and only a new connection repeats AUTH and SUBSCRIBE.
	if e.conn != nil && e.conn.useless && m.due(e.dialedAt+m.timers.ping) {
		m.close(e)
	}
	if e.conn != nil || e.dialedAt != 0 && !m.due(e.dialedAt+m.pingPeriod(in.group)) {
		return
	}
	ips := m.ips(l.addr)
	if len(ips) == 0 {
		return
	}
	m.lastConn++
	c := &conn{id: m.lastConn, link: l, endpoint: e, remote: ips[e.failures%len(ips)]}
	e.conn, e.dialedAt, m.conns[c.id] = c, m.now, c
	m.ready.Ops = append(m.ready.Ops, Op{Kind: Dial, Conn: c.id, Addr: netip.AddrPortFrom(c.remote, uint16(l.addr.port))})
}

func (m *Machine) dialFailed(c *conn, reason string) {
	c.endpoint.failures++
	if c.endpoint == &c.link.commands {
		m.warnOnce("Cannot connect to %s: %s", m.hostPort(c.link.addr), reason)
	}
}

func (m *Machine) close(e *endpoint) {
	c := e.conn
	if c == nil {
		return
	}
	m.ready.Ops = append(m.ready.Ops, Op{Kind: Close, Conn: c.id})
	delete(m.conns, c.id)
	e.conn = nil
	if l := c.link; e == &l.commands && l.silentSince == 0 {
		l.silentSince = m.now
	}
}

// disconnect closes all connections of a link.
func (m *Machine) disconnect(l *link) {
	m.close(&l.commands)
	m.close(&l.subscription)
	m.close(&l.publisher)
}

// reconnect replaces the connections to an instance at once.
func (m *Machine) reconnect(in *instance) {
	m.disconnect(in.link)
	in.link.commands.dialedAt, in.link.subscription.dialedAt, in.link.publisher.dialedAt = 0, 0, 0
	in.link.touch()
}

// Connected reports that a dial succeeded. localIP is this end of the connection.
func (m *Machine) Connected(id ConnID, localIP string) {
	c := m.conns[id]
	if c == nil {
		return
	}
	c.up, c.localIP, c.lastRead = true, localIP, m.now
	l := c.link
	l.touch()
	in := l.users[0]
	if auth := m.credentials(in); auth != nil {
		m.sendOn(c, in, m.warnOnError(in, "AUTH"), auth...)
	}
	name := "sentinel-" + m.id[:8]
	switch c.endpoint {
	case &l.subscription:
		m.sendOn(c, in, nil, "CLIENT", "SETNAME", name+"-pubsub")
		m.sendOn(c, in, func(v resp.Value) {
			m.warnOnError(in, "SUBSCRIBE")(v)
			c.useless, c.endpoint.refused = v.IsError(), v.IsError()
			l.touch()
		}, "SUBSCRIBE", HelloChannel)
		return
	case &l.publisher:
		m.sendOn(c, in, nil, "CLIENT", "SETNAME", name+"-hello")
		in.hello.soon()
		return
	}
	m.sendOn(c, in, nil, "CLIENT", "SETNAME", name+"-cmd")
	l.ping.soon()
	for _, user := range l.users {
		user.refreshInfo() // The server may have restarted.
		user.hello.soon()
		user.ask.soon()
	}
}

// disconnected reports whether the sentinel lacks a connection that it needs to monitor the instance.
func (in *instance) disconnected() bool {
	l := in.link
	return !l.commands.up() || in.role != roleSentinel && (!l.subscription.up() || l.subscription.refused)
}

// credentials returns the AUTH command for an instance, or nil.
func (m *Machine) credentials(in *instance) []string {
	user, password := in.group.user, in.group.password
	if in.role == roleSentinel {
		if user, password = m.user, m.password; password == "" {
			user, password = "", m.env.Password()
		}
	}
	switch {
	case password == "":
		return nil
	case user == "":
		return []string{"AUTH", password}
	}
	return []string{"AUTH", user, password}
}

// Disconnected reports that a dial failed or a connection was lost.
func (m *Machine) Disconnected(id ConnID, reason string) {
	c := m.conns[id]
	if c == nil {
		return
	}
	if !c.up {
		m.dialFailed(c, reason)
	} else if c.endpoint == &c.link.commands {
		m.log(Verbose, "Connection to %s lost: %s", m.hostPort(c.link.addr), reason)
	}
	m.close(c.endpoint)
	c.link.touch()
}

// Received reports a reply or a pub/sub message.
func (m *Machine) Received(id ConnID, v resp.Value) {
	c := m.conns[id]
	if c == nil {
		return
	}
	c.lastRead = m.now
	if v.IsError() && strings.HasPrefix(v.Str, "NOAUTH") && c.link.users[0].role != roleSentinel {
		c.useless = true
	}
	switch {
	case len(c.pending) > 0:
		handle := c.pending[0]
		c.pending = c.pending[1:]
		if handle != nil {
			handle(v)
		}
	case c.endpoint != &c.link.subscription:
		m.warnOnce("Closing the connection to %s: it sent a reply without a command", m.hostPort(c.link.addr))
		m.close(c.endpoint)
		c.link.touch()
	case len(v.Elems) == 3 && v.Elems[0].Str == "message":
		m.helloOnNode(v.Elems[2].Str)
	}
}

// send sends a command to a connected instance. handle, which may be nil, gets the reply if one arrives.
func (m *Machine) send(in *instance, handle func(resp.Value), args ...string) {
	m.sendOn(in.link.commands.conn, in, func(v resp.Value) {
		in.group.touch()
		if handle != nil {
			handle(v)
		}
	}, args...)
}

func (m *Machine) sendOn(c *conn, in *instance, handle func(resp.Value), args ...string) {
	if in.role != roleSentinel {
		args = slices.Clone(args)
		args[0] = in.group.commandName(args[0])
	}
	c.pending = append(c.pending, handle)
	m.ready.Ops = append(m.ready.Ops, Op{Kind: Send, Conn: c.id, Args: args})
}

func (m *Machine) warnOnError(in *instance, command string) func(resp.Value) {
	return func(v resp.Value) {
		if v.IsError() {
			// The reply to an unknown command repeats its arguments, which may be a password.
			reason, _, _ := strings.Cut(v.Str, ", with args beginning with")
			m.warnOnce("%s failed on %s %s: %.200s", command, in.role, m.hostPort(in.addr), reason)
		}
	}
}
