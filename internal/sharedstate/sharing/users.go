package sharing

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/sharedstate"
)

// UsersHost is what Users needs from the server.
type UsersHost interface {
	// DisconnectRevoked closes the connections that have lost their user or a channel. x gets its reply first.
	DisconnectRevoked(x *core.Ctx)
	// UsersChanged does the same outside a command.
	UsersChanged()
	// Spare says whether both must leave the client of x alone, because it waits for its reply.
	Spare(x *core.Ctx, on bool)
}

// Users is the Part for ACL users. users_commands.go has its commands.
type Users struct {
	service *Service
	store   *acl.Store
	host    UsersHost
	removed removals // by passwordKey

	reserving atomic.Bool

	// Owned by Apply.
	applied  cluster.Shared    // its State is nil while the switch is off
	problems map[string]string // by name: why an entry is not in effect
}

// NewUsers adds the part that keeps the users of an open store up to date. Call it after Connect and before clients are
// served: it applies the saved state at once, so that a file's user with a shared name never logs in.
func NewUsers(service *Service, store *acl.Store, host UsersHost) *Users {
	u := &Users{service: service, store: store, host: host, problems: map[string]string{}}
	service.Add(UsersSwitch, u)
	service.HandleAdopt(func(x *core.Ctx) { Reply(x, u.adopt(texts(x.Args[3:]))) })
	u.Apply(service.Shared())
	return u
}

func (u *Users) masteruser() string { return u.service.o.Config.String("masteruser") }

func (u *Users) isMasteruser(name string) bool { return name != "" && name == u.masteruser() }

// staysLocal reports whether the node's own user wins over a shared one, so that replication cannot be locked out.
func (u *Users) staysLocal(name string) bool {
	return name == core.DefaultUser || u.isMasteruser(name) && u.store.Users.Origin(name).Local()
}

// reserves reports whether a name cannot be that of a local user.
func reserves(s *sharedstate.State, name string) bool {
	return has(s, sharedstate.User, name) || has(s, sharedstate.Adopted, name) || has(s, sharedstate.Reserved, name)
}

// Apply implements Part.
func (u *Users) Apply(s cluster.Shared) (problems []string) {
	registry := u.store.Users
	if !s.Confirmed {
		registry.SetUnconfirmed(true)
	}
	if !s.Confirmed && !s.Current { // its file is lost or outdated, so it does not know which names are reserved
		registry.Doubt(func(name string) bool { return !u.staysLocal(name) })
	} else {
		defer registry.Doubt(nil)
	}
	if !inEffect(s, UsersSwitch) {
		s.State = nil
	}
	registry.Reserve(func(name string) bool { return reserves(s.State, name) && !u.staysLocal(name) })
	var changed bool
	if s.State != nil {
		changed = u.follow(s)
	} else if changed = u.applied.State != nil; changed {
		u.end(s)
	}
	u.applied = s
	registry.SetUnconfirmed(!s.Confirmed)
	if changed {
		u.host.UsersChanged()
	}
	for _, name := range slices.Sorted(maps.Keys(u.problems)) {
		problems = append(problems, u.problems[name])
	}
	if len(problems) > maxListed {
		problems = append(problems[:maxListed], fmt.Sprintf("%d more shared users", len(problems)-maxListed))
	}
	return append(problems, u.checkFiles(s)...)
}

// isNext reports whether s directly follows the state that was applied last.
func (u *Users) isNext(s cluster.Shared) bool {
	return s.Version != 0 && s.StateVersion == (&applied{Shared: u.applied}).version()+1
}

// follow applies the entries that have changed, or were not in effect, and reports whether it has touched a user.
func (u *Users) follow(s cluster.Shared) (changed bool) {
	names := slices.Collect(maps.Keys(u.problems))
	clear(u.problems)
	for _, c := range sharedstate.Diff(u.applied.State, s.State) {
		if c.Kind == sharedstate.User || c.Kind == sharedstate.Adopted || c.Kind == sharedstate.Reserved {
			names = append(names, c.Name)
		}
	}
	missedChanges := !u.isNext(s)
	for _, name := range names {
		changed = u.applyUser(s.State, name, missedChanges) || changed
	}
	if u.applied.State != nil {
		return changed
	}
	// A node that joins may have users that the cluster never had, or has deleted.
	var strays []string
	for _, user := range u.store.Users.LocalUsers() {
		if name := user.Name(); u.store.Users.Origin(name) == acl.Runtime && !u.staysLocal(name) {
			u.store.Users.Evict(name)
			strays = append(strays, name)
		}
	}
	if len(strays) > 0 {
		u.service.o.Log.Warning("Deleted the users %s: they are neither among the cluster's shared users nor in a file", quoteAll(strays))
	}
	return changed || len(strays) > 0
}

func (u *Users) applyUser(s *sharedstate.State, name string, missedChanges bool) (changed bool) {
	registry := u.store.Users
	if u.staysLocal(name) {
		if reserves(s, name) {
			u.problems[name] = "the shared user " + quote(name) + ": its own default user or masteruser has that name, and stays local"
		}
		return false
	}
	line, exists := s.Get(sharedstate.User, name)
	if !exists {
		if changed = registry.Origin(name) == acl.Shared || reserves(s, name); changed {
			registry.Evict(name)
		}
		return changed
	}
	old := registry.Find(name)
	user, err := registry.ParseLine(name, line)
	if err != nil { // its old rules may allow too much
		u.problems[name] = "the shared user " + quote(name) + ", who cannot log in here: " + err.Error()
		registry.Evict(name)
		return old != nil
	}
	if old != nil {
		for _, key := range removedPasswords(old.User(), user) {
			u.removed.add(key)
		}
	}
	registry.Share(user, missedChanges)
	return old != nil
}

// end handles the end of sharing. The users remain as local ones only if none of them can have been revoked before:
// this node has seen the version before this one, or has been reset.
func (u *Users) end(s cluster.Shared) {
	clear(u.problems)
	keep := u.applied.Confirmed && (u.isNext(s) || s.Version == 0 && u.service.bus.View().KnownNodes() == 1)
	switch n := u.store.Users.EndSharing(keep); {
	case n == 0:
	case keep:
		u.service.o.Log.Notice("%d users are no longer shared. Use ACL SAVE or CONFIG REWRITE to keep them after a restart", n)
	default:
		u.service.o.Log.Warning("Deleted %d users that are no longer shared, because this node may have missed changes to them. Create them again with ACL SETUSER", n)
	}
}

// checkFiles removes adopted users from aclfile, and reports the shared names that the node's files still define.
func (u *Users) checkFiles(s cluster.Shared) (problems []string) {
	if s.State == nil {
		return nil
	}
	var adopted, ignored []string
	for _, name := range u.store.Users.FileNames() {
		switch {
		case !reserves(s.State, name) || u.staysLocal(name):
		case has(s.State, sharedstate.Adopted, name) && u.store.ACLFile() != "":
			adopted = append(adopted, name)
		default:
			ignored = append(ignored, name)
		}
	}
	if len(adopted) > 0 && s.Confirmed {
		if err := u.store.RemoveFromACLFile(adopted); err != nil {
			problems = append(problems, fmt.Sprintf("the users %s of its aclfile: they were adopted, and the file cannot be changed (%s). Remove them from it", quoteAll(adopted), config.Reason(err)))
		} else {
			u.service.o.Log.Notice("Removed the adopted users %s from %s", quoteAll(adopted), u.store.ACLFile())
		}
	}
	if len(ignored) > 0 {
		u.reserve(s, ignored)
		rewrite := "CONFIG REWRITE"
		if u.store.ACLFile() != "" {
			rewrite = "ACL SAVE"
		}
		problems = append(problems, "the users "+quoteAll(ignored)+" of its files: their names are shared. Remove them with "+rewrite+", or edit the files and restart")
	}
	return problems
}

// reserve asks the cluster to keep names reserved that this node's files define too. Otherwise the file's user would
// return at the first start after ACL DELUSER. A failure is retried, because the clash is reported as a problem.
func (u *Users) reserve(s cluster.Shared, names []string) {
	var changes []sharedstate.Change
	for _, name := range names {
		if !has(s.State, sharedstate.Adopted, name) && !has(s.State, sharedstate.Reserved, name) {
			changes = append(changes, sharedstate.Change{Kind: sharedstate.Reserved, Name: name})
		}
	}
	if len(changes) == 0 || !s.Confirmed || !u.reserving.CompareAndSwap(false, true) {
		return
	}
	go func() { // ends with the node, as every update does
		defer u.reserving.Store(false)
		_, _ = u.service.commit(time.Now().Add(patience), func(current *sharedstate.State) ([]sharedstate.Change, error) {
			if !IsOn(current, UsersSwitch) {
				return nil, nil
			}
			return changes, nil
		})
	}()
}

// passwordKey identifies a user's password in removals.
func passwordKey(name, hash string) string { return name + " " + hash }

func removedPasswords(old, user *acl.User) (keys []string) {
	kept := user.PasswordHashes()
	for _, hash := range old.PasswordHashes() {
		if !slices.Contains(kept, hash) {
			keys = append(keys, passwordKey(user.Name(), hash))
		}
	}
	return keys
}

// Inventory implements Part. It includes the users from files, for CLUSTER SHARED ADOPT.
func (u *Users) Inventory() (entries []sharedstate.Change) {
	if name := u.masteruser(); name != "" {
		entries = append(entries, sharedstate.Change{Kind: masterUser, Name: name})
	}
	for _, user := range u.store.Users.LocalUsers() {
		entry := sharedstate.Change{Kind: sharedstate.User, Name: user.Name(), Value: user.String()}
		if u.store.Users.Origin(entry.Name) == acl.File {
			entry.Kind = fileUser
		}
		if !u.staysLocal(entry.Name) {
			entries = append(entries, entry)
		}
	}
	return entries
}

// agreedUsers returns the changes that share the users, if all nodes have the same entry of a kind for each of them.
func agreedUsers(nodes []cluster.Inventory, kind sharedstate.Kind, names []string) (changes []sharedstate.Change, differences string) {
	var list []string
	for _, name := range names {
		line, difference := agreed(nodes, kind, name, func(n cluster.Inventory) string {
			switch {
			case has(n.State, masterUser, name):
				return "is the masteruser"
			case has(n.State, fileUser, name):
				return "comes from a file"
			case has(n.State, sharedstate.User, name):
				return "is in no file"
			}
			return "is missing"
		})
		if difference != "" {
			list = append(list, difference)
		}
		changes = append(changes, sharedstate.Change{Kind: sharedstate.User, Name: name, Value: line})
	}
	return changes, listOf(list, maxListed, "; ")
}

// Switch implements Part.
func (u *Users) Switch(on bool, current *sharedstate.State, nodes []cluster.Inventory) ([]sharedstate.Change, error) {
	changes := deleteAll(current, sharedstate.User, sharedstate.Adopted, sharedstate.Reserved)
	if !on {
		return changes, nil
	}
	users, differences := agreedUsers(nodes, sharedstate.User, namesIn(nodes, sharedstate.User))
	if differences != "" {
		return nil, errors.New("ERR The nodes have different users. Make them equal with ACL SETUSER or ACL DELUSER first: " + differences)
	}
	return append(changes, users...), nil
}

// Check implements Part.
func (u *Users) Check(s *sharedstate.State) error {
	if !IsOn(s, UsersSwitch) && s.Len(sharedstate.User)+s.Len(sharedstate.Adopted)+s.Len(sharedstate.Reserved) > 0 {
		return errors.New("ERR The state has users, but " + UsersSwitch + " is not set")
	}
	if reserves(s, core.DefaultUser) {
		return errors.New("ERR The default user cannot be shared")
	}
	for name, line := range s.All(sharedstate.User) {
		if _, err := u.store.Users.ParseLine(name, line); err != nil {
			return errors.New("ERR Invalid shared user " + quote(name) + ": " + err.Error())
		}
	}
	return nil
}
