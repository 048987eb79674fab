package proxy

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/reactor"
	"clusternode/resp"
	"clusternode/slots"
)

// unusableError says that a node cannot be sent a request now. Nothing was executed.
type unusableError struct {
	reply string
	final bool // waiting does not help
}

func (e *unusableError) Error() string { return e.reply }

// failedDial keeps each request of a pipeline from waiting for the same unreachable node.
type failedDial struct {
	node  string
	err   error
	until time.Time
}

// connected returns the backend for a request if it is ready for use, and else nil.
func (s *session) connected(r *request) *backend {
	owner := s.routes.view.Table.Owner(r.slot)
	switch {
	case r.target == toLocal:
		return s.local
	case s.moved.node != "" && s.moved.slot == r.slot, owner == slots.NoNode:
		return nil
	case int(owner) >= len(s.byNode):
		s.byNode = append(s.byNode, make([]*backend, int(owner)+1-len(s.byNode))...)
	}
	b := s.byNode[owner]
	if b == nil {
		b = s.find(s.routes.view.Table.Node(owner).ID)
		s.byNode[owner] = b
	}
	if b == nil || !b.inBatch && !b.local && (b.serial != s.state.serial || !b.usable()) || s.batch.obstructs(b) {
		return nil
	}
	return b
}

// connect returns a backend that has the client's state. It must have nothing in flight.
func (s *session) connect(node string) (b *backend, err error) {
	if node == "" {
		return nil, &unusableError{reply: resp.ErrDownUnbound}
	}
	if b = s.find(node); b == s.local {
		return b, nil
	}
	began, closedBoot := time.Now(), uint64(0)
	if s.now = began; b != nil && !b.usable() {
		if b.legacy && !b.ended {
			closedBoot = b.boot
		}
		if b.dismissed() {
			return nil, &brokenError{"node " + node + " has closed the connection"}
		}
		s.drop(b)
		b = nil
	}
	if f := &s.failed; b == nil && f.node == node && s.now.Before(f.until) {
		return nil, f.err
	}
	if b == nil {
		b, err = s.dial(node)
	}
	if err == nil && b.boot == closedBoot { // not a crash, but CLIENT KILL or a change of the user
		return nil, &brokenError{"node " + node + " has closed the connection"}
	}
	if err == nil {
		b.opening = true
		err = s.replay(b)
	}
	if err == nil {
		b.opening = false
		return b, nil
	}
	if b != nil {
		s.drop(b)
	}
	if _, broken := errors.AsType[*brokenError](err); broken {
		// No failover is coming for a lost shard, and waiting would hold up the client's commands for the others.
		lost := s.routes.view.FailedBefore(node, began.Add(-2*s.limits.NodeTimeout))
		err = &unusableError{"CLUSTERDOWN The proxy cannot reach the owner of the slot: " + err.Error(), lost}
	}
	s.failed = failedDial{node, err, time.Now().Add(max(time.Since(began), minPause/2))}
	if s.retryUntil.IsZero() {
		s.retryUntil = began.Add(2 * s.limits.NodeTimeout)
	}
	return nil, err
}

func (s *session) dial(node string) (*backend, error) {
	host, port := s.routes.view.ClientAddress(node, s.tls)
	switch {
	case host == "":
		return nil, &brokenError{"the address of node " + node + " is not known"}
	case port == 0 && s.tls:
		return nil, &unusableError{"ERR Node " + node + " has no tls-port, which clients of proxy-tls-port need", true}
	case port == 0:
		return nil, &unusableError{"ERR Node " + node + " has no plain port, which clients of proxy-port need", true}
	}
	l := s.g.linkTo(linkKey{node, net.JoinHostPort(host, strconv.Itoa(port)), s.tls})
	pipe, err := s.openPipe(l)
	if _, unusable := errors.AsType[*unusableError](err); unusable || errors.Is(err, errEnd) {
		return nil, err
	} else if err != nil {
		return nil, &brokenError{errtext.Cause(err)}
	}
	pipe.Notify(s.wake)
	b := &backend{node: node, link: pipe, legacy: l.mux == nil, opening: true}
	s.remotes = append(s.remotes, b)
	s.p.Stats.Backends.Add(1)
	if err = s.begin(b); !b.legacy {
		return b, err
	}
	if err == nil && !l.legacyBoot.CompareAndSwap(0, b.boot) && l.legacyBoot.Load() != b.boot {
		err = &brokenError{"node " + node + " has restarted"} // perhaps with a release that has links
	}
	if err != nil {
		l.forget()
	}
	return b, err
}

// openPipe returns a channel of a link, or a socket if the node has no links.
func (s *session) openPipe(l *link) (reactor.Pipe, error) {
	select {
	case <-l.opened:
	default:
		s.offloadDial(func() {
			select {
			case <-l.opened:
			case <-s.ctx.Done():
			}
		})
	}
	switch {
	case s.killed():
		return nil, errEnd
	case l.err == nil:
		return l.mux.Open()
	case !errors.Is(l.err, errNoLinks):
		return nil, l.err
	}
	var nc net.Conn
	var err error
	s.offloadDial(func() {
		ctx, cancel := s.p.dialContext(s.ctx, l.key.node)
		defer cancel()
		nc, err = s.p.o.Host.Dial(ctx, l.key.addr, l.key.tls)
	})
	if err != nil {
		l.forget()
		return nil, err
	}
	return s.g.reactor.Attach(nc)
}

func refusedBy(node, text string) error {
	return &unusableError{"ERR Node " + node + " has refused the proxy's connection: " + text, true}
}

// begin declares a new backend as the proxy's. Its reply shows that the node is there, before a request is risked.
func (s *session) begin(b *backend) error {
	var identity []byte
	if !b.legacy {
		identity = s.login.Identity().declaration()
	}
	if err := s.write(b, slices.Concat(controlBegin, identity, controlBoot)); err != nil {
		return err
	}
	var reply []byte
	frame, isFrame, err := s.receive(b, &reply)
	switch text := errorText(reply); {
	case err != nil:
		return err
	case isFrame && strings.HasPrefix(frame, "="):
		b.tracing.reports = strings.HasSuffix(frame, ReportsPositions)
		m, err := s.untilMark(b)
		b.boot = m.number
		return err
	case strings.HasPrefix(text, "ERR unknown command"):
		return &unusableError{"ERR Node " + b.node + " runs a release without the proxy. Upgrade it", true}
	default:
		return refusedBy(b.node, text)
	}
}

// drop closes a remote backend, and with it what the client had there.
func (s *session) drop(b *backend) {
	s.remotes = slices.DeleteFunc(s.remotes, func(o *backend) bool { return o == b })
	b.link.Close()
	clear(s.byNode)
	s.p.Stats.Backends.Add(-1)
	s.writes.forget(b)
	s.tx.loseWatches(b)
	s.loseMessages(b)
}

func (s *session) dropRemotes() {
	for len(s.remotes) > 0 {
		s.drop(s.remotes[0])
	}
}
