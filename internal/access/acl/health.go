package acl

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
)

// AcceptsReplica reports whether a replica with this masteruser and masterauth could log in.
func (r *Registry) AcceptsReplica(user, password string) bool {
	switch open := r.Default().User(); {
	case password == "":
		return open.Enabled() && open.NoPass()
	case user == "":
		return !open.NoPass() && r.Authenticate("default", []byte(password)) != nil // AUTH with one argument needs a password
	}
	return r.Authenticate(user, []byte(password)) != nil
}

// Digest is equal for registries with the same users and permissions. It is published without authentication, so
// passwords count only by their number.
func (r *Registry) Digest() string {
	sum := crc32.NewIEEE()
	for _, u := range r.Users() {
		for rule := range strings.FieldsSeq(u.Name() + " " + u.String()) {
			if strings.HasPrefix(rule, "#") {
				rule = "#"
			}
			fmt.Fprintln(sum, rule)
		}
	}
	return fmt.Sprintf("%08x", sum.Sum32())
}

// HasOthersThan reports whether there is a user with none of these names.
func (r *Registry) HasOthersThan(names ...string) bool {
	return slices.ContainsFunc(r.Users(), func(u *User) bool { return !slices.Contains(names, u.Name()) })
}
