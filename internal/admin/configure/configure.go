package configure

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"clusternode/config"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// Parse reads lines of a configuration file, and returns the values as CONFIG SET takes them. Its errors never repeat
// the value of a directive that cannot be shared, which may be a password.
func Parse(lines []string) (map[string]string, error) {
	var names []string
	for i, line := range lines {
		words := strings.Fields(line)
		if len(words) < 2 || strings.ContainsAny(line, "\r\n") {
			return nil, fmt.Errorf("directive %d must be one line with a name and a value, such as 'maxmemory 1gb'", i+1)
		}
		d := config.Lookup(words[0])
		if d == nil || !d.Shareable() {
			return nil, fmt.Errorf("%q is not a directive that can be shared (see docs/operate/shared.md)", words[0])
		}
		if (d.Name == "maxmemory" || d.Name == "repl-backlog-size") && strings.Contains(words[1], "%") { // Load would take the share of this machine.
			return nil, fmt.Errorf("a shared %s must be a size, such as 1gb. A percentage works only in each node's configuration file", d.Name)
		}
		names = append(names, d.Name)
	}
	cfg := config.New()
	// Some directives are valid only in such a cluster.
	text := "cluster-enabled yes\ncluster-voters 3\n" + strings.Join(lines, "\n")
	if _, err := cfg.Load([]string{"-"}, strings.NewReader(text)); err != nil {
		if bad, ok := errors.AsType[*config.FileError](err); ok {
			if name := strings.Fields(bad.Text)[0]; strings.HasPrefix(strings.ToLower(name), "archive-") {
				bad.Text = name // the value may hold credentials or a private key
			}
			return nil, fmt.Errorf("invalid directive %q: %s", bad.Text, bad.Reason)
		}
		return nil, err
	}
	values := map[string]string{}
	for _, name := range names {
		values[name] = cfg.Get(name)[0].Value
	}
	return values, nil
}

// ParseUnset returns the canonical names of settings that are to be unset.
func ParseUnset(names []string, wanted map[string]string) (unset []string, err error) {
	for _, name := range names {
		d := config.Lookup(name)
		if d == nil || !d.Shareable() || d.Name == topology.UsersSwitch || d.Name == topology.FunctionsSwitch {
			return nil, fmt.Errorf("%q is not a setting that this command can unset", name)
		}
		if _, set := wanted[d.Name]; set {
			return nil, fmt.Errorf("%s cannot be both set and unset", d.Name)
		}
		unset = append(unset, d.Name)
	}
	return unset, nil
}

// formationWait is how long Connect waits at least, once it has found that the autopilot is forming the cluster.
const formationWait = time.Minute

// errForming means that the nodes run, but have no voters or slots yet.
var errForming = errors.New("the cluster has not formed yet")

// Connect returns a view of a cluster that can share settings. It waits up to limit for the nodes to start and for their
// voters to be chosen.
func Connect(a *topology.Access, addr string, limit time.Duration) (v *topology.View, err error) {
	if _, err := topology.ParseTarget(addr); err != nil {
		return nil, err
	}
	var final error
	look := func() error {
		if v, err = a.Look(addr); err != nil {
			return err
		}
		final = v.CheckSharing()
		if err := starting(v); err != nil {
			v.Close()
			return err
		}
		if final != nil {
			v.Close()
		}
		return nil
	}
	err = a.Await(limit, look)
	if limit == 0 && errors.Is(err, errForming) {
		if a.Note != nil {
			a.Note("Waiting up to a minute for the cluster to form.")
		}
		err = a.Await(formationWait, look)
	}
	if err != nil {
		return nil, err
	}
	if final != nil {
		return nil, final
	}
	return v, nil
}

// starting returns an error if a new cluster is not ready yet.
func starting(v *topology.View) error {
	pilot, voters := v.Autopilot(), v.Voters()
	unused := !slices.ContainsFunc(v.Nodes, func(n *topology.Node) bool { return n.Conn == nil || n.Keys > 0 })
	assigned := 0
	for _, n := range v.Nodes {
		assigned += n.Slots.Len()
	}
	assigning := (pilot.Active() || pilot.State == "starting") && unused && (assigned < slots.Count || pilot.State == "working" && v.Unsettled() != nil)
	switch {
	case pilot.State == "forming" || assigning:
		return fmt.Errorf("%w. %s", errForming, pilot.Activity())
	case voters.Fixed() && voters.State != "starting":
		return nil
	case pilot.Enabled() && assigned < slots.Count:
		return fmt.Errorf("%w. %s", errForming, pilot.Activity())
	case pilot.Enabled():
		return fmt.Errorf("sharing needs fixed voters, and those of this cluster have not started yet. %s", pilot.Activity())
	case voters.Wanted > 0 || voters.State == "starting":
		return errors.New("sharing needs fixed voters, and those of this cluster have not started yet")
	}
	return nil
}

// Plan is what makes the shared settings equal to the wanted ones.
type Plan struct {
	Set   map[string]string `json:"set"`
	Unset []string          `json:"unset"`
	// Removes means that a value is lost whose directive was not named.
	Removes bool `json:"-"`

	node *topology.Node
}

// NewPlan compares the wanted settings with the shared ones. A switch is never unset, because leaving it out of a list
// must not end the sharing of users or libraries. cluster-durability stays too, unless it is in unset. With reset, the
// other settings get their default values and stay shared, except those in unset.
func NewPlan(v *topology.View, wanted map[string]string, reset bool, unset []string) (*Plan, error) {
	p := &Plan{Set: maps.Clone(wanted), Unset: []string{}, node: v.SharingNode()}
	current, err := p.node.SharedSettings()
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(current)) {
		_, named := wanted[name]
		switch d := config.Lookup(name); {
		case named, name == topology.UsersSwitch, name == topology.FunctionsSwitch:
		case name == "cluster-durability" && !slices.Contains(unset, name):
		case reset && d != nil && d.Shareable() && !slices.Contains(unset, name):
			p.Set[name] = d.Default()
			p.Removes = p.Removes || d.Default() != current[name]
		default:
			p.Unset, p.Removes = append(p.Unset, name), true
		}
		if value, ok := p.Set[name]; ok && value == current[name] {
			delete(p.Set, name)
		}
	}
	return p, nil
}

// Apply sets all values at once, and then unsets the others. If a value is refused, nothing changes.
func (p *Plan) Apply() error {
	if len(p.Set) > 0 {
		command := []string{"CLUSTER", "CONFIG", "SET"}
		for _, name := range slices.Sorted(maps.Keys(p.Set)) {
			command = append(command, name, p.Set[name])
		}
		if _, err := p.node.Conn.Do(command...); err != nil {
			return err
		}
	}
	if len(p.Unset) > 0 {
		if _, err := p.node.Conn.Do(append([]string{"CLUSTER", "CONFIG", "UNSET"}, p.Unset...)...); err != nil {
			return fmt.Errorf("the new values are set, but %s could not be unset: %w", strings.Join(p.Unset, " "), err)
		}
	}
	return nil
}
