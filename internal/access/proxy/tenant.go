package proxy

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// credentials are those of a login. The zero value stands for none.
type credentials struct{ user, password string }

// credentialsIn returns the credentials of an AUTH or HELLO, if it has any.
func credentialsIn(c call) (login credentials, found bool) {
	switch {
	case c.spec.Name == "auth" && len(c.args) == 2:
		return credentials{core.DefaultUser, string(c.args[1])}, true
	case c.spec.Name == "auth":
		return credentials{string(c.args[1]), string(c.args[2])}, true
	case c.spec.Name == "hello":
		for i := 2; i+2 < len(c.args); i += 2 {
			if bytes.EqualFold(c.args[i], []byte("auth")) {
				login, found = credentials{string(c.args[i+1]), string(c.args[i+2])}, true
				i++
			}
		}
	}
	return login, found
}

// changesTenant reports whether a login would now lead to other databases than those of the session.
func (s *session) changesTenant(login credentials) bool {
	return s.p.o.Env.Tenants.Authenticate(login.user, login.password).Number() != s.tenant()
}

// refusesLogin reports whether a command would take subscriptions, watches, tracking or a transaction to another tenant.
// Each backend checks that too, but knows only its own part of them.
func (s *session) refusesLogin(c call) bool {
	login, found := credentialsIn(c)
	hasState := s.tx.open || s.tx.watching() || s.subs.any() || s.tracker.on()
	if !found || !hasState || !s.changesTenant(login) {
		return false
	}
	return s.p.o.Env.Tenants.Authenticate(login.user, login.password) != nil || s.p.o.Users.Authenticate(login.user, []byte(login.password)) != nil
}

// followLogin is called after a successful AUTH or HELLO. Another tenant starts in its database 0.
func (s *session) followLogin(c call) {
	if login, found := credentialsIn(c); found {
		s.state.login = login
	}
	if now := s.login.Tenant(); now != s.tenant() {
		s.dropRemotes()
		s.writes.restart()
		s.db = now.DB(0)
		s.state.commands[setDatabase].serial = 0
	}
}

// kindForTenant returns how a tenant's command is handled, if k is how that of another client is.
func (s *session) kindForTenant(spec *core.Spec, k kind) kind {
	switch pinned := s.tenant().Pinned(); {
	case spec.Name == "monitor" && !s.tx.open:
		return monitors
	case k == everyShardAll && spec.Cats&core.CatScripting != 0: // the libraries are in the shared state
		if s.tx.open {
			return k // which a transaction refuses
		}
		return onPrimaryAlone
	case pinned && k == everyShardAll:
		return everyShard
	case !pinned && !s.tx.open && spec.Traits.Has(trait.ShardStats):
		return everyShard
	}
	return k
}
