package proxy

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/reactor"
	"clusternode/internal/redislog"
	"clusternode/internal/script/store"
	"clusternode/resp"
	"clusternode/slots"
)

// Host is what the proxy needs from its server.
type Host interface {
	// Dial connects to another node's client port.
	Dial(ctx context.Context, addr string, tls bool) (net.Conn, error)
	// HasShutDown reports whether a member has stopped on purpose, and has not returned.
	HasShutDown(node string) bool
	// Limits returns the current values of the directives.
	Limits() Limits
	// Redirect sends an invalidation of the client tracker to the client target of a node. keys is a RESP3 array or null.
	// A target of another tenant counts as gone.
	Redirect(node string, tenant slots.Tenant, tracker, target int64, keys []byte)
}

// Limits are directives that can change.
type Limits struct {
	Parser      *resp.Limits // for authenticated clients
	NodeTimeout time.Duration
	SplitWrites SplitWrites
}

// State says what a session is doing.
type State uint8

const (
	Busy    State = iota // it executes commands
	Idle                 // it waits for input
	Blocked              // it is in a blocking command
)

// ArgumentBytes estimates the memory for parsing and routing one argument of a request.
const ArgumentBytes = 96

// Usage is what the node must know of a session to apply its limits and timeouts, and for CLIENT LIST.
type Usage struct {
	Input      int        // bytes of incomplete, queued and waiting commands
	InFlight   int        // further bytes of its commands, which only its tenant is charged for
	Output     int        // bytes of replies that the client has not taken
	Command    *core.Spec // the last one
	State      State
	Subscribed bool
	Active     bool // the client has sent or taken something since the last report
}

// Local is a client's connection to the proxy's own node.
type Local interface {
	// Pipe returns the session's end. The node closes the other one to close the client.
	Pipe() reactor.Pipe
	// Identity returns the client's ID and addresses.
	Identity() *Identity
	// Report replaces the session's usage.
	Report(Usage)
	// Lend lets the node free a transaction that is on its way there, once EXEC has begun to run. nil takes it back.
	Lend(*Queue)
	// Authenticated reports whether the client may run commands.
	Authenticated() bool
	// Tenant returns the tenant that the client is logged in as, or 0.
	Tenant() slots.Tenant
	// Denial returns the error reply if the client's user may not run a command in database db, and else "".
	Denial(spec *core.Spec, args [][]byte, db int, inMulti bool) string
	// Redirected reports whether an invalidation has ever been redirected to this client. It takes no lock.
	Redirected() bool
	// Permits reports whether the client's user may run a command. Unlike Denial, it records nothing.
	Permits(spec *core.Spec, args [][]byte, db int) bool
}

// Options are what a proxy is made of.
type Options struct {
	Env     *core.Env
	Users   *acl.Registry
	Log     *redislog.Logger
	Host    Host
	Scripts *store.Replicator
	Linger  *reactor.Linger // closes the sockets of clients
}

// Stats are the proxy's metrics.
type Stats struct {
	Clients, Backends, Links atomic.Int64 // now; backends are those on other nodes

	Accepted  atomic.Int64
	Commands  atomic.Int64
	Forwarded atomic.Int64 // requests that were sent to other nodes
	Split     atomic.Int64 // commands that were split by slot or sent to all primaries
	Retries   atomic.Int64 // requests that were tried again, because they had not been executed
	Refused   atomic.Int64 // commands that cannot be atomic in their database
	Failed    atomic.Int64 // commands for which no owner was found in time
	Closed    atomic.Int64 // clients that were closed because a backend broke or changed

	BrokenLinks, BytesIn, BytesOut atomic.Int64
}

// Proxy serves the clients of one node.
type Proxy struct {
	Stats Stats

	o      Options
	kinds  []kind // by Spec.ID
	routes atomic.Pointer[routes]

	linkFailures linkFailures
	draining     draining

	replacing sync.Mutex // held while routes is replaced
}

// New returns a proxy. The command table must be final. Call SetView before a client is served.
func New(o Options) *Proxy {
	p := &Proxy{o: o, kinds: classify(o.Env.Table)}
	p.watchNotifications()
	return p
}

// routes is one view of the cluster.
type routes struct {
	view    *cluster.View
	epoch   uint64 // counts the views in which a slot got a new owner, or its owner failed
	changes *ownerChanges
	current context.Context // ends when there is a newer one
	replace context.CancelFunc

	once      sync.Once
	primaries []string   // the IDs of those with slots
	nearSlot  slots.Slot // a slot of a shard that works, preferably the node's own
}

// SetView gives the proxy the latest view, after its slot table has taken effect. Sessions that wait then try again.
func (p *Proxy) SetView(v *cluster.View) {
	p.replacing.Lock()
	defer p.replacing.Unlock()
	p.replaceRoutes(v)
}

// latestRoutes returns the routes of the node's current view. Clients can see that view in CLUSTER SLOTS before SetView is called.
func (p *Proxy) latestRoutes() *routes {
	node := p.o.Env.Cluster
	if r := p.routes.Load(); r.view == node.View() {
		return r
	}
	p.replacing.Lock()
	defer p.replacing.Unlock()
	if v := node.View(); v != p.routes.Load().view {
		p.replaceRoutes(v)
	}
	return p.routes.Load()
}

// replaceRoutes also wakes the sessions that subscribe or track.
func (p *Proxy) replaceRoutes(v *cluster.View) {
	r := &routes{view: v}
	r.current, r.replace = context.WithCancel(context.Background())
	if old := p.routes.Load(); old != nil {
		r.epoch = old.nextEpoch(r)
		r.changes = old.changesUntil(r)
	} else {
		r.changes = new(ownerChanges)
	}
	if old := p.routes.Swap(r); old != nil {
		old.replace()
	}
}

func (r *routes) survey() *routes {
	r.once.Do(func() {
		t := r.view.Table
		settled := false
		for owned, owner := range t.Owned() {
			if id := t.Node(owner).ID; !slices.Contains(r.primaries, id) {
				r.primaries = append(r.primaries, id)
				if works := !r.view.Down(id); !settled || works && t.Mine(owned.First) {
					r.nearSlot, settled = owned.First, works
				}
			}
		}
	})
	return r
}

// owner returns the ID of a slot's owner, or "".
func (r *routes) owner(slot slots.Slot) string { return ownerIn(r.view.Table, slot) }
