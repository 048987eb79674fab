package core

import "reflect"

// AccessControl is implemented by a server that has ACL users.
type AccessControl interface {
	// Login is Node.Authenticate for the client of c, which gets the user's permissions.
	Login(c *Ctx, user, password []byte) bool
	// DefaultUserHasNoPass reports whether the default user has the nopass flag.
	DefaultUserHasNoPass() bool
	// ReadsAllKeys reports whether the running command may read keys that it does not name.
	ReadsAllKeys(c *Ctx) bool
}

// Access makes all decisions about users for the handlers. See Env.Access.
type Access interface {
	AccessControl
	sharedUsers
}

type sharedUsers interface {
	// UserUnconfirmed reports whether the node cannot tell yet if the user may log in.
	UserUnconfirmed(user []byte) bool
}

// ErrUsersUnconfirmed is the reply to a login that the client should repeat later.
const ErrUsersUnconfirmed = "LOADING This node has not yet confirmed the shared users with a majority of the voters"

// AccessOf returns the node's access control.
func AccessOf(e *Env) Access {
	if e.Access != nil {
		return e.Access
	}
	return legacyAccess(e.Node)
}

// legacyAccess supports programs written before version 0.4.0, which set only Env.Node.
// It denies access if there is no Node, or if its ACL methods do not match the interfaces.
func legacyAccess(n Node) Access {
	if n == nil {
		return denyAll{}
	}
	v := reflect.ValueOf(n)
	control, ok := n.(AccessControl)
	if !ok {
		if v.MethodByName("ReadsAllKeys").IsValid() || v.MethodByName("DefaultUserHasNoPass").IsValid() {
			return denyAll{}
		}
		control = passwordOnly{n}
	}
	shared, ok := n.(sharedUsers)
	if !ok {
		if v.MethodByName("UserUnconfirmed").IsValid() {
			return denyAll{}
		}
		shared = localUsers{}
	}
	return struct {
		AccessControl
		sharedUsers
	}{control, shared}
}

// passwordOnly is the access control of a Node that has passwords but no permissions.
type passwordOnly struct{ n Node }

func (p passwordOnly) Login(_ *Ctx, user, password []byte) bool {
	return p.n.Authenticate(user, password)
}
func (p passwordOnly) DefaultUserHasNoPass() bool { return !p.n.PasswordRequired() }
func (passwordOnly) ReadsAllKeys(*Ctx) bool       { return true }

type localUsers struct{}

func (localUsers) UserUnconfirmed([]byte) bool { return false }

type denyAll struct{ localUsers }

func (denyAll) Login(*Ctx, []byte, []byte) bool { return false }
func (denyAll) DefaultUserHasNoPass() bool      { return false }
func (denyAll) ReadsAllKeys(*Ctx) bool          { return false }

// DefaultUser is the user of connections that name none.
const DefaultUser = "default"
