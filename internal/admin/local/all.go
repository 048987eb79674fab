package local

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/admin/setup"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// prepareAll turns on the options that --all implies.
func (o *localOptions) prepareAll() error {
	switch {
	case !o.all:
		return nil
	case o.sentinel:
		return errors.New("--all is for a cluster; remove --sentinel")
	case o.nodes() < 3:
		return errors.New("--all needs at least 3 nodes; raise --replicas or --primaries")
	}
	o.proxy, o.search = true, true
	return nil
}

// allDefaults precede the user's directives, which can override them.
func (o *localOptions) allDefaults() []string {
	if !o.all {
		return nil
	}
	args := []string{"--cluster-autopilot", "yes", "--cluster-shards", strconv.Itoa(o.primaries), "--cluster-replicas", strconv.Itoa(o.replicas)}
	for _, p := range setup.Recommended() {
		args = append(args, "--"+p.Name, p.Value)
	}
	return args
}

// seeds lets the nodes of --all find each other. The host is not known while the directives are validated.
func (o *localOptions) seeds() []string {
	if !o.all || o.host == "" {
		return nil
	}
	var addresses []string
	for i := range o.nodes() {
		addresses = append(addresses, o.address(i))
	}
	return []string{"--cluster-seeds", strings.Join(addresses, " ")}
}

// avoidBusyProxyPorts moves the default proxy ports, because a developer's machine often has a Redis server on 6379.
func (o *localOptions) avoidBusyProxyPorts() {
	const step, attempts = 100, 5
	trial := *o
	for range attempts {
		if trial.checkProxyOptions() == nil && trial.proxyPortsFree() == nil {
			o.proxyPort = trial.proxyPort
			return
		}
		trial.proxyPort += step
	}
}

// awaitAutopilot waits until the autopilot has formed the cluster of --all, or has found it again.
func (c *localCluster) awaitAutopilot(v *topology.View) error {
	return await("the autopilot did not form the cluster", func() error {
		if err := v.Each(v.Nodes, (*topology.Node).Refresh); err != nil {
			return err
		}
		assigned := 0
		for _, n := range v.Nodes {
			assigned += n.Slots.Len()
			if a := n.Autopilot; !a.Started() || a.State == "working" {
				return fmt.Errorf("%s: %s", n.Addr, a.Activity())
			}
			if err := c.sharingPending(n); err != nil {
				return err
			}
		}
		if assigned < slots.Count { // cluster_state does not tell, as the set-up needs no full coverage
			return fmt.Errorf("only %d slots have an owner", assigned)
		}
		return v.Unsettled()
	})
}

// sharingPending returns an error while a new user or library would not reach all nodes yet.
func (c *localCluster) sharingPending(n *topology.Node) error {
	shared, err := n.SharedSettings()
	for _, name := range []string{topology.UsersSwitch, topology.FunctionsSwitch} {
		if err == nil && shared[name] == "" && c.configs[0].Bool(name) {
			err = fmt.Errorf("%s has not turned on %s", n.Addr, name)
		}
	}
	return err
}
