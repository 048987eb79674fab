package local

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/migration"
	"clusternode/slots"
)

// form makes a cluster of fresh nodes, or waits for an old one to find itself.
func (c *localCluster) form() error {
	v := &topology.View{}
	defer v.Close()
	for i := range c.nodes {
		conn, err := c.o.dial(i)
		if err != nil {
			return err
		}
		v.Nodes = append(v.Nodes, &topology.Node{Addr: conn.Addr, Conn: conn, Dataless: true})
	}
	var fresh bool
	var err error
	if c.o.all {
		err = c.awaitAutopilot(v)
	} else {
		fresh, err = c.fresh(v)
	}
	if err == nil && fresh { // in an old cluster, a former replica may be a primary now
		err = c.create(v)
	}
	if err == nil {
		err = await("the cluster state was not ok", v.Unsettled)
	}
	if err == nil {
		err = c.awaitLinks(v)
	}
	wanted := c.o.voters
	if !fresh { // CLUSTER VOTERS SET may have changed the number
		wanted = v.WantedVoters()
	}
	if err == nil && wanted != 0 {
		err = await("the voters were not ready", func() error { return v.VotersUnsettled(wanted) })
		c.voters = len(v.Voters().IDs)
	}
	if err == nil {
		err = c.addTenants(v)
	}
	if err == nil && c.o.search {
		err = c.o.savePasswords()
	}
	for _, n := range v.Nodes {
		c.roles = append(c.roles, n.Line)
	}
	return err
}

// fresh reports whether there is no cluster yet. One that was left half made, as the program was killed, has no keys; its nodes begin anew.
func (c *localCluster) fresh(v *topology.View) (bool, error) {
	refresh := func() error { return v.Each(v.Nodes, (*topology.Node).Refresh) }
	if err := await("the nodes did not load their data", refresh); err != nil {
		return false, err
	}
	some, whole, replicas, keys := false, true, false, false
	for _, n := range v.Nodes {
		assigned := 0
		for _, l := range n.Peers {
			assigned += l.Slots.Len()
		}
		some, whole = some || assigned > 0, whole && assigned == slots.Count
		replicas, keys = replicas || n.Replica(), keys || n.Keys > 0
	}
	if !some || whole && (replicas || c.o.replicas == 0) {
		return !some, nil
	}
	for _, n := range v.Nodes { // only the keys of a node that has finished loading are known
		if err := awaitText(n.Conn, "a node did not load its data", func(info string) bool {
			keys = keys || strings.Contains(info, "keys=")
			return client.InfoField(info, "loading") == "0"
		}, "INFO", "persistence", "keyspace"); err != nil || keys {
			return false, err
		}
	}
	if err := v.StopVoters(v.Nodes); err != nil {
		return false, err
	}
	for _, n := range v.Nodes {
		if _, err := n.Conn.All([]string{"CLUSTER", "RESET", "HARD"}); err != nil {
			return false, err
		}
	}
	return true, refresh() // they have new IDs
}

// create takes the steps of `cluster create`, except its test of the ports. The first nodes become the primaries.
func (c *localCluster) create(v *topology.View) error {
	plan := migration.Placement{Replicas: make([][]int, c.o.primaries)}
	for i := range v.Nodes {
		if shard := i % c.o.primaries; i == shard {
			plan.Primaries = append(plan.Primaries, i)
		} else {
			plan.Replicas[shard] = append(plan.Replicas[shard], i)
		}
	}
	for _, n := range v.Nodes {
		// The cluster decides its mode before it gets the tenants, and might count as a cache.
		if c.o.hasTenants() && n.Setting("cluster-durability") == "auto" {
			if _, err := n.Conn.Do("CONFIG", "SET", "cluster-durability", "sync"); err != nil {
				return err
			}
		}
	}
	if err := v.Assign(plan); err != nil {
		return err
	}
	if err := v.Introduce(v.Nodes[:1]); err != nil {
		return err
	}
	if err := await("the cluster state was not ok", v.Unsettled); err != nil {
		return err
	}
	return v.Follow(plan)
}

// awaitLinks waits until the replicas have what their primaries have, and every node names them to clients.
func (c *localCluster) awaitLinks(v *topology.View) error {
	for i, n := range v.Nodes {
		err := awaitText(n.Conn, "a replica did not reach its primary", func(info string) bool {
			return !n.Replica() && !c.nodes[i].Replica() || strings.Contains(info, "master_link_status:up") && !strings.Contains(info, "in_sync_member:0")
		}, "INFO", "replication")
		if err != nil {
			return err
		}
	}
	for _, n := range v.Nodes {
		err := awaitText(n.Conn, "not all replicas were reported online", func(shards string) bool { return !strings.Contains(shards, `"loading"`) }, "CLUSTER", "SHARDS")
		if err != nil {
			return err
		}
	}
	return await("the nodes did not agree on their roles", v.Unsettled)
}

// formTimeout bounds each wait for the nodes.
const formTimeout = 30 * time.Second

// await repeats missing until it returns nil, or an error reply other than LOADING.
func await(failure string, missing func() error) error {
	for deadline := time.Now().Add(formTimeout); ; time.Sleep(5 * time.Millisecond) {
		err := missing()
		if reply := client.ErrorReply(err); err == nil || client.IsLost(err) || reply != "" && !strings.HasPrefix(reply, "LOADING ") {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s within %s; %w", failure, formTimeout, err)
		}
	}
}

// awaitText repeats a command until its reply is as wanted.
func awaitText(c *client.Conn, failure string, wanted func(text string) bool, command ...string) error {
	return await(failure, func() error {
		reply, err := c.Do(command...)
		if text := cmp.Or(reply.Str, reply.String()); err == nil && !wanted(text) {
			err = fmt.Errorf("%s on %s returned:\n%s", strings.Join(command, " "), c.Addr, text)
		}
		return err
	})
}

// describe tells the user what runs and what to try.
func (c *localCluster) describe(w io.Writer, took time.Duration) {
	n := 0
	var shards strings.Builder
	for i, p := range c.roles {
		if p.Replica() {
			continue
		}
		n++
		fmt.Fprintf(&shards, "  %s   slots %s", c.o.address(i), cmp.Or(p.Slots.String(), "none"))
		word := ", replica"
		for j, r := range c.roles {
			if r.Primary == p.ID {
				fmt.Fprintf(&shards, "%s %s", word, c.o.address(j))
				word = ""
			}
		}
		fmt.Fprintln(&shards)
	}
	what := plural(n, "primary", "primaries")
	if n < len(c.nodes) {
		what += " and " + plural(len(c.nodes)-n, "replica", "replicas")
	}
	fmt.Fprintf(w, "A Redis Cluster of %s is ready (%d ms):\n%s", what, took.Milliseconds(), &shards)
	c.describeProxy(w)
	c.o.describeTenants(w)
	c.describeDashboard(w)
	fmt.Fprintf(w, "\nTry:  %s set greeting hello\n\n", c.o.clientCommand(c.o.port, c.o.user))
	if c.voters != 0 {
		fmt.Fprintf(w, "Failovers are decided by %s.\n", plural(c.voters, "fixed voter", "fixed voters"))
	} else if n < 3 {
		fmt.Fprintln(w, "With fewer than 3 primaries, a failed primary is not replaced automatically.")
		fmt.Fprintln(w, "To change that, run at least 3 nodes with --cluster-voters 3.")
	}
	c.describeStop(w)
}

// describeStop tells the user what Ctrl-C keeps.
func (c *localCluster) describeStop(w io.Writer) {
	switch {
	case c.o.dir == "":
		fmt.Fprintln(w, "Ctrl-C stops all nodes and discards the data; use --dir DIR to keep it.")
	case c.o.persistent:
		fmt.Fprintf(w, "Ctrl-C stops all nodes; the topology and data are kept in %s.\n", c.dir)
	default:
		fmt.Fprintf(w, "Ctrl-C stops all nodes; persistence is off, so only the topology is kept in %s.\n", c.dir)
	}
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + many
}
