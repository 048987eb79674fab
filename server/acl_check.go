package server

import (
	"strings"

	"clusternode/command"
	"clusternode/internal/acl"
)

// Permissions are checked wherever a client's command is about to run: in execute and runStep,
// before it takes any action, and again for each command of EXEC, of a script, and of a blocked
// client that wakes. All of them ask conn.restricted first, which is nil for most users.

// restricted returns the connection's user, or nil if it may do everything.
func (c *conn) restricted() *acl.User { return c.account.Load().Restricted() }

// restrictedUser is conn.restricted for a handler.
func restrictedUser(x *command.Ctx) *acl.User { return connOf(x).restricted() }

// forbids rejects a command that the user may not run, and reports whether it did.
func (w *worker) forbids(c *conn, u *acl.User, spec *command.Spec, args [][]byte) bool {
	db := c.DB
	if c.Has(command.ClientMulti) {
		db = c.queueDB
	}
	v := w.checker.Check(u, spec, args, db)
	if v.Reason == acl.Allowed {
		return false
	}
	if u.Deleted() { // the connection is about to be closed
		c.Flags |= command.ClientCloseAfterReply
		return true
	}
	if c.parked != parkOffload {
		c.lastCmd = spec
	}
	w.s.logDenial(c, denialEvent(v, u, aclContext(&c.Client), spec, args), args)
	w.reject(c, spec, "NOPERM "+v.Message(u, spec))
	return true
}

// forbidsQueued is forbids for a command of EXEC, which was allowed when it was queued.
func (w *worker) forbidsQueued(c *conn, u *acl.User, q *queued) bool {
	v := w.checker.Check(u, q.spec, q.args, c.DB)
	text := "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
		"This command is no longer allowed for the following reason: no permission to "
	switch v.Reason {
	case acl.Allowed:
		return false
	case acl.DeniedCommand:
		text += "execute the command or subcommand"
	case acl.DeniedKey:
		text += "touch the specified keys"
	case acl.DeniedDatabase:
		text = strings.TrimSuffix(text, " to ") // as in Valkey
	default:
		text += "access one of the channels used as arguments"
	}
	w.s.logDenial(c, denialEvent(v, u, acl.InMulti, q.spec, q.args), q.args)
	w.w.Error(text)
	w.countError(text)
	return true
}

// forbidsInScript returns the error for a command that the script's user may not run, or "".
func (w *worker) forbidsInScript(c *conn, u *acl.User, spec *command.Spec, args [][]byte) string {
	v := w.checker.Check(u, spec, args, c.DB)
	if v.Reason == acl.Allowed {
		return ""
	}
	w.s.logDenial(c, denialEvent(v, u, acl.InScript, spec, args), args)
	return "ERR ACL failure in script: " + v.Message(u, spec)
}

// forbidsWaking ends a wait that the worker has claimed, if the user has lost the permission for
// its command. The connection's owner logs the denial, because only it can describe the client.
func (w *worker) forbidsWaking(b *blocking, u *acl.User) bool {
	v := w.checker.Check(u, b.spec, b.args, b.c.DB)
	if v.Reason == acl.Allowed {
		return false
	}
	b.denied = new(denialEvent(v, u, acl.TopLevel, b.spec, b.args))
	text := "NOPERM " + v.Message(u, b.spec)
	w.countError(text)
	b.state.Store(blockOver)
	w.s.answer(b, errorReply(text))
	return true
}

// mayRestore reports whether the user may restore the key whose payload is arriving.
func (c *conn) mayRestore(spec *command.Spec) bool {
	u := c.restricted()
	if u == nil {
		return true
	}
	args := [][]byte{c.parser.Arg(c.in, 0), c.parser.Arg(c.in, 1)}
	return new(acl.Checker).Check(u, spec, args, c.DB).Reason == acl.Allowed
}

// ReadsAllKeys implements command.AccessControl.
func (s *Server) ReadsAllKeys(x *command.Ctx) bool {
	u := restrictedUser(x)
	return u == nil || workerOf(x).checker.ReadsAllKeys(u, x.Spec, x.Args, x.C.DB)
}

func aclContext(c *command.Client) acl.Context {
	if c.Has(command.ClientMulti | command.ClientInExec) {
		return acl.InMulti
	}
	return acl.TopLevel
}

func denialEvent(v acl.Verdict, u *acl.User, in acl.Context, spec *command.Spec, args [][]byte) acl.Event {
	return acl.Event{Reason: v.Reason, Context: in, Object: v.Object(spec, args), User: u.Name()}
}

// logDenial adds to ACL LOG, and ends a slot import on the connection. The caller owns the
// connection or runs its command.
func (s *Server) logDenial(c *conn, e acl.Event, args [][]byte) {
	if c.imports != nil { // the slots must not be taken without this write
		s.slotMoves.EndImport(c.imports, "the source's ACL user lacks a permission, see ACL LOG")
	}
	view := c.frozen
	if view == nil {
		view = c.viewRunning(s, args)
	}
	s.access.Record(e, view.String())
}
