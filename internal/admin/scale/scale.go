package scale

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/setup"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
)

// Request is a change of the goal. What is nil or empty stays as it is.
type Request struct {
	Shards, Replicas *int
	Balance          string
	Remove           []string // names, IDs, ID prefixes or addresses
}

// Plan is what a request would lead to.
type Plan struct {
	From, To topology.Goal
	Steps    []Step
	WaitsFor string // after the last step
	Warning  string // about the new size, or ""

	args    []string     // of CLUSTER AUTOPILOT SCALE
	members setup.Roster // before the commit, after which a node that is down may be forgotten at once
}

// UpdateProfile drops the nodes that retire from a profile, and reports whether that is a change.
func (p *Plan) UpdateProfile(path string) (changed bool, err error) {
	return p.members.UpdateProfile(path)
}

// Step is one step of the autopilot, or all migrations between two nodes.
type Step struct {
	Kind   string `json:"kind"`
	Node   string `json:"node"`
	Target string `json:"target,omitempty"`
	Slots  int    `json:"slots,omitempty"`
	Reason string `json:"reason"`
}

// Changes reports whether the request changes the goal.
func (p *Plan) Changes() bool {
	return !sameSize(p.From, p.To) || !slices.Equal(p.From.Retiring, p.To.Retiring)
}

// Removes reports whether the request takes away shards, replicas or nodes.
func (p *Plan) Removes() bool {
	return p.To.Shards < p.From.Shards || p.To.Replicas < p.From.Replicas ||
		slices.ContainsFunc(p.To.Retiring, func(name string) bool { return !slices.Contains(p.From.Retiring, name) })
}

// Shrinks reports whether nodes will leave, also because of an earlier request that may not be complete.
// A cluster that grows waits for new nodes, so it never counts as shrinking.
func (p *Plan) Shrinks() bool {
	return p.To.Nodes() < p.From.Nodes() || p.To.Nodes() == p.From.Nodes() && len(p.To.Retiring) > 0
}

func sameSize(a, b topology.Goal) bool {
	return a.Shards == b.Shards && a.Replicas == b.Replicas && a.Balance == b.Balance
}

// Plan asks the autopilot what it would do. It changes nothing.
func (c *Cluster) Plan(r Request) (*Plan, error) {
	if err := c.checkStarted(); err != nil {
		return nil, err
	}
	p := &Plan{From: c.Status().Goal}
	if r.Shards != nil {
		p.args = append(p.args, "SHARDS", strconv.Itoa(*r.Shards))
	}
	if r.Replicas != nil {
		p.args = append(p.args, "REPLICAS", strconv.Itoa(*r.Replicas))
	}
	if r.Balance != "" {
		p.args = append(p.args, "BALANCE", r.Balance)
	}
	var removed []string
	for _, name := range r.Remove {
		id, err := c.resolve(name)
		if err != nil {
			return nil, err
		}
		p.args = append(p.args, "REMOVE", id)
		removed = append(removed, id)
	}
	if err := c.checkAwaited(removed); err != nil {
		return nil, fmt.Errorf("nothing was changed, because %w", err)
	}
	if len(p.args) == 0 {
		p.args = []string{"SHARDS", strconv.Itoa(p.From.Shards)}
	}
	var reply resp.Value
	err := c.do(func() (err error) {
		reply, err = c.node.Conn.Do(slices.Concat([]string{"CLUSTER", "AUTOPILOT", "SCALE"}, p.args, []string{"DRYRUN"})...)
		return err
	})
	if err != nil {
		return nil, err
	}
	preview := topology.AutopilotOfReply(reply)
	p.To, p.WaitsFor, p.Steps = preview.Goal, preview.WaitsFor, parseSteps(reply)
	p.members = setup.Roster{Lines: c.node.Peers, Names: c.node.Names, Retiring: p.To.Retiring}
	return p, c.judgeCopies(p)
}

// resolve returns the ID for an address, an ID prefix, or a host that has only one node. Anything else is a name, which only the nodes know.
func (c *Cluster) resolve(name string) (string, error) {
	addr, bad := topology.ParseTarget(name)
	var found []string
	for _, l := range c.node.Peers {
		if bad == nil && l.Address(c.node) == addr || len(name) >= 8 && strings.HasPrefix(l.ID, name) {
			found = append(found, l.ID)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return "", fmt.Errorf("%q matches %d nodes: specify the full node ID, which check --json prints", name, len(found))
	case bad != nil || !strings.Contains(name, ":"):
		return cmp.Or(c.onlyNodeOn(name), name), nil
	}
	if err := c.access.Who.CheckTyped(addr); err != nil {
		return "", err
	}
	n, err := topology.Ask(c.access.Ctx, addr, c.access.Who) // The nodes may know it by another address.
	if err != nil {
		return "", fmt.Errorf("no node of the cluster announces the address %s, and %w", addr, err)
	}
	if n.Conn.Close(); !c.members[n.ID] {
		return "", fmt.Errorf("%s is not a member of this cluster", addr)
	}
	return n.ID, nil
}

// parseSteps reads the steps of a dry run, and adds up the migrations between the same nodes.
func parseSteps(reply resp.Value) (steps []Step) {
	for _, e := range client.Field(reply, "steps").Elems {
		s := Step{Kind: client.FieldOf(e, "kind"), Node: client.FieldOf(e, "node"), Target: client.FieldOf(e, "target"), Reason: client.FieldOf(e, "reason")}
		s.Slots, _ = strconv.Atoi(client.FieldOf(e, "slots")) // 0 if it is missing
		at := slices.IndexFunc(steps, func(o Step) bool {
			return o.Kind == "migrate" && s.Kind == o.Kind && s.Node == o.Node && s.Target == o.Target
		})
		if at < 0 {
			steps = append(steps, s)
		} else {
			steps[at].Slots += s.Slots
		}
	}
	return steps
}

// SplitRetiring divides the retiring nodes of an idle autopilot into those without a role, and those that are still
// standbys. The autopilot does not wait for the unreachable standbys of a detached region.
func (c *Cluster) SplitRetiring() (retired, standbys []string) {
	for _, key := range c.Status().Retiring {
		keepsRole := func(l topology.Line) bool {
			named := l.ID == key || c.node.Names.Of(l.ID) == key
			return named && l.Replica() && unreachable(l)
		}
		if slices.ContainsFunc(c.node.Peers, keepsRole) {
			standbys = append(standbys, key)
		} else {
			retired = append(retired, key)
		}
	}
	return retired, standbys
}

// NameOf returns the address of a member, or else its argument.
func (c *Cluster) NameOf(id string) string { return cmp.Or(c.names[id], id) }

// LabelOf is NameOf for tables, which prefer the member's name.
func (c *Cluster) LabelOf(id string) string { return c.node.Names.Brief(id, c.NameOf(id)) }

// Commit makes the plan's goal that of the autopilot.
func (c *Cluster) Commit(p *Plan) error { return c.commit(append([]string{"SCALE"}, p.args...)...) }

// Await waits until the cluster has reached the goal that Commit has set. progress is told each new activity.
// A limit of 0 means none.
func (c *Cluster) Await(limit time.Duration, progress func(text string)) error {
	if limit > 0 {
		var cancel func()
		c.access.Ctx, cancel = context.WithTimeout(c.access.Ctx, limit)
		defer cancel()
	}
	goal, told := c.Status().Goal, ""
	checked := time.Now()
	for {
		a := c.Status()
		if err := c.CheckActive(); err != nil {
			return fmt.Errorf("the goal was not reached: %w", err)
		}
		switch {
		case !sameSize(a.Goal, goal):
			return fmt.Errorf("another command has changed the goal to %s", a.Goal)
		case a.State == "idle":
			return nil
		}
		if a.WaitsFor != "" && time.Since(checked) >= awaitedEvery { // a primary may have returned since the plan
			if err := c.checkAwaited(a.Retiring); err != nil {
				return fmt.Errorf("the goal stays in effect, but %w", err)
			}
			checked = time.Now()
		}
		if text := c.activity(); text != told && text != "" {
			told = text
			progress(text)
		}
		err := c.sleep()
		if err == nil {
			err = c.poll()
		}
		if err != nil {
			return fmt.Errorf("%w. The goal stays in effect. %s To wait again, run:%s", err, a.Activity(), topology.CommandLine(c.access.Flags, "scale", c.entry))
		}
	}
}

// activity is "" between two steps.
func (c *Cluster) activity() string {
	a := c.Status()
	switch {
	case a.WaitsFor != "":
		return "Waiting for " + strings.TrimRight(a.WaitsFor, ".") + "."
	case a.Step == "":
		return ""
	case a.Progress() != "" && strings.HasPrefix(a.Step, "Migrating"):
		return a.Progress()
	}
	var owned []int
	for _, l := range c.node.Peers {
		if count := l.Slots.Len(); count > 0 {
			owned = append(owned, count)
		}
	}
	if len(owned) < 2 || !strings.HasPrefix(a.Step, "Migrating") {
		return a.Step + " " + a.Reason
	}
	return fmt.Sprintf("%s Now %s have %d to %d slots.", a.Step, errtext.Count(len(owned), "shard"), slices.Min(owned), slices.Max(owned))
}

// onlyNodeOn returns the ID of the only node on a host, or "". A node's name has precedence over a host.
func (c *Cluster) onlyNodeOn(host string) string {
	if slices.ContainsFunc(c.node.Peers, func(l topology.Line) bool { return c.node.Names.Of(l.ID) == host }) {
		return ""
	}
	hosts := append(c.access.ResolveHost(host), host)
	var found []string
	for _, l := range c.node.Peers {
		if slices.Contains(hosts, l.Host) {
			found = append(found, l.ID)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}
