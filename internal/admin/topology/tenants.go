package topology

import (
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/tenant"
	"clusternode/resp"
	"clusternode/slots"
)

// Tenants returns the tenants that the node has applied, sorted by name. A server without the feature has none.
func (n *Node) Tenants() (list []tenant.Definition, err error) {
	// A cluster without tenants must not need the permission for CLUSTER TENANT.
	if client.InfoNumber(n.infoSection("cluster"), "cluster_shared_tenants") == 0 && n.Shared.Tenants == 0 {
		return nil, nil
	}
	reply, err := n.Conn.Do("CLUSTER", "TENANT", "LIST")
	for _, entry := range reply.Elems {
		d, err := ParseTenant(entry)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", n.Addr, err)
		}
		list = append(list, d)
	}
	return list, err
}

// ParseTenant reads the reply to CLUSTER TENANT ADD, or an element of that to LIST.
func ParseTenant(v resp.Value) (tenant.Definition, error) {
	number, _ := strconv.ParseInt(client.FieldOf(v, "number"), 10, 32) // Decode checks it
	d := tenant.Definition{Name: client.FieldOf(v, "name"), ID: client.FieldOf(v, "id"), Number: slots.Tenant(number)}
	for _, hash := range client.Field(v, "hashes").Elems {
		d.Passwords = append(d.Passwords, hash.Str)
	}
	for _, name := range tenant.SettingNames {
		if err := d.Set(name, client.FieldOf(v, name)); err != nil {
			return tenant.Definition{}, err
		}
	}
	d.ScriptTimeLimitSet = client.FieldOf(v, "script-time-limit-set") == "yes"
	d.ManagedBy = client.FieldOf(v, tenant.ManagedBy)
	return tenant.Decode(d.Encode())
}

// NeedsNewerRelease reports whether a node lacks a subcommand of CLUSTER TENANT, or a setting of tenants.
func NeedsNewerRelease(err error) bool {
	reply := strings.ToLower(client.ErrorReply(err))
	return strings.HasPrefix(reply, "err unknown subcommand") || strings.Contains(reply, "a tenant has no setting")
}

// RecreateTenant adds a tenant with the name, ID, passwords or lock, settings and mode of d, and with its slot if that
// is free. The result has the new number.
func (v *View) RecreateTenant(d tenant.Definition) (tenant.Definition, error) {
	locked := len(d.Passwords) == 0
	if locked { // ADD needs a password. Nobody knows this one, and it lets a repeated ADD be recognized.
		d.Passwords = []string{tenant.HashPassword(tenant.GeneratePassword(d.Name))}
	}
	created, err := v.SharingNode().addTenant(d)
	if err == nil && d.ManagedBy != "" {
		err = v.changeTenantIfAble("SET", d.Name, tenant.ManagedBy, d.ManagedBy)
	}
	if err == nil && locked {
		err = v.changeTenantIfAble("LOCK", d.Name)
	}
	return created, err
}

// changeTenantIfAble runs a subcommand that 0.6.0 lacks. It does nothing if all nodes run that release.
func (v *View) changeTenantIfAble(args ...string) error {
	for _, n := range append([]*Node{v.SharingNode()}, v.Alive()...) {
		if _, err := n.Conn.Do(append([]string{"CLUSTER", "TENANT"}, args...)...); !NeedsNewerRelease(err) {
			return err
		}
	}
	return nil
}

func (n *Node) addTenant(d tenant.Definition) (tenant.Definition, error) {
	args := []string{"CLUSTER", "TENANT", "ADD", d.Name, "ID", d.ID}
	if d.Number.Pinned() {
		args = append(args, "SLOT", strconv.Itoa(int(d.Number.Slot())))
	} else {
		args = append(args, "SHARDED")
	}
	for _, hash := range d.Passwords {
		args = append(args, "HASH", hash)
	}
	for _, name := range tenant.SettingNames {
		if name != "script-time-limit" || d.HasScriptTimeLimit() {
			args = append(args, name, d.Get(name))
		}
	}
	reply, err := n.Conn.Do(args...)
	if err != nil {
		return tenant.Definition{}, err
	}
	return ParseTenant(reply)
}
