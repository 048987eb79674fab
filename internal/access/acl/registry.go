package acl

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/tenant"
)

// Account is what a connection holds of its user. The zero Account has no user and may do
// everything: it is for the replication stream and the AOF.
type Account struct {
	user       atomic.Pointer[User]
	restricted atomic.Pointer[User]
	shared     atomic.Bool    // see shared.go
	tenant     *tenant.Tenant // see tenant.go
}

// User returns the current state of the user.
func (a *Account) User() *User { return a.user.Load() }

// Restricted returns the user, or nil if its commands need no check.
func (a *Account) Restricted() *User { return a.restricted.Load() }

func (a *Account) set(u *User) {
	if u.unrestricted() {
		a.restricted.Store(nil)
	} else {
		a.restricted.Store(u)
	}
	a.user.Store(u)
}

// Registry holds the accounts of a node. The default user always exists.
type Registry struct {
	catalog     *Catalog
	allChannels atomic.Bool
	unconfirmed atomic.Bool
	doubted     atomic.Pointer[func(string) bool]
	def         Account

	changing sync.Mutex   // held for a whole change, so that logins do not wait while rules are applied
	mu       sync.RWMutex // accounts is written under both mutexes
	accounts map[string]*Account
	inFile   map[string]bool        // guarded by mu
	reserved func(name string) bool // guarded by changing; may be nil
}

// NewRegistry returns a registry whose default user may do everything without a password.
func NewRegistry(c *Catalog) *Registry {
	r := &Registry{catalog: c}
	r.def.set(DefaultUser(r.Options(), ""))
	r.accounts = map[string]*Account{core.DefaultUser: &r.def}
	return r
}

// DefaultUser returns the default user of a node that has only requirepass, which may be "".
func DefaultUser(o Options, requirepass string) *User {
	root := newSelector(o)
	root.allKeys, root.allChannels = true, true
	root.resetCommands(true)
	u := User{name: core.DefaultUser, enabled: true, selectors: []*Selector{root}}
	return u.withOnlyPassword(requirepass)
}

func (u User) withOnlyPassword(password string) *User {
	if u.noPass, u.passwords = true, nil; password != "" {
		u.applyPassword('>', password)
	}
	return &u
}

// Options returns the options that rules are applied with now.
func (r *Registry) Options() Options { return Options{r.catalog, r.allChannels.Load()} }

// SetAllChannels applies acl-pubsub-default to later changes.
func (r *Registry) SetAllChannels(on bool) { r.allChannels.Store(on) }

// Default returns the account of the default user.
func (r *Registry) Default() *Account { return &r.def }

// Find returns a user's account, or nil.
func (r *Registry) Find(name string) *Account {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.accounts[name]
}

// Authenticate returns the account of an enabled user with this password, or nil.
func (r *Registry) Authenticate(name string, password []byte) *Account {
	a := r.FindActive(name)
	if a == nil {
		new(User).Accepts(password) // the time must not tell whether the user exists
		return nil
	}
	if !a.User().Accepts(password) {
		return nil
	}
	return a
}

// IsAdmin is User.IsAdmin for an enabled user, and otherwise false.
func (r *Registry) IsAdmin(name string) bool {
	a := r.FindActive(name)
	return a != nil && a.User().IsAdmin()
}

// Users returns all users, sorted by name.
func (r *Registry) Users() []*User { return r.list(true) }

func (r *Registry) list(withShared bool) []*User {
	r.mu.RLock()
	defer r.mu.RUnlock()
	users := make([]*User, 0, len(r.accounts))
	for a := range maps.Values(r.accounts) {
		if withShared || !a.shared.Load() {
			users = append(users, a.User())
		}
	}
	slices.SortFunc(users, func(a, b *User) int { return strings.Compare(a.name, b.name) })
	return users
}

// SetUser applies all rules, or none, to a user, which it creates if necessary.
func (r *Registry) SetUser(name string, rules ...string) (err error) {
	r.changing.Lock()
	defer r.changing.Unlock()
	var u *User
	if r.isShared(name) {
		return errNowShared
	} else if a := r.accounts[name]; a != nil {
		u = a.User()
	} else if u, err = NewUser(r.Options(), name); err != nil {
		return err
	}
	if u, err = u.With(r.Options(), rules...); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.put(u)
	return nil
}

// SetDefaultPassword applies requirepass: it replaces all passwords of the default user.
func (r *Registry) SetDefaultPassword(password string) {
	r.changing.Lock()
	defer r.changing.Unlock()
	r.def.set(r.def.User().withOnlyPassword(password))
}

// Delete deletes users and returns how many of them existed.
func (r *Registry) Delete(names ...string) (n int, err error) {
	if slices.Contains(names, core.DefaultUser) {
		return 0, errDeleteDefault
	}
	r.changing.Lock()
	defer r.changing.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(names, r.isShared) {
		return 0, errNowShared
	}
	for _, name := range names {
		if r.accounts[name] != nil {
			r.remove(name)
			n++
		}
	}
	return n, nil
}

// Replace deletes all local users but the default one, and installs these, which come from a file. If they do not
// include the default user, it gets all permissions and requirepass. A shared or reserved name fails the whole change.
func (r *Registry) Replace(users []*User, requirepass string) error {
	r.changing.Lock()
	defer r.changing.Unlock()
	for _, u := range users {
		if r.isShared(u.name) || r.reserved != nil && r.reserved(u.name) {
			return Error("The name of user '" + safetext.Line(u.name) + "' belongs to the cluster's shared users. Remove it from the file. " + unchanged)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for name := range r.accounts {
		if name != core.DefaultUser && !r.isShared(name) {
			r.remove(name)
		}
	}
	if !slices.ContainsFunc(users, func(u *User) bool { return u.name == core.DefaultUser }) {
		r.put(DefaultUser(r.Options(), requirepass))
	}
	for _, u := range users {
		r.put(u)
	}
	r.inFile = nameSet(users)
	return nil
}

// isShared needs one of the mutexes.
func (r *Registry) isShared(name string) bool {
	a := r.accounts[name]
	return a != nil && a.shared.Load()
}

func (r *Registry) put(u *User) {
	a := r.accounts[u.name]
	if a == nil {
		a = new(Account)
		r.accounts[u.name] = a
	}
	a.set(u)
}

// remove leaves the connections that still hold the account without any permission, also
// if a new user gets the same name.
func (r *Registry) remove(name string) {
	r.accounts[name].Revoke()
	delete(r.accounts, name)
}
