package rotate

import (
	"fmt"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

const (
	current   = "cluster-secret"
	alternate = "cluster-secret-alternate"
	optional  = "cluster-secret-optional"
)

// Secret prepares a run for the cluster secret, which may be the cluster's first. It changes nothing.
func Secret(a *topology.Access, addr string, o Options) (*Rotation, error) {
	if err := validate(o.New); err != nil {
		return nil, err
	}
	v, err := a.Look(addr)
	if err != nil {
		return nil, err
	}
	plan := (*Rotation).planNewSecret
	if o.Finish {
		plan = (*Rotation).planOnlySecret
	}
	return prepare(a, v, o, plan, current, alternate, optional)
}

func configSet(pairs ...string) [][]string {
	return [][]string{append([]string{"CONFIG", "SET"}, pairs...)}
}

func (r *Rotation) lacksSecret(n *topology.Node) bool {
	return r.settings[n][current] != r.o.New && r.settings[n][alternate] != r.o.New
}

func (r *Rotation) planNewSecret() error {
	// A node has room for two secrets. Another node, or a file, may use the one that would be replaced.
	hasTwoOthers := func(n *topology.Node) bool {
		s := r.settings[n]
		return r.lacksSecret(n) && s[alternate] != "" && s[alternate] != s[current]
	}
	if nodes := r.where(hasTwoOthers); nodes != "" {
		return fmt.Errorf("another rotation has not finished: %s has a different value on %s. "+
			"First run this command with --finish and the secret to keep", alternate, nodes)
	}
	r.Lines = []string{current + " NEW", alternate + " OLD"}
	adopts := func(n *topology.Node) bool {
		s := r.settings[n]
		return s[current] == "" || s[current] == r.o.New && s[optional] == "yes"
	}
	if slices.ContainsFunc(r.view.Nodes, adopts) {
		r.Lines[1] = optional + " yes"
	}
	add := func(n *topology.Node) [][]string {
		if !r.lacksSecret(n) {
			return nil
		}
		return configSet(alternate, r.o.New)
	}
	r.steps = []step{{commands: add, done: "All nodes accept the new secret."}}
	return nil
}

func (r *Rotation) planOnlySecret() error {
	if nodes := r.where(r.lacksSecret); nodes != "" {
		return missedStep("secret", nodes)
	}
	r.Lines = []string{current + " NEW"}
	use := func(n *topology.Node) [][]string {
		switch old := r.settings[n][current]; old {
		case r.o.New:
			return nil
		case "":
			return configSet(current, r.o.New, optional, "yes")
		default:
			return configSet(current, r.o.New, alternate, old)
		}
	}
	removeOthers := func(*topology.Node) [][]string { return configSet(alternate, "", optional, "no") }
	r.steps = []step{
		{commands: use, done: "All nodes use the new secret."},
		{ready: linksSwitched, commands: removeOthers, done: "All nodes accept only the new secret."},
	}
	return nil
}

// linksSwitched returns an error while the removal of the old secret would close a link.
func linksSwitched(n *topology.Node) error {
	info, err := n.Conn.Text("CLUSTER", "INFO")
	if links := client.InfoNumber(info, "cluster_bus_links_other_secret"); err == nil && links > 0 {
		return fmt.Errorf("%s still has cluster bus links that use the old secret (%d)", n.Addr, links)
	}
	return err
}
