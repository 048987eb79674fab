package acl

import (
	"crypto/rand"
	"encoding/hex"
	"strings"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// Host is what the subcommands need from the server. Its methods run inside the command, so they
// are under the gate if the command is. No mutex of this package is held.
type Host interface {
	// Resolve returns the command or subcommand that args name, or nil if it is unknown.
	Resolve(args [][]byte) *core.Spec
	// DisconnectRevoked closes the connections that have lost their user or a channel through x.
	DisconnectRevoked(x *core.Ctx)
}

// commands are the handlers of one store.
type commands struct {
	*Store
	host Host
}

// Handlers returns the subcommands of ACL.
func (s *Store) Handlers(host Host) map[string]core.Handler {
	c := commands{s, host}
	return map[string]core.Handler{
		"acl|cat":     c.handleACLCat,
		"acl|deluser": c.handleACLDelUser,
		"acl|dryrun":  c.handleACLDryRun,
		"acl|genpass": handleACLGenPass,
		"acl|getuser": c.handleACLGetUser,
		"acl|list":    c.userLister((*User).String),
		"acl|load":    c.handleACLLoad,
		"acl|log":     c.handleACLLog,
		"acl|save":    c.handleACLSave,
		"acl|setuser": c.handleACLSetUser,
		"acl|users":   c.userLister((*User).Name),
		"acl|whoami":  func(x *core.Ctx) { x.W.BulkString(x.C.User) },
	}
}

func argStrings(args [][]byte) []string {
	words := make([]string, len(args))
	for i, a := range args {
		words[i] = string(a)
	}
	return words
}

// tooManyACLArgs replies with an error if a subcommand has more than its one optional argument.
func tooManyACLArgs(x *core.Ctx) bool {
	if len(x.Args) > 3 {
		x.W.Error(resp.SubcommandSyntax(x.Args[1], "acl"))
	}
	return len(x.Args) > 3
}

func (s commands) handleACLSetUser(x *core.Ctx) {
	if err := s.Users.SetUser(string(x.Args[2]), argStrings(x.Args[3:])...); err != nil {
		x.W.Error("ERR " + err.Error())
		return
	}
	s.host.DisconnectRevoked(x)
	x.W.OK()
}

func (s commands) handleACLDelUser(x *core.Ctx) {
	n, err := s.Users.Delete(argStrings(x.Args[2:])...)
	if err != nil {
		x.W.Error("ERR " + err.Error())
		return
	}
	s.host.DisconnectRevoked(x)
	x.W.Int(int64(n))
}

func (s commands) userLister(describe func(*User) string) core.Handler {
	return func(x *core.Ctx) {
		users := s.Users.Users()
		x.W.Array(len(users))
		for _, u := range users {
			x.W.BulkString(describe(u))
		}
	}
}

func (s commands) handleACLGetUser(x *core.Ctx) {
	account, w := s.Users.Find(string(x.Args[2])), x.W
	var u *User
	if account != nil {
		u = account.User()
	}
	if u == nil || u.Deleted() {
		w.Null()
		return
	}
	fields := 3 // as in Redis, unless the user needs Valkey's fourth
	if u.LimitsDatabases() {
		fields++
	}
	permissions := func(sel *Selector) {
		for _, word := range []string{"commands", sel.Commands(), "keys", sel.Keys(), "channels", sel.Channels(), "databases", sel.Databases()}[:2*fields] {
			w.BulkString(word)
		}
	}
	w.Map(3 + fields)
	w.BulkString("flags")
	w.Set(len(u.Flags()))
	for _, flag := range u.Flags() {
		w.BulkString(flag)
	}
	w.BulkString("passwords")
	w.Strings(u.PasswordHashes())
	permissions(u.Selectors()[0])
	w.BulkString("selectors")
	w.Array(len(u.Selectors()) - 1)
	for _, sel := range u.Selectors()[1:] {
		w.Map(fields)
		permissions(sel)
	}
}

func (s commands) handleACLCat(x *core.Ctx) {
	if tooManyACLArgs(x) {
		return
	}
	if len(x.Args) == 2 {
		x.W.Strings(Categories())
		return
	}
	members, ok := s.Users.Options().Catalog.Category(string(x.Args[2]))
	if !ok {
		x.W.Error("ERR Unknown category '" + resp.Quoted(x.Args[2][:min(len(x.Args[2]), 128)]) + "'")
		return
	}
	x.W.Array(len(members))
	for _, spec := range members {
		x.W.BulkString(spec.FullName())
	}
}

func handleACLGenPass(x *core.Ctx) {
	if tooManyACLArgs(x) {
		return
	}
	bits, ok := int64(256), true
	if len(x.Args) == 3 {
		bits, ok = resp.ParseInt(x.Args[2])
	}
	switch {
	case !ok:
		x.W.Error(resp.ErrNotInteger)
	case bits <= 0 || bits > 4096:
		x.W.Error("ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096")
	default:
		random := make([]byte, (bits+7)/8)
		rand.Read(random) // never fails
		x.W.BulkString(hex.EncodeToString(random)[:(bits+3)/4])
	}
}

func (s commands) handleACLDryRun(x *core.Ctx) {
	account, args := s.Users.Find(string(x.Args[2])), x.Args[3:]
	switch spec := s.host.Resolve(args); {
	case account == nil:
		x.W.Error("ERR User '" + resp.Quoted(x.Args[2]) + "' not found")
	case spec == nil:
		x.W.Error("ERR Command '" + resp.Quoted(args[0]) + "' not found")
	case !spec.ArityOK(len(args)):
		x.W.Error(resp.WrongArity(spec.FullName()))
	default:
		u := account.User()
		if v := new(Checker).Check(u, spec, args, x.C.DB); v.Reason != Allowed {
			x.W.BulkString(v.Explain(u, spec, args))
			return
		}
		x.W.OK()
	}
}

func (s commands) handleACLLog(x *core.Ctx) {
	if tooManyACLArgs(x) {
		return
	}
	count, w := int64(10), x.W
	if len(x.Args) == 3 {
		if strings.EqualFold(string(x.Args[2]), "reset") {
			s.Log.Reset()
			w.OK()
			return
		}
		var ok bool
		if count, ok = resp.ParseInt(x.Args[2]); !ok {
			w.Error(resp.ErrNotInteger)
			return
		}
	}
	text := func(name, value string) { w.BulkString(name); w.BulkString(value) }
	number := func(name string, value int64) { w.BulkString(name); w.Int(value) }
	entries := s.Log.Newest(count)
	w.Array(len(entries))
	for _, e := range entries {
		w.Map(10)
		number("count", e.Count)
		text("reason", e.Reason.String())
		text("context", string(e.Context))
		text("object", e.Object)
		text("username", e.User)
		w.BulkString("age-seconds")
		w.Double(float64(max(x.Now-e.Updated, 0)) / 1000)
		text("client-info", e.Client)
		number("entry-id", e.ID)
		number("timestamp-created", e.Created)
		number("timestamp-last-updated", e.Updated)
	}
}

const errNoACLFile = "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER " +
	"command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users in the Redis configuration."

func (s commands) handleACLLoad(x *core.Ctx) {
	if s.file == "" {
		x.W.Error(errNoACLFile)
	} else if err := s.loadACLFile(); err != nil {
		x.W.Error("ERR " + err.Error())
	} else {
		s.host.DisconnectRevoked(x)
		x.W.OK()
	}
}

func (s commands) handleACLSave(x *core.Ctx) {
	if s.file == "" {
		x.W.Error(errNoACLFile)
	} else if err := s.saveACLFile(); err != nil {
		s.log.Warning("Saving the ACL file %s failed: %v", s.file, config.Reason(err))
		x.W.Error("ERR There was an error trying to save the ACLs. Please check the server logs for more information")
	} else {
		x.W.OK()
	}
}
