package acl

import (
	"maps"
	"os"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/aclline"
)

// userRules has the rules of each user name, in a canonical order.
type userRules map[string]string

func canonicalRules(u *User) string {
	_, rules, _ := aclline.Parse(u.String())
	return rules.Canonical()
}

// rulesOf includes the default user, which has requirepass unless it is among the users.
func (s *Store) rulesOf(users []*User, requirepass string) userRules {
	rules := userRules{core.DefaultUser: canonicalRules(DefaultUser(s.Users.Options(), requirepass))}
	for _, u := range users {
		rules[u.Name()] = canonicalRules(u)
	}
	return rules
}

// Unsaved returns the sorted names of the local users that clients have created, changed or deleted, and that a restart
// would change again. It reads the files if there is any change.
func (s *Store) Unsaved() (names []string) {
	known, requirepass := s.saved.Load(), *s.requirepass.Load()
	current, saved := s.rulesOf(s.Users.LocalUsers(), requirepass), maps.Clone(*known)
	all := maps.Clone(saved)
	maps.Copy(all, current)
	maps.DeleteFunc(all, func(name, _ string) bool {
		return current[name] == saved[name] || s.Users.belongsToCluster(name)
	})
	if len(all) == 0 {
		return nil
	}
	users, nextPassword, err := s.reread()
	// An unsaved requirepass is listed as a directive. The default user is listed if saving that would not be enough.
	next, withPassword := s.rulesOf(users, nextPassword), s.rulesOf(users, requirepass)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err == nil && (next[name] == current[name] || withPassword[name] == current[name]) {
			saved[name] = current[name] // A later edit of the file must not look like a change by a client.
		} else {
			names = append(names, name)
		}
	}
	s.saved.CompareAndSwap(known, &saved)
	return names
}

// reread returns the users and the requirepass that the files and the command line would give after a restart.
func (s *Store) reread() (users []*User, requirepass string, err error) {
	cfg, err := s.cfg.Reread()
	if err != nil {
		return nil, "", err
	}
	users, err = s.declaredIn(cfg)
	if s.file != "" {
		var content []byte
		if content, err = os.ReadFile(s.file); err == nil {
			users, err = ParseFile(s.Users.Options(), s.file, content)
		}
	}
	return users, cfg.String("requirepass"), err
}

// belongsToCluster reports whether the shared state decides about a name, whatever the files say.
func (r *Registry) belongsToCluster(name string) bool {
	r.changing.Lock()
	defer r.changing.Unlock()
	return r.isShared(name) || r.reserved != nil && r.reserved(name)
}
