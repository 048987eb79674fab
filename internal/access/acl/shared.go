package acl

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"os"
	"slices"
	"strings"

	"clusternode/internal/encoding/textfile"
)

// A shared user belongs to the cluster. Package sharing decides which users are shared. This file keeps them apart
// from the node's own users: files, SetUser and Delete never touch them.

// Origin says where a user is defined.
type Origin uint8

const (
	Absent  Origin = iota
	Runtime        // by ACL SETUSER on this node, and not saved
	File           // in the ACL file or a "user" line, which the node has read or written
	Shared
)

// Local reports whether the user exists and belongs to this node.
func (o Origin) Local() bool { return o == Runtime || o == File }

// Origin says where the user with this name is defined.
func (r *Registry) Origin(name string) Origin {
	r.mu.RLock()
	defer r.mu.RUnlock()
	switch a := r.accounts[name]; {
	case a == nil:
		return Absent
	case a.shared.Load():
		return Shared
	case r.inFile[name]:
		return File
	}
	return Runtime
}

// LocalUsers returns the users that are not shared, sorted by name.
func (r *Registry) LocalUsers() []*User { return r.list(false) }

// InFile reports whether the node's files define the name, even if that user is deleted or ignored.
func (r *Registry) InFile(name string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.inFile[name]
}

// FileNames returns the names for which InFile is true, sorted.
func (r *Registry) FileNames() []string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Sorted(maps.Keys(r.inFile))
}

func (r *Registry) noteSaved(users []*User) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inFile = nameSet(users)
}

func nameSet(users []*User) map[string]bool {
	names := make(map[string]bool, len(users))
	for _, u := range users {
		names[u.name] = true
	}
	return names
}

// Reserve makes ACL LOAD refuse the names for which reserved is true. It must be quick and must not change the registry.
func (r *Registry) Reserve(reserved func(name string) bool) {
	r.changing.Lock()
	defer r.changing.Unlock()
	r.reserved = reserved
}

// SetUnconfirmed says whether the shared users may be out of date. None of them logs in while they may be.
func (r *Registry) SetUnconfirmed(on bool) { r.unconfirmed.Store(on) }

// Doubt makes Unconfirmed hold for more names: those that the cluster may have taken over from a file. nil ends that.
func (r *Registry) Doubt(names func(string) bool) {
	if names == nil {
		r.doubted.Store(nil)
	} else {
		r.doubted.Store(&names)
	}
}

func (r *Registry) doubts(name string) bool {
	names := r.doubted.Load()
	return names != nil && (*names)(name)
}

// Unconfirmed reports whether it is too early to say if this user may log in: it is shared, or may turn out to be.
func (r *Registry) Unconfirmed(name string) bool {
	return r.unconfirmed.Load() && !r.Origin(name).Local() || r.doubts(name)
}

// FindActive returns the account of a user who may log in now, or nil.
func (r *Registry) FindActive(name string) *Account {
	if r.doubts(name) {
		return nil
	}
	unconfirmed := r.unconfirmed.Load() // first: it ends only after the accounts are up to date
	a := r.Find(name)
	if a == nil || !a.User().Enabled() || unconfirmed && a.shared.Load() {
		return nil
	}
	return a
}

// Share installs a shared user, which must not be the default user. The connections of an earlier user with that name
// continue only if it is the same user. If that is in doubt, because it was local or because changes were missed,
// it must have a password in common with u, or be identical.
func (r *Registry) Share(u *User, missedChanges bool) {
	r.changing.Lock()
	defer r.changing.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.accounts[u.name]
	if a != nil && (missedChanges || !a.shared.Load()) && !a.User().resembles(u) {
		r.remove(u.name)
		a = nil
	}
	if a == nil {
		a = new(Account)
		r.accounts[u.name] = a
	}
	a.shared.Store(true)
	a.set(u)
}

func (u *User) resembles(o *User) bool {
	return u.noPass && o.noPass || u.String() == o.String() ||
		slices.ContainsFunc(u.passwords, func(h passwordHash) bool { return slices.Contains(o.passwords, h) })
}

// Evict deletes a local or shared user, if it exists and is not the default user.
func (r *Registry) Evict(name string) {
	r.changing.Lock()
	defer r.changing.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if a := r.accounts[name]; a != nil && a != &r.def {
		r.remove(name)
	}
}

// EndSharing turns the shared users into local ones, or deletes them. It returns their number.
func (r *Registry) EndSharing(keep bool) (n int) {
	r.changing.Lock()
	defer r.changing.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, a := range r.accounts {
		if !a.shared.Load() {
			continue
		}
		if n++; keep {
			a.shared.Store(false)
		} else {
			r.remove(name)
		}
	}
	return n
}

// ParseLine reads a line of ACL LIST. The result does not depend on acl-pubsub-default. The error holds no password.
func (r *Registry) ParseLine(name, line string) (*User, error) {
	rules, ok := strings.CutPrefix(line, "user "+name+" ")
	if !ok {
		return nil, Error("The definition does not start with the user keyword and the username")
	}
	u, err := define(Options{Catalog: r.catalog}, name, strings.Split(rules, " "))
	if err != nil {
		return nil, Error(strings.TrimRight(fileReason(err), ". "))
	}
	return u, nil
}

// WithOnce is With for a command that a client may send to every node. It adds no selector that the user already has,
// and skips the removal of a missing password if removed is true for its hash in hexadecimal.
func (u *User) WithOnce(o Options, removed func(hash string) bool, words ...string) (*User, error) {
	rules, err := joinSelectors(words)
	if err != nil {
		return nil, err
	}
	c, _ := u.With(o) // a copy; no rule can fail
	for _, rule := range rules {
		if strings.HasPrefix(rule, "(") && c.hasSelector(o.Catalog, rule) {
			continue
		}
		if problem := c.apply(o, rule); problem != "" && (problem != errNoSuchPassword || !removed(hashIn(rule))) {
			return nil, &RuleError{rule, problem}
		}
	}
	return c, nil
}

// hasSelector reports whether the user has the selector that a rule makes under either acl-pubsub-default.
func (u *User) hasSelector(c *Catalog, rule string) bool {
	var made User
	for _, allChannels := range []bool{false, true} {
		made.apply(Options{c, allChannels}, rule) // an invalid rule adds none
	}
	return slices.ContainsFunc(u.selectors[1:], func(have *Selector) bool {
		return slices.ContainsFunc(made.selectors, func(s *Selector) bool { return s.String() == have.String() })
	})
}

// hashIn returns the hash that a "<password" or "!hash" rule names.
func hashIn(rule string) string {
	if rule[0] == '!' {
		return rule[1:]
	}
	hash := sha256.Sum256([]byte(rule[1:]))
	return hex.EncodeToString(hash[:])
}

// ACLFile is the path of aclfile, or "".
func (s *Store) ACLFile() string { return s.file }

// RemoveFromACLFile deletes the lines of these users from aclfile, and keeps all other lines. It leaves a file without
// write permission alone, and succeeds if the lines are already gone.
func (s *Store) RemoveFromACLFile(names []string) error {
	s.fileMu.Lock()
	defer s.fileMu.Unlock()
	content, err := os.ReadFile(s.file)
	if err == nil {
		content, err = textfile.Decode(content)
	}
	if err != nil {
		return err
	}
	var kept strings.Builder
	for line := range strings.Lines(string(content)) {
		if words := strings.Fields(line); len(words) < 2 || words[0] != "user" || !slices.Contains(names, words[1]) {
			kept.WriteString(line)
		}
	}
	if kept.Len() < len(content) {
		if info, err := os.Stat(s.file); err == nil && info.Mode()&0o200 == 0 {
			return os.ErrPermission
		}
		if err := s.writeACLFile(kept.String()); err != nil {
			return err
		}
	}
	s.Users.mu.Lock()
	defer s.Users.mu.Unlock()
	for _, name := range names {
		delete(s.Users.inFile, name)
	}
	return nil
}
