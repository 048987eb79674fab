package fanout

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/internal/netx/reserve"
	"clusternode/resp"
)

const (
	// maxIdle and idleTime limit the unused connections to each node, which count toward its maxclients.
	maxIdle  = 32
	idleTime = 10 * time.Second
	// failureCheck is how often a waiting request checks whether its node is marked as failing.
	failureCheck = 100 * time.Millisecond
)

// endpoint says how to connect and log in to a node.
type endpoint struct {
	addr  string
	tls   bool
	login netx.Login
}

func (n *Node) endpointFor(m *message) (endpoint, error) {
	cfg, v := n.deps.Config, n.view()
	e := endpoint{login: netx.NodeLogin(cfg)}
	if e.login.Password == "" && m.client.user == core.DefaultUser && !m.client.tenant {
		// After a redirection, this client would send the same password to the same address.
		e.login = netx.Login{Password: cfg.String("requirepass")}
	}
	_, plainPort := v.ClientAddress(m.node, false)
	e.tls = cfg.Bool(netx.TLSSwitch(cfg)) || plainPort == 0
	host, port := v.ClientAddress(m.node, e.tls)
	switch {
	case host == "":
		return e, nodeDown(m.node, "has no known address")
	case port == 0:
		return e, nodeDown(m.node, "has no TLS port")
	}
	e.addr = net.JoinHostPort(host, strconv.Itoa(port))
	return e, nil
}

// send delivers a message to another node, and returns its answer.
func (n *Node) send(ctx context.Context, m *message) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if len(m.payload) > maxPayload {
		return nil, errTooLarge
	}
	e, err := n.endpointFor(m)
	if err != nil {
		return nil, err
	}
	if deadline, ok := ctx.Deadline(); ok {
		m.timeout = max(time.Until(deadline), 1)
	}
	working, stop := n.whileWorking(ctx, m.node)
	defer stop()
	reply, err := n.deliver(working, e, m)
	if err == nil && !reply.IsError() {
		return readAnswer(reply)
	}
	if refused, ok := errors.AsType[refusal](err); ok {
		return nil, refused.error
	}
	if !errors.Is(ctx.Err(), context.Canceled) {
		n.peerErrors.Add(1)
	}
	switch {
	case err == nil:
		return nil, refusedBy(m, reply.Str)
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case working.Err() != nil:
		return nil, n.unreachable(m.node, "does not respond")
	}
	return nil, n.unreachable(m.node, "is not reachable: "+errtext.Cause(err))
}

// unreachable is nodeDown, but ends the rounds if the node's failover is overdue. Queries that wait for a lost shard
// would otherwise take all places from those that do not need it.
func (n *Node) unreachable(id, why string) error {
	timeout := time.Duration(n.deps.Config.Int("cluster-node-timeout")) * time.Millisecond
	if n.view().FailedBefore(id, time.Now().Add(-2*timeout)) {
		return lastReply(nodeDown(id, why))
	}
	return nodeDown(id, why)
}

// whileWorking returns a context that also ends when a node is marked as failing, or this one stops.
func (n *Node) whileWorking(ctx context.Context, node string) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	slow := time.AfterFunc(failureCheck, func() {
		defer cancel()
		for !n.view().Failed(node) {
			if n.sleep(ctx, failureCheck) != nil {
				return
			}
		}
	})
	return ctx, func() {
		slow.Stop()
		cancel()
	}
}

// refusedBy explains an error reply to a login or a request. It leaves out texts that can repeat the arguments.
func refusedBy(m *message, text string) error {
	switch code, _, _ := strings.Cut(text, " "); {
	case reserve.IsRefusal(text):
		return nodeDown(m.node, "has reached maxclients")
	case code == "LOADING" || code == "BUSY" || m.op == opReadReplica:
		return nodeDown(m.node, "replies "+code)
	case strings.HasPrefix(text, "ERR unknown command '"+requestName):
		return needsUpgrade(m.node)
	case code == "DENIED":
		return ReplyError("ERR The command needs node " + m.node + ", which is in protected mode")
	default:
		return ReplyError("ERR The command needs node " + m.node + ", which refuses this node with " + code +
			". Set masteruser and masterauth to a user that may run PSYNC")
	}
}

// deliver returns the reply to a message, or to the login if that is refused.
func (n *Node) deliver(ctx context.Context, e endpoint, m *message) (reply resp.Value, err error) {
	request := m.command()
	c := n.peers.take(e)
	if c != nil && m.op == opCall { // it cannot be repeated, so find out first whether the node has closed the connection
		if _, err := c.Exchange(ctx, (&message{op: opRelease, node: m.node, slots: m.slots}).command()); err != nil {
			c = nil
		}
	}
	if c != nil {
		reply, err = n.peers.use(ctx, e, c, request, m.admit)
		if _, refused := errors.AsType[refusal](err); refused || err == nil || m.op == opCall || ctx.Err() != nil {
			return reply, err
		}
	}
	nc, err := n.deps.Host.Dial(ctx, e.addr, e.tls)
	if err != nil {
		return reply, err
	}
	c = &connection{Conn: netx.NewConn(nc)}
	c.Limits = replyLimits
	if e.login.Password != "" {
		if reply, err = c.Exchange(ctx, netx.AppendCommand(nil, e.login.Auth()...)); err != nil || reply.IsError() {
			return reply, err
		}
	}
	return n.peers.use(ctx, e, c, request, m.admit)
}

// connection carries one request at a time, so a slow or large one delays no other.
type connection struct {
	*netx.Conn
	expiry *time.Timer // while it is idle
}

var replyLimits = resp.ReplyLimits{MaxBulk: maxPayload, MaxElems: 16, MaxDepth: 2}

// connections are the idle connections to other nodes.
type connections struct {
	mu     sync.Mutex
	idle   map[endpoint][]*connection // the most recently used is last
	closed bool
}

// take returns nil if there is no connection.
func (t *connections) take(e endpoint) *connection {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := t.idle[e]
	if len(list) == 0 {
		return nil
	}
	c := list[len(list)-1]
	t.removeLocked(e, c)
	return c
}

func (t *connections) removeLocked(e endpoint, c *connection) (found bool) {
	i := slices.Index(t.idle[e], c)
	if i < 0 {
		return false
	}
	c.expiry.Stop()
	if t.idle[e] = slices.Delete(t.idle[e], i, i+1); len(t.idle[e]) == 0 {
		delete(t.idle, e)
	}
	return true
}

// use sends a request, and then keeps or closes the connection.
func (t *connections) use(ctx context.Context, e endpoint, c *connection, request []byte, admit func(int) error) (resp.Value, error) {
	reply, err := c.ExchangeWith(ctx, request, func() (resp.Value, error) { return c.readReply(admit) })
	if err == nil && !reply.IsError() && !t.keep(e, c) {
		c.Close()
	}
	return reply, err
}

func (t *connections) keep(e endpoint, c *connection) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed || len(t.idle[e]) == maxIdle {
		return false
	}
	if t.idle == nil {
		t.idle = map[endpoint][]*connection{}
	}
	t.idle[e] = append(t.idle[e], c)
	c.expiry = time.AfterFunc(idleTime, func() {
		t.mu.Lock()
		unused := t.removeLocked(e, c)
		t.mu.Unlock()
		if unused {
			c.Close()
		}
	})
	return true
}

func (t *connections) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, list := range t.idle {
		for _, c := range list {
			c.expiry.Stop()
			c.Close()
		}
	}
	t.idle, t.closed = nil, true
}
