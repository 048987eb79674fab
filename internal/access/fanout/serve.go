package fanout

import (
	"bytes"
	"context"
	"strings"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/tenant/isolation"
	"clusternode/resp"
	"clusternode/slots"
)

// requestName starts a request of another node. It is not in the command table, so that the user for replication needs
// no further permission, and transactions and scripts cannot send it.
const requestName = "@fanout"

// IsRequest reports whether a command is for Serve.
func IsRequest(args [][]byte) bool { return len(args) > 1 && string(args[0]) == requestName }

// client describes the command for which a coordinator asks.
type client struct {
	user     string
	tenant   bool
	db       int
	command  string // the full name
	firstArg string // ACL rules can depend on it
}

func clientOf(x *core.Ctx) client {
	c := client{user: x.C.User, tenant: x.C.Has(core.ClientTenant), db: x.C.DB}
	if len(x.Args) > 1 {
		c.firstArg = string(x.Args[1])
	}
	if x.Spec != nil {
		c.command = x.Spec.FullName()
	}
	return c
}

// Refusal returns the error for a connection that may not send requests, or "". A request can read as any user, so it
// needs the permission for PSYNC, which reveals all data anyway.
func (n *Node) Refusal(x *core.Ctx) string {
	const otherRoles = core.ClientProxied | core.ClientTenant | core.ClientMulti | core.ClientPubSub |
		core.ClientPrimary | core.ClientReplica | core.ClientImports | core.ClientMonitor
	if n.view() == nil || x.C.Has(otherRoles) {
		return resp.UnknownCommand(x.Args)
	}
	if !x.C.Has(core.ClientAuthenticated) && x.Env.Node.PasswordRequired() {
		return resp.ErrNoAuth
	}
	if err := permit(n.deps.Host.Account(x).Load(), n.commands()["psync"], [][]byte{[]byte("psync")}, 0); err != nil {
		return err.Error()
	}
	return ""
}

// permit checks a command against an account, unless that is nil.
func permit(account *acl.Account, spec *core.Spec, args [][]byte, db int) error {
	if account == nil {
		return nil
	}
	if u := account.Restricted(); u != nil {
		if v := new(acl.Checker).Check(u, spec, args, db); v.Reason != acl.Allowed {
			return ReplyError("NOPERM " + v.Message(u, spec))
		}
	}
	return nil
}

// Serve replies to a request that has no Refusal. It runs like a handler with Spec.Blocks. The reply must wait for the
// commit of all earlier writes.
func (n *Node) Serve(x *core.Ctx) {
	answer, err := n.serve(x)
	writeAnswer(x.W, answer, err)
}

func (n *Node) serve(x *core.Ctx) ([]byte, error) {
	m, err := decodeMessage(bytes.Join(x.Args[1:], nil))
	switch {
	case err != nil:
		return nil, err
	case m.node != n.id():
		return nil, nodeDown(m.node, "is no longer at its address")
	case m.op >= operations:
		return nil, needsUpgrade(m.node)
	case m.op == opRelease:
		n.endSurvey(m.token)
		return nil, nil
	}
	restore, err := n.actFor(x, m)
	if err != nil {
		return nil, err
	}
	defer restore()
	ctx, cancel := context.WithCancel(n.life)
	defer cancel()
	n.serving.Store(x.C.ID, cancel)
	defer n.serving.Delete(x.C.ID)
	if m.timeout > 0 {
		var stop context.CancelFunc
		ctx, stop = context.WithTimeout(ctx, m.timeout)
		defer stop()
	}
	answer, err := n.handle(ctx, x, m)
	if n.life.Err() != nil {
		return nil, nodeDown(m.node, "is shutting down")
	}
	return answer, err
}

// Disconnected cancels the request of a connection, if it has one.
func (n *Node) Disconnected(clientID int64) {
	if cancel, ok := n.serving.Load(clientID); ok {
		cancel.(context.CancelFunc)()
	}
}

// actFor gives x the user, the database and the command of the coordinator's client, until restore.
func (n *Node) actFor(x *core.Ctx, m *message) (restore func(), err error) {
	c := m.client
	spec := n.commands()[c.command]
	if spec == nil || len(spec.Keys) > 0 || spec.FindKeys != nil { // only commands without keys fan out
		return nil, needsUpgrade(m.node)
	}
	account, err := n.accountOf(c)
	if err != nil {
		return nil, err
	}
	name, _, _ := strings.Cut(c.command, "|")
	args := [][]byte{[]byte(name), []byte(c.firstArg)}
	if err := permit(account, spec, args, c.db); err != nil {
		return nil, err
	}
	login := n.deps.Host.Account(x)
	user, db := x.C.User, x.C.DB
	m.sender = login.Swap(account)
	x.C.SetTenant(account.Tenant().Number())
	x.C.User, x.C.DB = c.user, c.db
	x.Spec, x.Args, x.Keys = spec, args, x.Keys[:0]
	return func() {
		login.Store(m.sender)
		x.C.SetTenant(0)
		x.C.User, x.C.DB = user, db
	}, nil
}

func (n *Node) accountOf(c client) (*acl.Account, error) {
	env, users := n.deps.Env, n.deps.Access.Users
	if tenant := slots.TenantOf(c.db); tenant != 0 || c.tenant {
		account := isolation.AccountOf(env, tenant)
		if account == nil {
			return nil, nodeDown(n.id(), "has not confirmed the tenant")
		}
		if c.tenant {
			return account, nil
		}
	} else if c.db >= max(env.ClusterDatabases, 1) {
		return nil, ReplyError("ERR DB index is out of range on node " + n.id())
	}
	if account := users.FindActive(c.user); account != nil {
		return account, nil
	}
	if users.Unconfirmed(c.user) {
		return nil, nodeDown(n.id(), "has not confirmed the shared users")
	}
	return nil, ReplyError("NOPERM User " + c.user + " is missing or disabled on node " + n.id())
}
