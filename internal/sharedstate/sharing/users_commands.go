package sharing

import (
	"errors"
	"slices"
	"time"

	"clusternode/cluster"
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/sharedstate"
)

// isLocal reports whether ACL SETUSER and DELUSER change a user only on this node, even with the switch on.
func (u *Users) isLocal(name string) bool {
	origin := u.store.Users.Origin(name)
	if origin != acl.Absent {
		return origin.Local()
	}
	return (u.isMasteruser(name) || u.store.Users.InFile(name)) && !reserves(u.service.Shared().State, name)
}

// concerns reports whether an ACL SETUSER or DELUSER changes the shared users. It does not wait.
func (u *Users) concerns(spec *core.Spec, args [][]byte) bool {
	if spec.Name == "setuser" {
		args = args[:3]
	}
	return u.service.Covers(UsersSwitch) && slices.ContainsFunc(args[2:], func(name []byte) bool { return !u.isLocal(string(name)) })
}

// handle implements sharedCommands.
func (u *Users) handle(x *core.Ctx, local core.Handler) {
	u.host.Spare(x, true)
	var n int
	var err error
	if x.Spec.Name == "setuser" {
		err = u.setUser(string(x.Args[2]), texts(x.Args[3:]))
	} else {
		n, err = u.deleteUsers(texts(x.Args[2:]))
	}
	u.host.Spare(x, false)
	u.host.DisconnectRevoked(x)
	switch {
	case errors.Is(err, errNotShared):
		local(x)
	case err != nil:
		x.W.Error(err.Error())
	case x.Spec.Name == "setuser":
		x.W.OK()
	default:
		x.W.Int(int64(n))
	}
}

func (u *Users) setUser(name string, rules []string) error {
	registry := u.store.Users
	var removed []string
	err := u.service.updateRepeatable(UsersSwitch, func(s *sharedstate.State) (changes []sharedstate.Change, missing bool, err error) {
		var old, user *acl.User
		if line, ok := s.Get(sharedstate.User, name); ok {
			old, err = registry.ParseLine(name, line)
		} else {
			old, err = acl.NewUser(registry.Options(), name)
		}
		removed = nil
		if err == nil {
			user, err = old.WithOnce(registry.Options(), func(hash string) bool {
				key := passwordKey(name, hash)
				missing = !u.removed.has(key)
				removed = append(removed, key)
				return !missing
			}, rules...)
		}
		if err != nil {
			return nil, missing, errors.New("ERR " + err.Error())
		}
		removed = append(removed, removedPasswords(old, user)...)
		return []sharedstate.Change{{Kind: sharedstate.User, Name: name, Value: user.String()}}, false, nil
	})
	if err == nil {
		u.removed.forget(removed...)
	}
	return err
}

// deleteUsers deletes the local users last, so that nothing changes if the cluster refuses.
func (u *Users) deleteUsers(names []string) (int, error) {
	if slices.Contains(names, core.DefaultUser) {
		_, err := u.store.Users.Delete(core.DefaultUser) // always refused
		return 0, errors.New("ERR " + err.Error())
	}
	var local, shared []string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if u.isLocal(name) {
			local = append(local, name)
		} else {
			shared = append(shared, name)
		}
	}
	var changes []sharedstate.Change
	err := u.service.updateShared(UsersSwitch, func(s *sharedstate.State) ([]sharedstate.Change, error) {
		changes = nil
		for _, name := range shared {
			if has(s, sharedstate.User, name) {
				changes = append(changes, sharedstate.Change{Kind: sharedstate.User, Name: name, Delete: true})
			}
		}
		return changes, nil
	})
	if err != nil {
		return 0, err
	}
	n, err := u.store.Users.Delete(local...)
	if err != nil {
		return 0, errors.New("ERR " + err.Error())
	}
	return n + len(changes), nil
}

// adopt is CLUSTER SHARED ADOPT: it shares users that all nodes have in their files.
func (u *Users) adopt(names []string) error {
	if slices.Contains(names, core.DefaultUser) {
		return errors.New("ERR The default user cannot be shared")
	}
	if on, err := u.service.Await(UsersSwitch); err != nil {
		return err
	} else if !on {
		return errors.New("ERR Users are not shared. Use CLUSTER CONFIG SET " + UsersSwitch + " yes first")
	}
	var nodes []cluster.Inventory
	err := u.service.ask(time.Now().Add(patience), func(m *cluster.Machine, now, since time.Duration) (err error) {
		nodes, err = m.Survey(now, since)
		return err
	})
	if err != nil {
		return err
	}
	return u.service.updateShared(UsersSwitch, func(s *sharedstate.State) ([]sharedstate.Change, error) {
		var fresh []string
		for _, name := range names {
			if !has(s, sharedstate.User, name) {
				fresh = append(fresh, name)
			} else if !has(s, sharedstate.Adopted, name) {
				return nil, errors.New("ERR User " + quote(name) + " is already shared")
			}
		}
		if i := slices.IndexFunc(fresh, func(name string) bool { return has(s, sharedstate.Adopted, name) }); i >= 0 {
			return nil, errors.New("ERR User " + quote(fresh[i]) + " was adopted and then deleted. Create it again with ACL SETUSER")
		}
		changes, differences := agreedUsers(nodes, fileUser, fresh)
		if differences != "" {
			return nil, errors.New("ERR Only users that all nodes have in their files with the same rules can be adopted: " + differences)
		}
		for _, name := range fresh {
			changes = append(changes, sharedstate.Change{Kind: sharedstate.Adopted, Name: name})
		}
		return changes, nil
	})
}
