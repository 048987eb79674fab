package main

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"clusternode/cli"
	"clusternode/slots"
)

// form makes a cluster of fresh nodes, or waits for an old one to find itself.
func (c *localCluster) form() error {
	clients := make([]*adminClient, len(c.nodes))
	for i := range c.nodes {
		cl, err := c.o.dial(i)
		if err != nil {
			return err
		}
		defer cl.close()
		clients[i] = cl
	}
	fresh, err := c.fresh(clients)
	if err != nil {
		return err
	}
	if fresh {
		if err := c.assign(clients); err != nil {
			return err
		}
	}
	if err := awaitOK(clients); err != nil {
		return err
	}
	if fresh { // in an old cluster who was a replica once may be a primary now
		if err := c.replicate(clients); err != nil {
			return err
		}
		if err := c.awaitRoles(clients); err != nil {
			return err
		}
	}
	if err := c.awaitLinks(clients); err != nil {
		return err
	}
	return c.learn(clients)
}

// fresh reports whether there is no cluster yet. One that was left half made, as the program was killed, has no keys; its nodes begin anew.
func (c *localCluster) fresh(clients []*adminClient) (bool, error) {
	some, whole, replicas := false, true, 0
	for _, cl := range clients {
		assigned := int64(0)
		err := await(cl, "CLUSTER", "INFO", func(info string) bool {
			assigned = cli.InfoNumber(info, "cluster_slots_assigned")
			return true
		})
		if err != nil {
			return false, err
		}
		role, err := cl.do("INFO", "replication")
		if err != nil {
			return false, err
		}
		some, whole = some || assigned > 0, whole && assigned == slots.Count
		replicas += strings.Count(role.Str, "role:slave")
	}
	if !some || whole && (replicas > 0 || c.o.replicas == 0) {
		return !some, nil
	}
	for _, cl := range clients {
		keys := false
		if err := await(cl, "INFO", "persistence", func(info string) bool { return strings.Contains(info, "\nloading:0") }); err != nil {
			return false, err
		}
		if err := await(cl, "INFO", "keyspace", func(info string) bool { keys = strings.Contains(info, "keys="); return true }); err != nil || keys {
			return false, err
		}
	}
	for _, cl := range clients {
		if _, err := cl.do("CLUSTER", "RESET", "HARD"); err != nil {
			return false, fmt.Errorf("node on port %d: CLUSTER RESET: %w", cl.port, err)
		}
	}
	return true, nil
}

// assign spreads the slots and introduces the nodes to the first one.
func (c *localCluster) assign(clients []*adminClient) error {
	n := c.o.primaries
	for i, cl := range clients {
		var steps [][]string
		if i < n {
			first, last := i*slots.Count/n, (i+1)*slots.Count/n-1
			steps = [][]string{
				{"CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(first), strconv.Itoa(last)},
				{"CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i + 1)},
			}
		}
		if i > 0 {
			steps = append(steps, []string{"CLUSTER", "MEET", c.o.host, strconv.Itoa(c.o.port)})
		}
		for _, step := range steps {
			if _, err := cl.do(step...); err != nil {
				return fmt.Errorf("node on port %d: %s: %w", cl.port, strings.Join(step, " "), err)
			}
		}
	}
	return nil
}

// replicate makes the nodes behind the primaries their replicas.
func (c *localCluster) replicate(clients []*adminClient) error {
	n := c.o.primaries
	for i, cl := range clients[n:] {
		id, err := clients[i%n].do("CLUSTER", "MYID")
		if err == nil {
			_, err = cl.do("CLUSTER", "REPLICATE", id.Str)
		}
		if err != nil {
			return fmt.Errorf("node on port %d: CLUSTER REPLICATE: %w", cl.port, err)
		}
	}
	return nil
}

// formTimeout bounds the wait for the cluster to agree.
const formTimeout = 30 * time.Second

func awaitOK(clients []*adminClient) error {
	for _, cl := range clients {
		err := await(cl, "CLUSTER", "INFO", func(info string) bool {
			return strings.Contains(info, "cluster_state:ok") && cli.InfoNumber(info, "cluster_known_nodes") >= int64(len(clients))
		})
		if err != nil {
			return fmt.Errorf("the cluster state was not ok within %s; %w", formTimeout, err)
		}
	}
	return nil
}

// awaitRoles waits until all nodes know who is a replica, so that whoever asks any of
// them gets the same answer.
func (c *localCluster) awaitRoles(clients []*adminClient) error {
	for _, cl := range clients {
		err := await(cl, "CLUSTER", "NODES", func(nodes string) bool {
			return strings.Count(nodes, "slave ") == c.o.primaries*c.o.replicas
		})
		if err != nil {
			return fmt.Errorf("the nodes did not learn of all replicas within %s; %w", formTimeout, err)
		}
	}
	return nil
}

// awaitLinks waits until the replicas have what their primaries have, and every node names them to clients.
func (c *localCluster) awaitLinks(clients []*adminClient) error {
	for i, cl := range clients {
		err := await(cl, "INFO", "replication", func(info string) bool {
			return !c.nodes[i].Replica() || strings.Contains(info, "master_link_status:up") && !strings.Contains(info, "in_sync_member:0")
		})
		if err != nil {
			return fmt.Errorf("a replica did not reach its primary within %s; %w", formTimeout, err)
		}
	}
	for _, cl := range clients {
		err := await(cl, "CLUSTER", "SHARDS", func(shards string) bool { return !strings.Contains(shards, `"loading"`) })
		if err != nil {
			return fmt.Errorf("not all replicas were reported online within %s; %w", formTimeout, err)
		}
	}
	return nil
}

// await asks a node until it says what is wanted.
func await(cl *adminClient, command, section string, wanted func(text string) bool) error {
	for deadline := time.Now().Add(formTimeout); ; time.Sleep(5 * time.Millisecond) {
		reply, err := cl.do(command, section)
		loading := err != nil && strings.HasPrefix(err.Error(), "LOADING ") // a replica that has just been made
		switch {
		case err != nil && !loading:
			return err
		case !loading && wanted(cmp.Or(reply.Str, reply.String())):
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("%s %s on port %d returned:\n%s", command, section, cl.port, reply.Str)
		}
	}
}

// localRole is what a node is in the cluster.
type localRole struct {
	id      string
	primary string // its id, "-" for a primary
	slots   string
}

// learn asks each node for its role.
func (c *localCluster) learn(clients []*adminClient) error {
	for _, cl := range clients {
		nodes, err := cl.do("CLUSTER", "NODES")
		if err != nil {
			return err
		}
		for line := range strings.Lines(nodes.Str) {
			if f := strings.Fields(line); strings.HasPrefix(f[2], "myself") {
				c.roles = append(c.roles, localRole{id: f[0], primary: f[3], slots: strings.Join(f[8:], " ")})
			}
		}
	}
	return nil
}

// describe tells the user what runs and what to try.
func (c *localCluster) describe(w io.Writer, took time.Duration) {
	n := 0
	var shards strings.Builder
	for i, p := range c.roles {
		if p.primary != "-" {
			continue
		}
		n++
		fmt.Fprintf(&shards, "  %s   slots %s", c.o.address(i), cmp.Or(p.slots, "none"))
		word := ", replica"
		for j, r := range c.roles {
			if r.primary == p.id {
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
	c.describeDashboard(w)
	fmt.Fprintf(w, "\nTry:  %s set greeting hello\n\n", c.o.clientCommand(c.o.port, c.o.user))
	if n < 3 {
		fmt.Fprintln(w, "With fewer than 3 primaries, a failed primary is not replaced automatically.")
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
