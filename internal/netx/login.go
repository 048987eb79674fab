package netx

import (
	"cmp"

	"clusternode/config"
)

// Login is the identity that a connection presents to a node. An empty User is the default user.
type Login struct{ User, Password string }

// NodeLogin returns masteruser and masterauth.
func NodeLogin(c *config.Config) Login { return Login{c.String("masteruser"), c.String("masterauth")} }

// Auth returns an AUTH command that names the user.
func (l Login) Auth() []string { return []string{"AUTH", cmp.Or(l.User, "default"), l.Password} }

// Commands returns what Redis would send to log in: nothing without a password, and the user only if one is set.
func (l Login) Commands() [][]string {
	switch {
	case l.Password == "":
		return nil
	case l.User == "":
		return [][]string{{"AUTH", l.Password}}
	}
	return [][]string{l.Auth()}
}

// TLSSwitch returns the directive that decides whether requests to another node's client port use TLS. They carry
// passwords and data, so either tls-cluster or tls-replication encrypts them.
func TLSSwitch(c *config.Config) string {
	if c.Bool("tls-cluster") {
		return "tls-cluster"
	}
	return "tls-replication"
}
