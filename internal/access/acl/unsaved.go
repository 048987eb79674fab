package acl

import (
	"maps"
	"os"
	"slices"

	"clusternode/internal/command/core"
)

// userRules has the line of ACL LIST for each user name.
type userRules map[string]string

// rulesOf leaves out a default user that only has requirepass, because that is saved as a directive.
func (s *Store) rulesOf(users []*User, requirepass string) userRules {
	rules := userRules{}
	for _, u := range users {
		rules[u.Name()] = u.String()
	}
	if rules[core.DefaultUser] == DefaultUser(s.Users.Options(), requirepass).String() {
		delete(rules, core.DefaultUser)
	}
	return rules
}

// Unsaved returns the sorted names of the local users that clients have created, changed or deleted, and that a restart
// would change again. It reads the files if there is any change.
func (s *Store) Unsaved() (names []string) {
	known := s.saved.Load()
	current, saved := s.rulesOf(s.Users.LocalUsers(), *s.requirepass.Load()), maps.Clone(*known)
	all := maps.Clone(saved)
	maps.Copy(all, current)
	maps.DeleteFunc(all, func(name, _ string) bool {
		return current[name] == saved[name] || s.Users.belongsToCluster(name)
	})
	if len(all) == 0 {
		return nil
	}
	next, err := s.reread()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err == nil && next[name] == current[name] {
			saved[name] = current[name] // A later edit of the file must not look like a change by a client.
		} else {
			names = append(names, name)
		}
	}
	s.saved.CompareAndSwap(known, &saved)
	return names
}

// reread returns the users that the node would have after a restart.
func (s *Store) reread() (userRules, error) {
	cfg, err := s.cfg.Reread()
	if err != nil {
		return nil, err
	}
	users, err := s.declaredIn(cfg)
	if s.file != "" {
		var content []byte
		if content, err = os.ReadFile(s.file); err == nil {
			users, err = ParseFile(s.Users.Options(), s.file, content)
		}
	}
	rules := s.rulesOf(users, cfg.String("requirepass"))
	// The files may spell out the default user that the running node has from requirepass.
	if rules[core.DefaultUser] == DefaultUser(s.Users.Options(), *s.requirepass.Load()).String() {
		delete(rules, core.DefaultUser)
	}
	return rules, err
}

// belongsToCluster reports whether the shared state decides about a name, whatever the files say.
func (r *Registry) belongsToCluster(name string) bool {
	r.changing.Lock()
	defer r.changing.Unlock()
	return r.isShared(name) || r.reserved != nil && r.reserved(name)
}
