package client

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/resp"
)

// Specs are the commands about the client's own connection, and
// CLIENT.
var Specs = []*core.Spec{
	{Name: "ping", Arity: -1, Flags: core.Fast, Traits: trait.Neutral | trait.WhileSubscribed, Cats: core.CatConnection,
		Tips: core.TipsAllShards, Handler: ping},
	{Name: "echo", Arity: 2, Flags: core.Loading | core.Stale | core.Fast, Traits: trait.Neutral,
		Cats: core.CatConnection, Handler: func(c *core.Ctx) { c.W.Bulk(c.Args[1]) }},
	{Name: "hello", Arity: -1, Flags: helloFlags, Traits: trait.Neutral | trait.SetsState, Cats: core.CatConnection,
		Handler: hello},
	{Name: "auth", Arity: -2, Flags: helloFlags, Traits: trait.Neutral | trait.SetsState, Cats: core.CatConnection,
		Handler: auth},
	{Name: "select", Arity: 2, Flags: core.Loading | core.Stale | core.Fast, Traits: trait.Scoped | trait.SetsState,
		Cats: core.CatConnection, Handler: selectDB},
	{Name: "quit", Arity: -1, Flags: helloFlags | core.Immediate, Traits: trait.Neutral | trait.WhileSubscribed,
		Cats: core.CatConnection, Handler: quit},
	{Name: "reset", Arity: 1, Flags: helloFlags | core.Immediate, Traits: trait.Neutral | trait.WhileSubscribed,
		Cats: core.CatConnection, Cost: core.CostOfUnsubscribingAll},
	clientSpec,
}

const helloFlags = core.NoScript | core.Loading | core.Stale | core.Fast | core.NoAuth | core.AllowBusy

func ping(c *core.Ctx) {
	subscriber := c.C.Has(core.ClientPubSub) && c.W.Proto == 2
	switch len(c.Args) {
	case 1:
		if subscriber {
			pong(c, nil)
			return
		}
		c.W.SimpleString("PONG")
	case 2:
		if subscriber {
			pong(c, c.Args[1])
			return
		}
		c.W.Bulk(c.Args[1])
	default:
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
	}
}

// pong is PING's reply to a subscriber in RESP2: in the shape of a message.
func pong(c *core.Ctx, text []byte) {
	c.W.Array(2)
	c.W.BulkString("pong")
	c.W.Bulk(text)
}

func quit(c *core.Ctx) {
	c.C.Flags |= core.ClientCloseAfterReply
	c.W.OK()
}

func selectDB(c *core.Ctx) {
	n, ok := core.IntBetween(c, c.Args[1], math.MinInt32, math.MaxInt32, "")
	switch db, exists := c.Env.ResolveDB(c.C, n); {
	case !ok:
	case exists:
		c.C.DB = db
		c.W.OK()
	case core.OnlyDB0(c.Env) && !c.C.Has(core.ClientProxied):
		c.W.Error("ERR SELECT is not allowed in cluster mode")
	default:
		c.W.Error(resp.ErrDBIndex)
	}
}

func auth(c *core.Ctx) {
	user, password := []byte(core.DefaultUser), c.Args[1]
	switch {
	case len(c.Args) > 3:
		c.W.Error(resp.ErrSyntax)
		return
	case len(c.Args) == 3:
		user, password = c.Args[1], c.Args[2]
	case core.AccessOf(c.Env).DefaultUserHasNoPass() &&
		c.Env.Tenants.Authenticate(core.DefaultUser, string(password)) == nil:
		c.W.Error("ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?")
		return
	}
	if authenticate(c, user, password) {
		c.W.OK()
	}
}

// authenticate makes user the client's user; it replies the error otherwise.
func authenticate(c *core.Ctx, user, password []byte) bool {
	access := core.AccessOf(c.Env)
	if tenants, ok := access.(core.TenantAccess); ok {
		if admitted, problem := tenants.LoginTenant(c, user, password); admitted {
			return true
		} else if problem != "" {
			c.W.Error(problem)
			return false
		}
	}
	if access.UserUnconfirmed(user) {
		c.W.Error(core.ErrUsersUnconfirmed)
		return false
	}
	if !access.Login(c, user, password) {
		c.W.Error(resp.ErrWrongPass)
		return false
	}
	if c.C.User != string(user) {
		c.C.User = string(user)
	}
	c.C.Flags |= core.ClientAuthenticated
	return true
}

// helloArgs are the arguments of HELLO; nil and 0 stand for absent ones.
type helloArgs struct {
	proto          int
	user, password []byte
	name           []byte
}

// parseHello reads them; problem is the error's text.
func parseHello(args [][]byte) (h helloArgs, problem string) {
	if len(args) > 1 {
		n, ok := resp.ParseInt(args[1])
		switch {
		case !ok:
			return h, "ERR Protocol version is not an integer or out of range"
		case n < 2 || n > 3:
			return h, resp.ErrNoProto
		}
		h.proto = int(n)
	}
	for i := 2; i < len(args); i++ {
		switch more := len(args) - 1 - i; {
		case core.EqualFold(args[i], "auth") && more >= 2:
			h.user, h.password = args[i+1], args[i+2]
			i += 2
		case core.EqualFold(args[i], "setname") && more >= 1:
			h.name = args[i+1]
			if !validName(h.name) {
				return h, errClientName
			}
			i++
		default:
			return h, "ERR Syntax error in HELLO option '" + resp.Quoted(args[i]) + "'"
		}
	}
	return h, ""
}

func hello(c *core.Ctx) {
	h, problem := parseHello(c.Args)
	if problem != "" {
		c.W.Error(problem)
		return
	}
	if h.user != nil && !authenticate(c, h.user, h.password) {
		return
	}
	if !c.C.Has(core.ClientAuthenticated) {
		c.W.Error("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time")
		return
	}
	if h.name != nil {
		c.C.Name = string(h.name)
	}
	if h.proto != 0 {
		c.C.Proto, c.W.Proto = h.proto, h.proto
	}
	mode, role := "standalone", "master"
	if c.Env.Cluster != nil && !c.C.Has(core.ClientProxied) {
		mode = "cluster"
	}
	if c.Env.Node.Replica() && !c.C.Has(core.ClientProxied) {
		role = "replica"
	}
	w := c.W
	fields := 7
	if c.Env.Sentinel {
		mode, fields = "sentinel", 6
	}
	zone := c.Env.Settings.Zone.Load()
	if zone != nil {
		fields++
	}
	w.Map(fields)
	w.BulkString("server")
	w.BulkString("redis")
	w.BulkString("version")
	w.BulkString(c.Env.Settings.VersionFor(c.C))
	w.BulkString("proto")
	w.Int(int64(w.Proto))
	w.BulkString("id")
	w.Int(core.ShownClientID(c.C))
	w.BulkString("mode")
	w.BulkString(mode)
	if !c.Env.Sentinel {
		w.BulkString("role")
		w.BulkString(role)
	}
	w.BulkString("modules")
	core.ReplyModules(c)
	if zone != nil {
		w.BulkString("availability_zone")
		w.BulkString(*zone)
	}
}
