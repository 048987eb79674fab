package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/profile"
	"clusternode/internal/admin/rotate"
	"clusternode/internal/admin/topology"
)

const profileVariable = "CLUSTERNODE_PROFILE"

// loadedProfile is the profile of a run.
type loadedProfile struct {
	profile.Profile
	path  string
	nodes []topology.Address

	gavePassword bool // the login has its password
	gaveAddress  bool // the command line has no address of the cluster
}

// loadProfile returns nil if path is empty.
func loadProfile(path string) (*loadedProfile, error) {
	if path == "" {
		return nil, nil
	}
	content, err := profile.Read(path)
	if err != nil {
		return nil, topology.Usagef("%v", err)
	}
	p := &loadedProfile{Profile: content, path: path}
	for i, text := range content.Nodes {
		node, err := topology.ParseAddress(text)
		if err != nil { // The word may be a password whose line has lost its start.
			return nil, topology.Usagef("profile %s: node %d is not HOST:PORT", path, i+1)
		}
		p.nodes = append(p.nodes, node)
	}
	return p, nil
}

// loadProfile reads the profile that o names, unless it has been read. The file may be a pipe.
func (o *options) loadProfile() (err error) {
	if o.loaded == nil || o.loaded.path != o.profile {
		o.loaded, err = loadProfile(o.profile)
	}
	return err
}

// choseAddress reports whether the address of the cluster comes from the profile. p may be nil.
func (p *loadedProfile) choseAddress() bool { return p != nil && p.gaveAddress }

// addrs returns HOST:PORT of each node.
func (p *loadedProfile) addrs() (addrs []string) {
	for _, node := range p.nodes {
		addrs = append(addrs, node.HostPort())
	}
	return addrs
}

// nodesOn returns HOST:PORT of each node on a host. p may be nil.
func (p *loadedProfile) nodesOn(host string) (addrs []string) {
	if p == nil {
		return nil
	}
	for _, node := range p.nodes {
		if strings.EqualFold(node.Host, host) {
			addrs = append(addrs, node.HostPort())
		}
	}
	return addrs
}

// warnings describes the risks of a run with the profile. p may be nil.
func (p *loadedProfile) warnings(secure bool) []string {
	if p == nil {
		return nil
	}
	warnings := profile.Warnings(p.path, p.Profile)
	if p.TLS && p.gavePassword && !secure {
		warnings = append(warnings, "The URL turns off the profile's TLS, so its password is sent unencrypted. For TLS, use rediss://.")
	}
	return warnings
}

// fill completes the cluster's login with what neither an option nor a URL has set.
func (p *loadedProfile) fill(l *login) error {
	if !l.hasPassword && p.Password != "" {
		l.who.Password = p.Password
		l.who.Advise = p.explain
		p.gavePassword = true
	}
	l.who.User = cmp.Or(l.who.User, p.User)
	l.tls.on = l.tls.on || p.TLS && !l.plainURL
	if !l.tls.on {
		if !l.plainURL && cmp.Or(p.CACert, p.Cert, p.Key, p.SNI) != "" {
			return topology.Usagef("profile %s: cacert, cert, key and sni require the line \"tls yes\"", p.path)
		}
		return nil
	}
	l.tls.cacert = cmp.Or(l.tls.cacert, p.CACert)
	l.tls.sni = cmp.Or(l.tls.sni, p.SNI)
	l.tls.cert = cmp.Or(l.tls.cert, p.Cert)
	l.tls.key = cmp.Or(l.tls.key, p.Key)
	return nil
}

// explain is the package's explain for a login with the profile's password.
func (p *loadedProfile) explain(err error) error {
	reply, ok := errors.AsType[*client.ReplyError](err)
	switch {
	case ok && strings.HasPrefix(reply.Text, "WRONGPASS"):
		return &client.ReplyError{Addr: reply.Addr, Text: reply.Text + "; check the user and the password in the profile " + p.path}
	case ok && strings.Contains(reply.Text, "without any password configured"):
		return &client.ReplyError{Addr: reply.Addr, Text: reply.Text + "; the node has no password: remove that of the profile " + p.path + ", or use --profile ''"}
	}
	return explain(err)
}

// entry returns the address through which a subcommand reaches the cluster.
func (p *loadedProfile) entry(a *topology.Access, o *options) (string, error) {
	addr, err := a.FirstAnswering(p.addrs())
	if waits := o.has("timeout") || o.initial || o.installedMarker != ""; err != nil && waits { // The nodes may be starting.
		return p.nodes[0].HostPort(), nil
	}
	return addr, err
}

// look returns the view of the profile's cluster.
func (p *loadedProfile) look(a *topology.Access) (*topology.View, error) {
	addr, err := a.FirstAnswering(p.addrs())
	if err != nil {
		return nil, err
	}
	return a.Look(addr)
}

// keepWorking writes the new password of the default user to the profile, if the profile logs in to the rotating cluster as
// that user. All nodes must accept the password already, and still accept the old one. p may be nil.
func (p *loadedProfile) keepWorking(r *rotate.Rotation, password string) (changed bool, err error) {
	if p == nil || p.Password == "" || p.Password == password || cmp.Or(p.User, "default") != "default" {
		return false, nil
	}
	if ofCluster := p.gaveAddress || len(p.nodes) == 0 && p.gavePassword || r.IncludesAny(p.addrs()); !ofCluster {
		return false, nil
	}
	if err := profile.SetPassword(p.path, password); err != nil {
		return false, fmt.Errorf("nothing was changed, because the profile cannot be updated: %w\nPut the new password into %s, and run this command again", err, p.path)
	}
	return true, nil
}
