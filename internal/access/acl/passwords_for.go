package acl

import (
	"crypto/sha256"
	"slices"
)

// PasswordsFor returns the distinct hashes of the passwords with which a client may run a command, which is given by
// its full name. Those of the default user come first, and the others in the order of their users' names.
func (r *Registry) PasswordsFor(command string) (hashes [][sha256.Size]byte) {
	seen := map[passwordHash]bool{}
	def := r.Default().User()
	others := slices.DeleteFunc(r.Users(), func(u *User) bool { return u.name == def.name })
	for _, u := range append([]*User{def}, others...) {
		if !u.enabled || !u.MayRun(command) {
			continue
		}
		for _, hash := range u.passwords {
			if !seen[hash] {
				seen[hash] = true
				hashes = append(hashes, hash)
			}
		}
	}
	return hashes
}
