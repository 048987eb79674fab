package local

import (
	"cmp"
	"crypto/rand"
	"errors"
)

// prepareSearch turns on what search indexes need. A directory that was used with --search needs that again.
// It follows prepareTenants, which reads the saved secret.
func (o *localOptions) prepareSearch() error {
	o.search = o.search || o.passwords.Secret != ""
	switch {
	case !o.search:
		return nil
	case o.sentinel:
		return errors.New("--search is for a cluster; with --sentinel, search works without it")
	case o.nodes() < 3:
		return errors.New("search in a cluster needs at least 3 nodes; raise --replicas or --primaries")
	}
	o.passwords.Secret = cmp.Or(o.passwords.Secret, rand.Text())
	return nil
}

// searchDefaults precede the user's directives, which can override them.
func (o *localOptions) searchDefaults() []string {
	switch {
	case !o.search:
		return nil
	case o.password != "": // It is the secret too.
		return []string{"--cluster-voters", "3"}
	}
	return []string{"--cluster-voters", "3", "--cluster-secret", o.passwords.Secret}
}
