package server

import (
	"sync/atomic"

	"clusternode/command"
	"clusternode/internal/acl"
	"clusternode/internal/script/store"
	"clusternode/internal/tenant/isolation"
	"clusternode/slots"
)

// scope is what a client may use and how it is served. Each login sets it. The path of a command asks the scope, and
// never tests for a kind of client.
type scope struct {
	clientKind
	kindRules

	// account has the client's commands, keys and channels. Any goroutine may read it, but no other field.
	account atomic.Pointer[acl.Account]
	// quota has the limits and statistics that the client shares with others. The zero value has none.
	quota isolation.Connection
}

// setScope derives the scope from an account and from how the client has connected. A new kind of client is a type that
// embeds directClient, and a case here.
func (c *conn) setScope(account *acl.Account) {
	s := &c.scope
	s.account.Store(account)
	c.SetTenant(s.space())
	if account.Tenant() == nil {
		s.quota.Leave()
	}
	switch {
	case account.Tenant() != nil:
		s.clientKind, s.kindRules = tenantClient{}, proxyRules
	case c.Has(command.ClientProxied):
		s.clientKind, s.kindRules = proxyClient{}, proxyRules
	default:
		s.clientKind, s.kindRules = directClient{}, kindRules{replays: c.Has(command.ClientPrimary)}
	}
}

// space identifies the databases, channels, tracked keys and connections that the client can see. Any goroutine may call it.
func (s *scope) space() slots.Tenant { return s.account.Load().Tenant().Number() }

// memoryAccount returns the space whose memory limit applies to the client's next command, or 0 for only maxmemory. It
// depends on the database, because tools use those of any space. A primary or migration source has applied the limit already.
func (c *conn) memoryAccount() slots.Tenant {
	if c.Has(command.ClientPrimary | command.ClientImports) {
		return 0
	}
	return slots.TenantOf(c.nextDB())
}

// kindRules are the constant properties of a kind of client.
type kindRules struct {
	standalone bool // the client sees the cluster as one standalone primary
	forwarded  bool // a proxy has the client's socket, and repeats the commands that this node cannot serve
	replays    bool // the commands come from an applier: they get no reply, and the node's state does not stop them
}

// clientKind is the behavior in which kinds of clients differ, in the order of a command's path.
type clientKind interface {
	// refusal returns the error for a command that is not available to such a client, or "".
	refusal(c *conn, spec *command.Spec, args [][]byte) string
	// placeScripting is worker.place for EXEC and the scripting commands.
	placeScripting(w *worker, c *conn, spec *command.Spec, args [][]byte) verdict
	// scripts returns the client's script cache, and scriptBudget the limits of its next script.
	scripts(c *conn) *store.Replicator
	scriptBudget(c *conn) scriptBudget
	// busy returns a channel that is closed while a script makes the client get busyReply.
	busy(c *conn) <-chan struct{}
	busyReply(c *conn) string
	// routeKeyless may route a command without keys, or with shard channels, in place of worker.routeKeys.
	routeKeyless(w *worker, c *conn, spec *command.Spec, t *slots.Table) (refusal string, routed bool)
	// redirection returns the text of MOVED or ASK.
	redirection(v slots.Verdict, slot slots.Slot, to *slots.Node, listener int, tls bool) string
	// intercept may reword a refusal, or answer the command itself. b is nil unless the command was blocked.
	intercept(w *worker, c *conn, spec *command.Spec, b *blocking, refusal string) (reworded string, answered bool)
	// loggedAddr returns the client's address for the slow log.
	loggedAddr(c *conn) string
	// mayIdle reports whether the timeout directive spares the connection.
	mayIdle(c *conn) bool
}

// directClient is a client of the node's own ports.
type directClient struct{}

func (directClient) refusal(*conn, *command.Spec, [][]byte) string { return "" }
func (directClient) scripts(c *conn) *store.Replicator             { return c.s.scripting.replicator }
func (directClient) scriptBudget(*conn) scriptBudget               { return scriptBudget{} }
func (directClient) busy(c *conn) <-chan struct{}                  { return *c.s.scripting.busy.Load() }
func (directClient) busyReply(c *conn) string                      { return *c.s.scripting.busyReply.Load() }
func (directClient) loggedAddr(c *conn) string                     { return c.addr }
func (directClient) mayIdle(*conn) bool                            { return false }

func (directClient) placeScripting(w *worker, c *conn, spec *command.Spec, args [][]byte) verdict {
	return w.place(c, spec, args)
}

func (directClient) routeKeyless(*worker, *conn, *command.Spec, *slots.Table) (string, bool) {
	return "", false
}

func (directClient) redirection(v slots.Verdict, slot slots.Slot, to *slots.Node, listener int, tls bool) string {
	var buf [64]byte
	return string(slots.AppendRedirectTo(buf[:0], v, slot, to.For(listener, tls)))
}

func (directClient) intercept(_ *worker, _ *conn, _ *command.Spec, _ *blocking, refusal string) (string, bool) {
	return refusal, false
}
