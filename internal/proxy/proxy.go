package proxy

import (
	"context"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/command"
	"clusternode/internal/redislog"
	"clusternode/resp"
	"clusternode/slots"
)

// Host is what the proxy needs from its server.
type Host interface {
	// Dial connects to another node's client port.
	Dial(ctx context.Context, addr string, tls bool) (net.Conn, error)
	// Limits returns the current values of the directives.
	Limits() Limits
}

// Limits are directives that can change.
type Limits struct {
	Parser      *resp.Limits // for authenticated clients
	QueryBuffer int          // client-query-buffer-limit
	Output      int          // the hard limit of client-output-buffer-limit for normal clients; 0: none
	Idle        time.Duration
	NodeTimeout time.Duration
}

// Link carries the bytes of a backend. Read may run beside the other methods.
type Link interface {
	io.ReadWriteCloser
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
	// CloseWrite tells the node that the client has gone, so that a blocked command pops nothing for it.
	CloseWrite() error
}

// Local is a client's connection to the proxy's own node. Write executes the commands.
type Local interface {
	Link
	// Authenticated reports whether the client may run commands.
	Authenticated() bool
	// Denial returns the error reply if the client's user may not run a command, and else "".
	Denial(spec *command.Spec, args [][]byte, inMulti bool) string
}

// Options are what a proxy is made of.
type Options struct {
	Env  *command.Env
	Log  *redislog.Logger
	Host Host
}

// Stats are the proxy's metrics.
type Stats struct {
	Clients, Backends atomic.Int64 // now; backends are sockets to other nodes

	Accepted  atomic.Int64
	Commands  atomic.Int64
	Forwarded atomic.Int64 // requests that were sent to other nodes
	Split     atomic.Int64 // commands that were split by slot or sent to all primaries
	Retries   atomic.Int64 // requests that were tried again, because they had not been executed
	Refused   atomic.Int64 // commands that cannot be atomic in their database
	Failed    atomic.Int64 // commands for which no owner was found in time
	Closed    atomic.Int64 // clients that were closed because a backend broke or changed

	BytesIn, BytesOut atomic.Int64
}

// Proxy serves the clients of one node.
type Proxy struct {
	Stats Stats

	o      Options
	kinds  []kind // by Spec.ID
	routes atomic.Pointer[routes]
}

// New returns a proxy. The command table must be final. Call SetView before Serve.
func New(o Options) *Proxy { return &Proxy{o: o, kinds: classify(o.Env.Table)} }

// routes is one view of the cluster.
type routes struct {
	view     *cluster.View
	replaced chan struct{} // closed when there is a newer one

	once      sync.Once
	primaries []string   // the IDs of those with slots
	nearSlot  slots.Slot // a slot of the node's own shard, if that has one
}

// SetView gives the proxy the latest view. Calls must not overlap.
func (p *Proxy) SetView(v *cluster.View) {
	if old := p.routes.Swap(&routes{view: v, replaced: make(chan struct{})}); old != nil {
		close(old.replaced)
	}
}

func (r *routes) survey() *routes {
	r.once.Do(func() {
		t := r.view.Table
		for owned, owner := range t.Owned() {
			if id := t.Node(owner).ID; !slices.Contains(r.primaries, id) {
				if r.primaries = append(r.primaries, id); len(r.primaries) == 1 || t.Mine(owned.First) {
					r.nearSlot = owned.First
				}
			}
		}
	})
	return r
}

// owner returns the ID of a slot's owner, or "".
func (r *routes) owner(slot slots.Slot) string {
	if owner := r.view.Table.Owner(slot); owner != slots.NoNode {
		return r.view.Table.Node(owner).ID
	}
	return ""
}

// Serve serves a client until it ends, and closes it. connect makes its local connection, which must call closed when
// the node closes it, as after CLIENT KILL or at shutdown.
func (p *Proxy) Serve(client net.Conn, tls bool, connect func(closed func()) Local) {
	p.Stats.Accepted.Add(1)
	p.Stats.Clients.Add(1)
	defer p.Stats.Clients.Add(-1)
	s := newSession(p, client, tls)
	s.login = connect(s.abort)
	s.local = &backend{link: s.login, local: true}
	defer s.close()
	s.serve()
}
