package isolation

import (
	"slices"
	"sync"
	"time"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/observe/latency"
	"clusternode/internal/tenant"
	"clusternode/resp"
)

// Host is what the guard needs from its server.
type Host interface {
	// Admit logs the client of x in with a tenant's account, unless that exceeds its maxclients or its share of the node's.
	Admit(x *core.Ctx, account *acl.Account) (problem string)
	// HasState reports whether the client of x has subscriptions, watched keys or tracking, or is a monitor.
	HasState(x *core.Ctx) bool
	// UsersChanged closes the connections of revoked accounts.
	UsersChanged()
}

// Options are what a guard is made of.
type Options struct {
	Env   *core.Env
	Users *acl.Registry
	Host  Host
	// Change edits a tenant's settings in the whole cluster. Its error is a reply.
	Change func(id string, edit func(*tenant.Settings) error) error
	// Latency formats the durations of commands.
	Latency *latency.Tracker
	// Version is the release of clusternode.
	Version string
}

// guard adds tenants to a node's access control.
type guard struct {
	core.Access
	o           Options
	permissions *acl.Selector
	started     time.Time

	mu     sync.Mutex
	logins map[*tenant.Tenant]*login // of the tenants that have used this node
}

var _ core.TenantAccess = (*guard)(nil)

// login is what the guard keeps for a tenant.
type login struct {
	account *acl.Account // of the requests of other nodes
	// byPassword has the accounts of the clients, by the hash of their password. It is guarded by guard.mu.
	byPassword map[string]*acl.Account

	changes  tenant.Budget // of CONFIG SET
	samples  samples
	baseline baseline
}

// Install extends Env.Access, and adds the tenants' variants of commands to Env.Table, which must not be in use yet.
func Install(o Options) {
	g := &guard{Access: o.Env.Access, o: o, started: time.Now(), logins: map[*tenant.Tenant]*login{}}
	g.permissions = o.Users.TenantSelector(Allowed)
	views := map[string]func(*core.Ctx, *login){
		"info": g.info, "memory|stats": memoryStats, "role": role, "config|get": configGet, "config|set": g.configSet,
		"config|resetstat": resetStats, "latency|histogram": g.latencyHistogram, "latency|latest": latencyLatest,
	}
	for _, spec := range o.Env.Table.Specs() {
		if amplifies(spec) {
			guardGrowth(spec)
		}
		if spec.Name == "swapdb" { // a tenant only gets an error
			spec.UnblockForTenants()
			spec.For(&core.Client{Flags: core.ClientTenant}).Lock = core.LockKeys
		}
		if view := views[spec.FullName()]; view != nil {
			spec.UnblockForTenants()
			variant := spec.For(&core.Client{Flags: core.ClientTenant})
			variant.Handler = g.withLogin(view)
			variant.Lock = core.LockKeys
			variant.Blocks = spec.FullName() == "config|set" // it waits for the voters
		}
	}
	o.Env.Access = g
	o.Env.Tenants.Watch(g.revokeRemoved)
}

func (g *guard) withLogin(view func(*core.Ctx, *login)) core.Handler {
	return func(x *core.Ctx) {
		if l := g.loginOf(x.Env.Tenants.Find(x.C.Tenant())); l != nil {
			view(x, l)
		} else {
			x.W.Error(errRemoved)
		}
	}
}

// loginOf returns nil if the tenant is nil or has been removed.
func (g *guard) loginOf(t *tenant.Tenant) *login {
	g.mu.Lock()
	defer g.mu.Unlock()
	if t == nil || !g.exists(t) {
		return nil
	}
	if g.logins[t] == nil {
		g.logins[t] = &login{account: acl.NewTenantAccount(t, g.permissions), byPassword: map[string]*acl.Account{}}
	}
	return g.logins[t]
}

// accountOf returns the account for the clients that have a password, or nil if that or its tenant has been removed.
func (g *guard) accountOf(t *tenant.Tenant, hash string) *acl.Account {
	l := g.loginOf(t)
	g.mu.Lock()
	defer g.mu.Unlock()
	if l == nil || !g.accepts(t, hash) {
		return nil
	}
	if l.byPassword[hash] == nil {
		l.byPassword[hash] = acl.NewTenantAccount(t, g.permissions)
	}
	return l.byPassword[hash]
}

func (g *guard) accepts(t *tenant.Tenant, hash string) bool {
	return g.exists(t) && slices.Contains(t.Definition().Passwords, hash)
}

func (g *guard) exists(t *tenant.Tenant) bool {
	return g.o.Env.Tenants.Find(t.Definition().Number) == t
}

// revokeRemoved closes the connections of removed tenants and passwords.
func (g *guard) revokeRemoved() {
	revoked := false
	g.mu.Lock()
	for t, l := range g.logins {
		for hash, account := range l.byPassword {
			if !g.accepts(t, hash) {
				if g.exists(t) {
					account.Retire()
				} else { // its script must not write keys that nobody would delete
					account.Revoke()
				}
				delete(l.byPassword, hash)
				revoked = true
			}
		}
		if !g.exists(t) {
			l.account.Revoke()
			delete(g.logins, t)
			revoked = true
		}
	}
	g.mu.Unlock()
	if revoked {
		g.o.Host.UsersChanged()
	}
}

// KnownUsers returns a test for the names by which the client of x can filter CLIENT LIST and CLIENT KILL.
func KnownUsers(x *core.Ctx, users *acl.Registry) func(name []byte) bool {
	return func(name []byte) bool {
		if x.C.Has(core.ClientTenant) {
			return string(name) == x.C.User || string(name) == core.DefaultUser
		}
		named := func(t *tenant.Tenant) bool { return t.Definition().Name == string(name) }
		return users.Find(string(name)) != nil || slices.ContainsFunc(x.Env.Tenants.All(), named)
	}
}

const (
	errRemoved     = "ERR The tenant has been removed"
	errNodePort    = "ERR This is the password of a tenant. Connect to the proxy port"
	errUnconfirmed = "LOADING This node has not yet confirmed the tenants with a majority of the voters"
)

// LoginTenant implements core.TenantAccess.
func (g *guard) LoginTenant(x *core.Ctx, user, password []byte) (admitted bool, problem string) {
	tenants := &x.Env.Tenants
	if len(tenants.All()) == 0 && !x.C.Has(core.ClientTenant) {
		return false, ""
	}
	confirmed := tenants.Confirmed() // first: it begins only after the tenants are up to date
	t := tenants.Authenticate(string(user), string(password))
	isUser := g.o.Users.Authenticate(string(user), password) != nil
	switch proxied := x.C.Has(core.ClientProxied); {
	case !proxied && t != nil && !isUser:
		return false, errNodePort
	case !proxied:
		return false, ""
	case !confirmed && (t != nil || !isUser):
		return false, errUnconfirmed
	case t == nil && !isUser:
		return false, ""
	case t.Number() != x.C.Tenant() && (x.C.Has(core.ClientMulti|core.ClientInExec) || g.o.Host.HasState(x)):
		return false, core.ErrTenantChange
	case t == nil:
		return false, ""
	}
	account := g.accountOf(t, tenant.HashPassword(string(password)))
	if account == nil {
		return false, resp.ErrWrongPass
	}
	problem = g.o.Host.Admit(x, account)
	return problem == "", problem
}
