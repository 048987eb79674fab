package chaos

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The regions of a Plan with Standbys. The first one begins as the active region, and has the witnesses.
const (
	east = "east"
	west = "west"
)

// regionRoundTrip is the round-trip time between the regions. Clients reach both without a delay.
const regionRoundTrip = 80 * time.Millisecond

// nextRegion returns the region of a shard's next node, or of a witness if s is nil.
func (c *Cluster) nextRegion(s *Shard) string {
	switch {
	case c.Standbys == 0:
		return ""
	case s == nil || len(s.Nodes) <= c.Replicas:
		return east
	}
	return west
}

// startRegions makes east the active region, and delays the packets between the regions until the test ends.
// For another server than ours, the nodes of west are only distant replicas.
func (c *Cluster) startRegions() {
	c.t.Helper()
	c.needApart()
	c.AwaitWhole()
	if c.Server.Name == ours {
		c.Admin("region", c.Nodes[0].Addr, "switch", east, "--yes")
	}
	c.active = east
	hosts := map[string][]host{}
	for _, n := range c.Nodes {
		hosts[n.region] = append(hosts[n.region], n.host)
	}
	for from, to := range map[string]string{east: west, west: east} {
		d, err := newDetour(hosts[from], hosts[to], regionRoundTrip/2)
		c.must(err)
		c.t.Cleanup(func() { c.must(d.close()) })
	}
}

// standby reports whether the node is outside the region that should be active.
func (n *Node) standby() bool { return n.c.active != "" && n.region != n.c.active }

// inRegion returns those of the nodes that are in a region.
func inRegion(name string, nodes []*Node) []*Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *Node) bool { return n.region != name })
}

// otherRegion returns the region that should be the standby now.
func (c *Cluster) otherRegion() string {
	if c.active == east {
		return west
	}
	return east
}

// primaries returns the primary of each shard.
func (c *Cluster) primaries() (nodes []*Node) {
	c.t.Helper()
	for _, s := range c.Shards {
		nodes = append(nodes, s.Primary())
	}
	return nodes
}

// regionField is a field of INFO cluster without its prefix, or "" if the node does not answer.
func (n *Node) regionField(name string) string {
	v, _ := n.ask(answerTime, "INFO", "cluster")
	return infoField(v.Str, "cluster_region_"+name)
}

// regionsPending says which node does not know the active region, or which standby does not know its lag. Otherwise it returns "".
func (c *Cluster) regionsPending() string {
	if c.active == "" || c.Server.Name != ours {
		return ""
	}
	for _, n := range c.Nodes {
		if state, active := n.regionField("state"), n.regionField("active"); state != "on" || active != c.active {
			return fmt.Sprintf("%s has the region state %q and the active region %q, and waits for %q", n, state, active, n.regionField("waiting_for"))
		}
		if n.Shard == nil || !n.standby() {
			continue
		}
		lag, err := strconv.ParseInt(n.regionField("lag_ms"), 10, 64)
		if err != nil || lag < 0 || lag > time.Second.Milliseconds() {
			return fmt.Sprintf("the lag of %s is %d ms (%v)", n, lag, err)
		}
	}
	return ""
}

// cutRegions drops all packets between the regions.
func (c *Cluster) cutRegions() {
	c.t.Helper()
	c.Split(inRegion(east, c.Nodes))
}

// awaitStandbys waits until the standbys have every write that was acknowledged before the call, and returns the time of the call.
func (c *Cluster) awaitStandbys() time.Time {
	c.t.Helper()
	primaries := c.primaries()
	asked := time.Now()
	var offsets []int64
	for _, p := range primaries {
		offset, err := strconv.ParseInt(infoField(p.Do("INFO", "replication").Str, "master_repl_offset"), 10, 64)
		c.must(err)
		offsets = append(offsets, offset)
	}
	for _, n := range inRegion(c.otherRegion(), c.Nodes) {
		c.until("replication to "+n.Name, func() string {
			offset, err := strconv.ParseInt(n.info("slave_repl_offset"), 10, 64)
			if want := offsets[n.Shard.index]; err != nil || offset < want {
				return fmt.Sprintf("its offset is %d of %d (%v)", offset, want, err)
			}
			return ""
		})
	}
	return asked
}

// tool prepares a command line of clusternode for the node's host, where it has the node's delays and partitions. It answers yes.
// The end of ctx kills the process.
func (n *Node) tool(ctx context.Context, args ...string) *exec.Cmd {
	words := slices.Concat(n.host.inside(), []string{n.c.Server.Path}, args)
	command := exec.CommandContext(ctx, words[0], words[1:]...)
	command.Stdin = strings.NewReader("yes\n")
	return command
}

// runTool runs a command line of clusternode on the node's host, and returns its output. The command must succeed.
func (n *Node) runTool(env []string, args ...string) string {
	n.c.t.Helper()
	n.c.tell("on the host of %s: clusternode %s", n, strings.Join(args, " "))
	ctx, cancel := context.WithTimeout(context.Background(), 2*Patience)
	defer cancel()
	command := n.tool(ctx, args...)
	command.Env = append(command.Environ(), env...)
	out, err := command.CombinedOutput()
	if err != nil {
		n.c.t.Fatalf("clusternode %q: %v\n%s", args, err, out)
	}
	return string(out)
}

// switchTo runs `cluster region switch` in the region that it names, and waits until the cluster is whole.
func (c *Cluster) switchTo(name string) {
	c.t.Helper()
	n := inRegion(name, c.Nodes)[0]
	n.runTool(nil, "cluster", "region", n.Addr, "switch", name)
	c.active = name
	c.AwaitWhole()
}
