package tenants

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/rotate"
	"clusternode/internal/admin/topology"
	"clusternode/internal/tenant"
)

// Request names a tenant, and says what it should be like.
type Request struct {
	Name     string
	Sharded  bool
	Password string   // "" to generate one
	Settings []string // names and values
}

// Check validates the name and the settings without a cluster.
func (r Request) Check() error {
	var settings tenant.Settings
	for pair := range slices.Chunk(r.Settings, 2) {
		if err := settings.Set(pair[0], pair[1]); err != nil {
			return err
		}
	}
	return tenant.CheckName(r.Name)
}

// CheckPassword refuses what is more likely a wrong file than a password.
func CheckPassword(password string) error {
	if password == "" || len(password) > rotate.MaxLength || strings.ContainsAny(password, "\r\n\x00") {
		return fmt.Errorf("the password must be one line of 1 to %d bytes", rotate.MaxLength)
	}
	return nil
}

// Login is how an application reaches a tenant. A password that the user has chosen is left out, because the output may
// end up in a log.
type Login struct {
	Name     string `json:"name"`
	Password string `json:"password,omitempty"`
	URL      string `json:"url,omitempty"` // "" if no proxy port is known
}

// Cluster changes tenants through one node.
type Cluster struct {
	node    *topology.Node
	proxies []*topology.Node
}

// In prefers the proxy port of the node at an address for URLs.
func In(v *topology.View, addr string) *Cluster {
	named := v.Filter(func(n *topology.Node) bool { return n.Conn != nil && n.Addr == addr })
	return &Cluster{v.SharingNode(), append(named, v.Alive()...)}
}

func (c *Cluster) do(args ...string) error {
	_, err := c.node.Conn.Do(append([]string{"CLUSTER", "TENANT"}, args...)...)
	for _, other := range c.proxies { // During an upgrade, any node with the new release can change the shared state.
		if !topology.NeedsNewerRelease(err) {
			return err
		}
		_, err = other.Conn.Do(append([]string{"CLUSTER", "TENANT"}, args...)...)
	}
	if topology.NeedsNewerRelease(err) {
		return fmt.Errorf("no node runs a release that can do this, so upgrade them first: %w", err)
	}
	return err
}

// Find returns nil if there is no such tenant.
func (c *Cluster) Find(name string) (*tenant.Definition, error) {
	all, err := c.node.Tenants()
	if at := slices.IndexFunc(all, func(d tenant.Definition) bool { return d.Name == name }); at >= 0 {
		return &all[at], nil
	}
	return nil, err
}

// Add creates a tenant.
func (c *Cluster) Add(r Request) (Login, error) {
	login := c.newLogin(r)
	args := []string{"ADD", r.Name, "ID", tenant.New(r.Name, 0).ID, "HASH", tenant.HashPassword(cmp.Or(r.Password, login.Password))}
	if r.Sharded {
		args = append(args, "SHARDED")
	}
	return login, c.do(append(args, r.Settings...)...)
}

// Ensure is Add, but an existing tenant gets the settings and the password of the request, and keeps its others.
func (c *Cluster) Ensure(r Request) (Login, error) {
	d, err := c.Find(r.Name)
	switch {
	case err != nil:
		return Login{}, err
	case d == nil:
		return c.Add(r)
	case d.Number.Pinned() == r.Sharded:
		return Login{}, fmt.Errorf("tenant %s exists, and cannot change between pinned and sharded: add another tenant, and copy the keys", r.Name)
	case len(d.Passwords) == 0 && r.Password == "":
		return Login{}, fmt.Errorf("tenant %s is locked: give it a password with --new-file or rotate-password", r.Name)
	}
	if r.Password != "" {
		err = c.do("ROTATE", r.Name, "PASSWORD", r.Password)
	}
	if err == nil && len(r.Settings) > 0 {
		err = c.Set(r)
	}
	return c.login(r.Name, ""), err
}

// Set changes settings.
func (c *Cluster) Set(r Request) error {
	return c.do(append([]string{"SET", r.Name}, r.Settings...)...)
}

// Rotate adds a password.
func (c *Cluster) Rotate(r Request) (Login, error) {
	login := c.newLogin(r)
	return login, c.do("ROTATE", r.Name, "PASSWORD", cmp.Or(r.Password, login.Password))
}

// Retire removes all passwords but the newest, which must be that of the request if it has one.
func (c *Cluster) Retire(r Request) error {
	d, err := c.Find(r.Name)
	if err != nil {
		return err
	}
	if d != nil && r.Password != "" && slices.Index(d.Passwords, tenant.HashPassword(r.Password)) != len(d.Passwords)-1 {
		return fmt.Errorf("the given password is not the newest of tenant %s: run rotate-password without --finish first", r.Name)
	}
	return c.do("RETIRE", r.Name)
}

// Lock removes all passwords of a tenant, and keeps its keys.
func (c *Cluster) Lock(name string) error { return c.do("LOCK", name) }

// LockManaged locks the tenants that have a value of managed-by, except the named ones. It returns those that it has
// locked.
func (c *Cluster) LockManaged(manager string, except []string) (locked []string, err error) {
	var all []tenant.Definition
	for _, n := range append([]*topology.Node{c.node}, c.proxies...) { // Release 0.6.0 does not list managed-by.
		if all, err = n.Tenants(); err != nil {
			return nil, err
		}
		if len(all) == 0 || slices.ContainsFunc(all, func(d tenant.Definition) bool { return d.ManagedBy != "" }) {
			break
		}
	}
	for _, d := range all {
		if d.ManagedBy != manager || len(d.Passwords) == 0 || slices.Contains(except, d.Name) {
			continue
		}
		if err := c.Lock(d.Name); err != nil {
			return locked, err
		}
		locked = append(locked, d.Name)
	}
	return locked, nil
}

// Remove removes a tenant with all its keys.
func (c *Cluster) Remove(name string) error {
	repeated := false
	return c.node.Conn.RetryLost(func() error {
		err := c.do("REMOVE", name, "DELETE-KEYS")
		if repeated && strings.HasPrefix(client.ErrorReply(err), "ERR No such tenant") {
			return nil
		}
		repeated = true
		return err
	})
}

func (c *Cluster) newLogin(r Request) Login {
	if r.Password != "" {
		return c.login(r.Name, "")
	}
	return c.login(r.Name, tenant.GeneratePassword(r.Name))
}

func (c *Cluster) login(name, password string) Login {
	login := Login{Name: name, Password: password}
	for _, n := range c.proxies {
		ports, _ := n.Conn.Do("CONFIG", "GET", "proxy-*port") // the tenant works without a URL
		host, _, _ := net.SplitHostPort(n.Addr)
		for _, p := range []struct{ scheme, directive string }{{"rediss", "proxy-tls-port"}, {"redis", "proxy-port"}} {
			if port := client.FieldOf(ports, p.directive); port != "" && port != "0" {
				login.URL = URL(p.scheme+"://"+net.JoinHostPort(host, port), name, cmp.Or(password, "PASSWORD"))
				return login
			}
		}
	}
	return login
}

// URL adds a tenant's login to the URL of a proxy port. It has the name, because redis-cli would send an empty one.
func URL(proxy, name, password string) string {
	return strings.Replace(proxy, "://", "://"+url.UserPassword(name, password).String()+"@", 1)
}
