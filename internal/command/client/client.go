package client

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/resp"
)

// clientSpec is CLIENT. The subcommands that concern other connections get their handlers from
// package server, and filter.go parses their arguments.
var clientSpec = &core.Spec{
	Name: "client", Arity: -2, Subs: []*core.Spec{
		{Name: "id", Arity: 2, Flags: clientFlags, Traits: trait.Neutral | trait.OwnNode, Cats: core.CatConnection,
			Handler: func(c *core.Ctx) { c.W.Int(core.ShownClientID(c.C)) }},
		{Name: "info", Arity: 2, Flags: clientFlags, Traits: trait.Neutral, Cats: core.CatConnection,
			Tips: core.TipsNondeterministic},
		{Name: "list", Arity: -2, Flags: core.Admin | clientFlags,
			Traits: trait.Scoped | trait.EveryNode | trait.AdminViaProxy | trait.SkipsGate, Cats: core.CatConnection,
			Tips: core.TipsNondeterministic, Blocks: true, Tries: true},
		{Name: "kill", Arity: -3, Flags: core.Admin | clientFlags,
			Traits: trait.Scoped | trait.EveryNode | trait.AdminViaProxy | trait.SkipsGate, Cats: core.CatConnection,
			Blocks: true},
		{Name: "pause", Arity: -3, Flags: core.Admin | clientFlags, Traits: trait.NoTenants, Cats: core.CatConnection,
			Lock: core.LockGate},
		{Name: "unblock", Arity: -3, Flags: core.Admin | clientFlags,
			Traits: trait.Scoped | trait.EveryNode | trait.AdminViaProxy, Cats: core.CatConnection},
		{Name: "unpause", Arity: 2, Flags: core.Admin | clientFlags, Traits: trait.NoTenants, Cats: core.CatConnection},
		{Name: "capa", Arity: -3, Flags: clientFlags | core.AllowBusy, Traits: trait.Neutral, Cats: core.CatConnection,
			Handler: clientCapa},
		{Name: "getname", Arity: 2, Flags: clientFlags, Traits: trait.Neutral, Cats: core.CatConnection,
			Handler: clientGetName},
		{Name: "setname", Arity: 3, Flags: clientFlags, Traits: trait.Neutral | trait.SetsState,
			Cats: core.CatConnection, Tips: core.TipsAllNodes, Handler: clientSetName},
		{Name: "setinfo", Arity: 4, Flags: clientFlags, Traits: trait.Neutral | trait.SetsState,
			Cats: core.CatConnection, Tips: core.TipsAllNodes, Handler: clientSetInfo},
		{Name: "no-evict", Arity: 3, Flags: core.Admin | clientFlags,
			Traits: trait.NoTenants | trait.SetsState | trait.AdminViaProxy, Cats: core.CatConnection,
			Handler: clientMode(core.ClientNoEvict)},
		{Name: "no-touch", Arity: 3, Flags: clientFlags, Traits: trait.Neutral | trait.SetsState,
			Cats: core.CatConnection, Handler: clientMode(core.ClientNoTouch)},
		{Name: "import-source", Arity: 3, Flags: clientFlags, Traits: trait.NoTenants | trait.NodePortOnly,
			Cats: core.CatConnection, Handler: clientImportSource},
		{Name: "import-watch", Arity: -4, Flags: core.Admin | clientFlags, Traits: trait.NoTenants | trait.NodePortOnly,
			Cats: core.CatConnection, Handler: clientImportWatch},
		{Name: "reply", Arity: 3, Flags: clientFlags, Traits: trait.Neutral, Cats: core.CatConnection,
			Handler: clientReply},
		{Name: "tracking", Arity: -3, Flags: clientFlags, Traits: trait.Scoped | trait.Listens,
			Cats: core.CatConnection},
		{Name: "caching", Arity: 3, Flags: clientFlags, Traits: trait.Neutral, Cats: core.CatConnection},
		{Name: "trackinginfo", Arity: 2, Flags: clientFlags, Traits: trait.Neutral | trait.OwnNode,
			Cats: core.CatConnection},
		{Name: "getredir", Arity: 2, Flags: clientFlags, Traits: trait.Neutral | trait.OwnNode,
			Cats: core.CatConnection},
		{Name: "help", Arity: 2, Flags: core.Loading | core.Stale, Cats: core.CatConnection,
			Handler: core.HelpHandler("CLIENT", clientHelp...)},
	},
}

const clientFlags = core.NoScript | core.Loading | core.Stale

var clientHelp = []string{
	"CACHING (YES|NO)",
	"    Enable/disable tracking of the keys for next command in OPTIN/OPTOUT modes.",
	"CAPA <capability> [<capability> ...]",
	"    Declare what the client supports. With REDIRECT, a replica outside cluster mode",
	"    redirects reads and writes to its primary.",
	"GETREDIR",
	"    Return the client ID we are redirecting to when tracking is enabled.",
	"GETNAME",
	"    Return the name of the current connection.",
	"ID",
	"    Return the ID of the current connection.",
	"IMPORT-SOURCE (ON|OFF)",
	"    Let this connection read and write expired keys while import-mode is on.",
	"IMPORT-WATCH <id> (ON [<db> ...]|OFF)",
	"    Return the first write to these databases by a connection that has not sent this.",
	"INFO",
	"    Return information about the current client connection.",
	"KILL <ip:port>",
	"    Kill connection made from <ip:port>.",
	"KILL <option> <value> [<option> <value> [...]]",
	"    Kill connections. Options are:",
	"    * ADDR (<ip:port>|<unixsocket>:0)",
	"      Kill connections made from the specified address",
	"    * LADDR (<ip:port>|<unixsocket>:0)",
	"      Kill connections made to specified local address",
	"    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
	"      Kill connections by type.",
	"    * USER <username>",
	"      Kill connections authenticated by <username>.",
	"    * SKIPME (YES|NO)",
	"      Skip killing current connection (default: yes).",
	"    * ID <client-id>",
	"      Kill connections by client id.",
	"    * MAXAGE <seconds>, IDLE <seconds>",
	"      Kill connections that have been open or idle for at least this long.",
	"    * NAME, LIB-NAME, LIB-VER, IP, DB, FLAGS or CAPA <value>",
	"      Kill connections with this value. The prefix NOT- negates an option,",
	"      except SKIPME, MAXAGE and IDLE. LIST accepts all of these options too.",
	"LIST [options ...]",
	"    Return information about client connections. Options:",
	"    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
	"      Return clients of specified type.",
	"UNPAUSE",
	"    Stop the current client pause, resuming traffic.",
	"PAUSE <timeout> [WRITE|ALL]",
	"    Suspend all, or just write, clients for <timeout> milliseconds.",
	"REPLY (ON|OFF|SKIP)",
	"    Control the replies sent to the current connection.",
	"SETNAME <name>",
	"    Assign the name <name> to the current connection.",
	"SETINFO <option> <value>",
	"    Set client meta attr. Options are:",
	"    * LIB-NAME: the client lib name.",
	"    * LIB-VER: the client lib version.",
	"UNBLOCK <clientid> [TIMEOUT|ERROR]",
	"    Unblock the specified blocked client.",
	"TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]",
	"         [OPTIN] [OPTOUT] [NOLOOP]",
	"    Control server assisted client side caching.",
	"TRACKINGINFO",
	"    Report tracking status for the current connection.",
	"NO-EVICT (ON|OFF)",
	"    Protect current client connection from eviction.",
	"NO-TOUCH (ON|OFF)",
	"    Will not touch LRU/LFU stats when this mode is on.",
}

const errClientName = "ERR Client names cannot contain spaces, newlines or special characters."

// validName allows what prints as one word in CLIENT LIST, up to a NUL byte.
func validName(name []byte) bool {
	for _, b := range name {
		if b == 0 {
			break
		}
		if b < '!' || b > '~' {
			return false
		}
	}
	return true
}

// clientCapa ignores unknown capabilities, as Valkey does: a client declares them to any server.
func clientCapa(c *core.Ctx) {
	for _, name := range c.Args[2:] {
		if core.EqualFold(name, "redirect") {
			c.C.Flags |= core.ClientRedirects
		}
	}
	c.W.OK()
}

func clientGetName(c *core.Ctx) {
	if c.C.Name == "" {
		c.W.Null()
		return
	}
	c.W.BulkString(c.C.Name)
}

func clientSetName(c *core.Ctx) {
	if !validName(c.Args[2]) {
		c.W.Error(errClientName)
		return
	}
	c.C.Name = string(c.Args[2])
	c.W.OK()
}

func clientSetInfo(c *core.Ctx) {
	var to *string
	switch attr := c.Args[2]; {
	case core.EqualFold(attr, "lib-name"):
		to = &c.C.LibName
	case core.EqualFold(attr, "lib-ver"):
		to = &c.C.LibVer
	default:
		c.W.Error("ERR Unrecognized option '" + resp.Quoted(attr) + "'")
		return
	}
	if !validName(c.Args[3]) {
		c.W.Error("ERR " + resp.Quoted(c.Args[2]) + " cannot contain spaces, newlines or special characters.")
		return
	}
	*to = string(c.Args[3])
	c.W.OK()
}

// clientMode makes the handler of a subcommand that switches a mode.
func clientMode(f core.ClientFlags) core.Handler {
	return func(c *core.Ctx) {
		if on, ok := core.OnOff(c, c.Args[2]); ok {
			core.SetClientFlag(c.C, f, on)
			c.W.OK()
		}
	}
}

// clientReply changes what the server does with replies from now on; OFF and
// SKIP have none of their own.
func clientReply(c *core.Ctx) {
	switch mode := c.Args[2]; {
	case core.EqualFold(mode, "on"):
		core.SetClientFlag(c.C, core.ClientReplyOff|core.ClientReplySkip|core.ClientReplySkipNext, false)
		c.W.OK()
	case core.EqualFold(mode, "off"):
		core.SetClientFlag(c.C, core.ClientReplyOff, true)
	case core.EqualFold(mode, "skip"):
		if !c.C.Has(core.ClientReplyOff) {
			core.SetClientFlag(c.C, core.ClientReplySkipNext, true)
		}
	default:
		c.W.Error(resp.ErrSyntax)
	}
}

func clientImportSource(c *core.Ctx) {
	if !c.Env.Settings.ImportMode.Load() && !core.EqualFold(c.Args[2], "off") {
		c.W.Error("ERR Server is not in import mode")
		return
	}
	clientMode(core.ClientImportSource)(c)
}
