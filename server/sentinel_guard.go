package server

import (
	"net/netip"
	"slices"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/glob"
	"clusternode/internal/sentinel"
)

// A sentinel without a password would let anybody fail over nodes that have one. So it takes administration only from
// its own machine, or from a client that has sent the nodes' password. Discovery and the other sentinels need none.

const errSentinelGuarded = "NOAUTH This sentinel has no password of its own, so it takes administration only from " +
	"its own machine, or after AUTH with the password of the monitored nodes"

// publicSentinelCommands are what any client of a sentinel may run, by their full or their container's names.
var publicSentinelCommands = []string{
	"auth", "hello", "ping", "info", "role", "command", "acl|whoami", "acl|help",
	"publish", "subscribe", "unsubscribe", "psubscribe", "punsubscribe",
	"client|id", "client|info", "client|getname", "client|setname", "client|setinfo", "client|reply", "client|help",
	"client|no-evict", "client|tracking", "client|trackinginfo", "client|caching", "client|getredir", "client|capa",
	"sentinel|get-master-addr-by-name", "sentinel|master", "sentinel|masters", "sentinel|replicas", "sentinel|slaves",
	"sentinel|sentinels", "sentinel|ckquorum", "sentinel|myid", "sentinel|help", "sentinel|is-master-down-by-addr",
}

// sentinelRefusal is clientKind.refusal for the clients of a sentinel.
func sentinelRefusal(c *conn, spec *core.Spec, args [][]byte) string {
	name := spec.FullName()
	container, _, _ := strings.Cut(name, "|")
	if slices.Contains(publicSentinelCommands, name) || slices.Contains(publicSentinelCommands, container) {
		return ""
	}
	concerns := allPrimaries
	switch name {
	case "sentinel|failover", "sentinel|remove", "sentinel|set":
		concerns = func(primary string) bool { return primary == string(args[2]) }
	case "sentinel|reset":
		concerns = func(primary string) bool { return glob.Match(args[2], []byte(primary)) }
	}
	if c.mayAdminister(concerns) {
		return ""
	}
	return errSentinelGuarded
}

func allPrimaries(string) bool { return true }

// mayAdminister reports whether a sentinel obeys the client in a matter that concerns some of its primaries.
func (c *conn) mayAdminister(concerns func(primary string) bool) bool {
	hasLoggedIn := c.s.PasswordRequired() || !c.scope.account.Load().User().NoPass()
	if hasLoggedIn || c.local() || c.ip() == ipOfAddr(c.laddr) {
		return true
	}
	for _, login := range c.s.sentinel.NodeLogins() {
		if concerns(login.Primary) && !slices.Contains(c.extra().nodePasswords, login.Password) {
			return false
		}
	}
	return true
}

func (c *conn) ip() netip.Addr { return ipOfAddr(c.addr) }

func ipOfAddr(addr string) netip.Addr {
	a, _ := netip.ParseAddrPort(addr) // a Unix socket has none
	return a.Addr().Unmap().WithZone("")
}

// noteNodePassword remembers that the client of a sentinel without a password has sent that of monitored nodes, and
// reports whether it has. user is the name that it has sent with it.
func (c *conn) noteNodePassword(user, password []byte) bool {
	accepts := func(l sentinel.NodeLogin) bool { return l.Accepts(string(user), password) }
	if c.s.sentinel == nil || c.s.PasswordRequired() || !slices.ContainsFunc(c.s.sentinel.NodeLogins(), accepts) {
		return false
	}
	if known := &c.extra().nodePasswords; !slices.Contains(*known, string(password)) {
		*known = append(*known, string(password))
	}
	return true
}

// sentinelCaller describes the sender of a SENTINEL command or of a hello message.
func sentinelCaller(x *core.Ctx) sentinel.Caller {
	c := connOf(x)
	return sentinel.Caller{Anonymous: !c.mayAdminister(allPrimaries), IP: c.ip()}
}

// sentinelCommand is the handler of SENTINEL.
func (s *Server) sentinelCommand(x *core.Ctx) {
	s.sentinel.Command(x.W, sentinelCaller(x), x.Args)
	// A client that has set auth-pass knows it, and may go on to set the other options.
	if core.EqualFold(x.Args[1], "set") {
		for _, arg := range x.Args[3:] {
			connOf(x).noteNodePassword([]byte(core.DefaultUser), arg)
		}
	}
}

// acceptNodePasswords makes AUTH with only a password accept that of the nodes. Server.Login handles the other forms.
func acceptNodePasswords(auth *core.Spec) {
	usual := auth.Handler
	auth.Handler = func(x *core.Ctx) {
		if len(x.Args) == 2 && connOf(x).noteNodePassword([]byte(core.DefaultUser), x.Args[1]) {
			x.W.OK()
			return
		}
		usual(x)
	}
}
