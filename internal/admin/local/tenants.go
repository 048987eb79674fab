package local

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"clusternode/internal/admin/tenants"
	"clusternode/internal/admin/topology"
	"clusternode/internal/tenant"
	"clusternode/internal/vfs"
)

// passwordsFile keeps the generated passwords in --dir, so that the URLs stay valid. The cluster has only their hashes.
const passwordsFile = "passwords.json"

// passwords is the content of passwordsFile.
type passwords struct {
	Default string            `json:"default,omitempty"` // the default user's, if no directive sets one
	Tenants map[string]string `json:"tenants"`
	Secret  string            `json:"cluster_secret,omitempty"` // of --search
}

// addTenant takes a value of --tenant.
func (o *localOptions) addTenant(name string) error {
	if !slices.Contains(o.tenants, name) {
		o.tenants = append(o.tenants, name)
	}
	return tenant.CheckName(name)
}

// prepareTenants turns on what tenants need. A directory with tenants needs that even without --tenant.
func (o *localOptions) prepareTenants() error {
	if o.dir != "" && !o.sentinel {
		path := filepath.Join(o.dir, passwordsFile)
		text, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(text, &o.passwords)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
			return fmt.Errorf("cannot read %s: %w", path, err)
		}
	}
	switch {
	case !o.hasTenants():
		return nil
	case o.sentinel:
		return errors.New("--tenant needs a cluster; remove --sentinel")
	case o.nodes() < 3:
		return errors.New("tenants need at least 3 nodes; raise --replicas or --primaries")
	}
	o.proxy = true
	if o.passwords.Tenants == nil {
		o.passwords.Tenants = map[string]string{}
	}
	for _, name := range o.tenants {
		o.passwords.Tenants[name] = cmp.Or(o.passwords.Tenants[name], tenant.GeneratePassword(name))
	}
	return nil
}

func (o *localOptions) hasTenants() bool { return len(o.tenants)+len(o.passwords.Tenants) > 0 }

// tenantDefaults precede the user's directives, which can override them.
func (o *localOptions) tenantDefaults() []string {
	if !o.hasTenants() {
		return nil
	}
	return []string{"--cluster-voters", "3"}
}

// protectDefaultUser generates a password if tenants need one. The credentials have been derived.
func (o *localOptions) protectDefaultUser() {
	if o.hasTenants() && o.password == "" {
		o.passwords.Default = cmp.Or(o.passwords.Default, rand.Text())
		o.password = o.passwords.Default
		o.directives = append(o.directives, "--requirepass", o.password)
	}
}

// savePasswords runs before the tenants are added, so that none of them has an unknown password after a crash.
func (o *localOptions) savePasswords() error {
	if o.dir == "" {
		return nil
	}
	path := filepath.Join(o.dir, passwordsFile)
	text, _ := json.MarshalIndent(o.passwords, "", "  ") // it has only strings
	return vfs.Replace(vfs.OS, o.dir, path+".tmp", path, append(text, '\n'))
}

// addTenants adds the missing tenants, and waits until every node accepts them.
func (c *localCluster) addTenants(v *topology.View) error {
	if len(c.o.tenants) == 0 {
		return nil
	}
	if err := c.o.savePasswords(); err != nil {
		return err
	}
	cluster := tenants.In(v, "")
	for _, name := range c.o.tenants {
		d, err := cluster.Find(name)
		if err == nil {
			_, err = cluster.Ensure(tenants.Request{Name: name, Password: c.o.passwords.Tenants[name], Sharded: d != nil && !d.Number.Pinned()})
		}
		if err != nil {
			return fmt.Errorf("cannot add tenant %s: %w", name, err)
		}
	}
	return await("the nodes did not apply the tenants", func() error {
		if err := v.Unsettled(); err != nil {
			return err
		}
		return v.Each(v.Nodes, c.o.missingTenant)
	})
}

func (o *localOptions) missingTenant(n *topology.Node) error {
	list, err := n.Tenants()
	for _, name := range o.tenants {
		hash := tenant.HashPassword(o.passwords.Tenants[name])
		if err == nil && !slices.ContainsFunc(list, func(d tenant.Definition) bool { return slices.Contains(d.Passwords, hash) }) {
			err = fmt.Errorf("%s lacks tenant %s", n.Addr, name)
		}
	}
	return err
}

// describeTenants tells the user the URLs, and a generated password of the default user.
func (o *localOptions) describeTenants(w io.Writer) {
	if len(o.tenants) > 0 {
		fmt.Fprintln(w, "\nEach tenant's URL works like a private Redis server:")
	}
	for _, name := range o.tenants {
		fmt.Fprintf(w, "  %s\n", tenants.URL(o.proxyURL(0), name, o.passwords.Tenants[name]))
	}
	if o.password != "" && o.password == o.passwords.Default {
		fmt.Fprintf(w, "\nPassword of the default user:  %s\n", o.password)
	}
}
