package server

import (
	"sync/atomic"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/isolation"
	"clusternode/slots"
)

// scope is what a client may use and how it is served. Each login sets it. The path of a command asks the scope, and
// does not test for tenants or the proxy.
type scope struct {
	*clientKind

	// account has the client's commands, keys and channels. Other goroutines may read only this field. A fan-out
	// request replaces it for a while with that of the client whose query it serves.
	account atomic.Pointer[acl.Account]
	// quota has the limits and statistics that the client shares with others. The throttle stage
	// enforces them. The zero value has no limits.
	quota tenant.Connection
	// scripting has the script cache, the script limits and the BUSY state for the account; see script_tenants.go.
	scripting *scripting
	denied    *atomic.Uint32 // Server.denials
}

// scopeOf returns the scope of a handler's client.
func scopeOf(x *core.Ctx) *scope { return &connOf(x).scope }

// setScope derives the scope from an account and from how the client has connected. A new kind of client needs a case here.
// A client has one kind, so a new kind for the proxy port starts as a copy of proxyClient.
func (c *conn) setScope(account *acl.Account) {
	s := &c.scope
	s.account.Store(account)
	s.scripting, s.denied = &c.s.scripting, &c.s.denials
	c.SetTenant(s.space())
	if account.Tenant() == nil {
		s.quota.Leave()
	}
	switch {
	case account.Tenant() != nil:
		s.clientKind = &tenantClient
	case c.Has(core.ClientProxied):
		s.clientKind = &proxyClient
	case c.Has(core.ClientPrimary):
		s.clientKind = &applierClient
	case c.s.cfg.Sentinel():
		s.clientKind = &sentinelClient
	default:
		s.clientKind = &directClient
	}
}

// space identifies the databases, channels, tracked keys and connections that the client can see. Any goroutine may call it.
func (s *scope) space() slots.Tenant { return s.account.Load().Tenant().Number() }

// memoryAccount returns the space whose memory limit applies to the client's next command, or 0 for only maxmemory. It
// depends on the database, because tools use those of any space. A primary or migration source has applied the limit already.
func (c *conn) memoryAccount() slots.Tenant {
	if c.Has(core.ClientPrimary | core.ClientImports) {
		return 0
	}
	return slots.TenantOf(c.nextDB())
}

// clientKind says how a kind of client differs from a client of the node's own port. Each function may be nil.
type clientKind struct {
	standalone bool // the client sees the cluster as one standalone primary
	forwarded  bool // a proxy has the client's socket, and repeats the commands that this node cannot serve
	replays    bool // the commands come from an applier: they get no reply, and the node's state does not stop them

	// refusal returns the error for a command that is not available to such a client, or "".
	refusal func(c *conn, spec *core.Spec, args [][]byte) string
	// placeScripting replaces worker.place for EXEC and the scripting commands.
	placeScripting func(w *worker, c *conn, spec *core.Spec, args [][]byte) verdict
	// placePublish replaces worker.place for PUBLISH.
	placePublish func(w *worker, c *conn, spec *core.Spec, args [][]byte) verdict
	// queuedForm returns what a transaction queues for a command that may need the global lock, or nil to refuse it.
	queuedForm func(env *core.Env, spec *core.Spec, args [][]byte) *core.Spec
	// routeKeyless may route a command without keys, or with shard channels, in place of worker.routeKeys.
	routeKeyless func(w *worker, c *conn, spec *core.Spec, t *slots.Table) (refusal string, routed bool)
	// redirection returns the text of MOVED or ASK.
	redirection func(v slots.Verdict, slot slots.Slot, to *slots.Node) string
	// intercept may reword a refusal, or answer the command itself. b is nil unless the command was blocked.
	intercept func(w *worker, c *conn, spec *core.Spec, b *blocking, refusal string) (reworded string, answered bool)
}

var directClient, applierClient, proxyClient, tenantClient, sentinelClient clientKind

// The functions of a kind refer back to setScope, so Go does not allow them in the declaration.
func init() {
	applierClient = clientKind{replays: true}
	sentinelClient = clientKind{refusal: sentinelRefusal}
	proxyClient = clientKind{
		standalone: true, forwarded: true,
		refusal: proxyRefusal, placeScripting: placeProxiedScripts, placePublish: placeProxiedPublish,
		routeKeyless: routeProxied, redirection: core.ProxyRedirect, intercept: frameRefusal,
	}
	tenantClient = proxyClient // tenants connect only through the proxy
	tenantClient.routeKeyless = routeTenant
	tenantClient.queuedForm = isolation.InTransaction
}
