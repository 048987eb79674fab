package server

import (
	"strings"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/resp"
)

// PasswordRequired implements core.Node: the default user is off or needs a password.
func (s *Server) PasswordRequired() bool {
	u := s.access.Users.Default().User()
	return !u.Enabled() || !u.NoPass()
}

// DefaultUserHasNoPass implements core.AccessControl.
func (s *Server) DefaultUserHasNoPass() bool { return s.access.Users.Default().User().NoPass() }

// Authenticate implements core.Node. It checks a password without a connection.
func (s *Server) Authenticate(user, password []byte) bool {
	if s.access.Users.Authenticate(string(user), password) != nil {
		return true
	}
	e := acl.Event{Reason: acl.DeniedAuth, Context: acl.TopLevel, Object: "AUTH", User: string(user)}
	s.access.Record(e, "")
	return false
}

// UserUnconfirmed implements core.Access. It makes AUTH and HELLO reply LOADING while a user may be shared and out of date.
func (s *Server) UserUnconfirmed(user []byte) bool { return s.access.Users.Unconfirmed(string(user)) }

// Login implements core.AccessControl.
func (s *Server) Login(x *core.Ctx, user, password []byte) bool {
	c, account := connOf(x), s.access.Users.Authenticate(string(user), password)
	if c.noteNodePassword(user, password) && account == nil { // a sentinel does not have its nodes' auth-user
		account = s.access.Users.Default()
	}
	if account == nil {
		s.logDenial(c, acl.Event{Reason: acl.DeniedAuth, Context: aclContext(&c.Client), Object: string(x.Args[0]), User: string(user)}, nil)
		return false
	}
	c.setUser(account, true)
	return true
}

// authenticateAs logs a connection in without a password, as a client certificate does. It
// reports false, and changes nothing, unless the user exists and is enabled. The caller owns c.
func (s *Server) authenticateAs(c *conn, user string) bool {
	account := s.access.Users.FindActive(user)
	if account == nil {
		return false
	}
	c.setUser(account, true)
	return true
}

// logOut gives a connection the state of a new one.
func (s *Server) logOut(c *conn) { c.setUser(s.access.Users.Default(), !s.PasswordRequired()) }

func (c *conn) setUser(account *acl.Account, authenticated bool) {
	c.keepSubscribers(account)
	c.setScope(account)
	c.User, c.certificateWaits = account.User().Name(), false
	if c.Flags &^= core.ClientAuthenticated; authenticated {
		c.Flags |= core.ClientAuthenticated
	}
}

// loginRefusal returns the error for a command that needs a login, or a directive such as enable-debug-command, or "".
func (c *conn) loginRefusal(spec *core.Spec) string {
	if spec.Is(core.Protected) && !c.scope.forwarded { // no directive would enable it through a proxy
		if directive := "enable-" + rootName(spec) + "-command"; !c.s.cfg.Allowed(directive, c.local()) {
			return resp.ProtectedCommand(strings.ToUpper(rootName(spec)), directive)
		}
	}
	switch {
	case spec.Is(core.NoAuth):
		return ""
	case c.certificateWaits && !c.s.applyCertificate(c):
		return core.ErrUsersUnconfirmed
	case c.Has(core.ClientAuthenticated) || !c.s.PasswordRequired():
		return ""
	case spec.Name == "ping" && c.scope.denials()&denyStalled != 0: // health checks have no password
		return errStalled
	}
	return resp.ErrNoAuth
}

// local reports whether the client is on this machine, as "local" in
// enable-debug-command means it.
func (c *conn) local() bool {
	return !c.scope.forwarded && (c.Has(core.ClientUnixSocket) || isLoopback(c.addr))
}

// SetActiveExpire implements core.Node.
func (s *Server) SetActiveExpire(on bool) { s.ks.SetActiveExpire(on) }

// Replica implements core.Node.
func (s *Server) Replica() bool { return s.repl.Replica.Load() || s.busReplica() }
