package server

import (
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
)

// restricted returns the connection's user, or nil if it may do everything.
func (s *scope) restricted() *acl.User { return s.account.Load().Restricted() }

// restrictedUser is scope.restricted for a handler.
func restrictedUser(x *core.Ctx) *acl.User { return scopeOf(x).restricted() }

// noReply is the refusal for a client that is disconnected instead.
const noReply = "no reply"

// permissionRefusal logs and returns the error for a command that the user may not run. Otherwise it returns "".
func (w *worker) permissionRefusal(c *conn, u *acl.User, spec *core.Spec, args [][]byte, from origin) string {
	if from == fromClient && u.Deleted() {
		c.Flags |= core.ClientCloseAfterReply
		return noReply
	}
	v := w.checker.Check(u, spec, args, c.nextDB())
	if v.Reason == acl.Allowed {
		return ""
	}
	event, text := denialEvent(v, u, aclContext(&c.Client), spec, args), "NOPERM "+v.Message(u, spec)
	switch {
	case from == fromWait: // the connection's owner logs the denial, because only it can describe the client
		c.block.Load().denied = new(event)
		return text
	case from == fromExec:
		text = revokedInExec(v.Reason)
	case from == fromScript:
		event.Context, text = acl.InScript, "ERR ACL failure in script: "+v.Message(u, spec)
	case !c.offloaded():
		c.lastCmd = spec
	}
	w.s.logDenial(c, event, args)
	return text
}

// revokedInExec returns the error for a command of EXEC that was allowed when it was queued.
func revokedInExec(reason acl.Reason) string {
	const text = "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
		"This command is no longer allowed for the following reason: no permission"
	switch reason {
	case acl.DeniedCommand:
		return text + " to execute the command or subcommand"
	case acl.DeniedKey:
		return text + " to touch the specified keys"
	case acl.DeniedDatabase:
		return text // as in Valkey
	}
	return text + " to access one of the channels used as arguments"
}

// permits reports whether the user may run a command in a database. It logs nothing, and any goroutine may call it.
func (s *scope) permits(spec *core.Spec, args [][]byte, db int) bool {
	u := s.restricted()
	return u == nil || new(acl.Checker).Check(u, spec, args, db).Reason == acl.Allowed
}

// ReadsAllKeys implements core.AccessControl.
func (s *Server) ReadsAllKeys(x *core.Ctx) bool {
	u := restrictedUser(x)
	return u == nil || workerOf(x).checker.ReadsAllKeys(u, x.Spec, x.Args, x.C.DB)
}

func aclContext(c *core.Client) acl.Context {
	if c.Has(core.ClientMulti | core.ClientInExec) {
		return acl.InMulti
	}
	return acl.TopLevel
}

func denialEvent(v acl.Verdict, u *acl.User, in acl.Context, spec *core.Spec, args [][]byte) acl.Event {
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
