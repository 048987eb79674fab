package rolling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

const (
	// firstLimit is how long a cluster may take to become healthy before anything has changed.
	firstLimit = 5 * time.Second
	// stopLimit is how long a process may still answer after its command has returned.
	stopLimit = time.Minute
	// maxFailovers bounds how often a node that has become a primary again is demoted.
	maxFailovers = 3
)

// Options describe a rolling restart.
type Options struct {
	Command  Template
	Timeout  time.Duration // for each command, failover and wait
	Force    bool          // also restart nodes without which the cluster does not serve
	Skip     []string      // IDs, ID prefixes or addresses of nodes that need no restart
	Output   io.Writer     // gets what the command prints
	Progress func(text string)

	DiscardUnsaved bool // accept the loss of users, libraries and settings that exist only in memory
}

// Node is one node of a rolling restart.
type Node struct {
	ID         string `json:"id"`
	Address    string `json:"address"`
	Name       string `json:"name,omitempty"`
	Role       string `json:"role"` // at the start: replica, witness, empty or primary
	Command    string `json:"command"`
	Restarted  bool   `json:"restarted"`
	Skipped    bool   `json:"skipped,omitempty"`
	FailedOver bool   `json:"failed_over"`
	Version    string `json:"version,omitempty"` // after the restart

	host, port, runID string
	urgent            bool              // it cannot replicate until it restarts
	volatile          topology.Volatile // just before its restart
}

// Restart is a planned rolling restart.
type Restart struct {
	Nodes []*Node // in the planned order

	access    topology.Access
	o         Options
	skipped   []string // node IDs
	addresses []string // to read the cluster from
}

// Plan reads a healthy cluster, and prepares the command of each node. It changes nothing.
func Plan(s *topology.Access, addr string, o Options) (*Restart, error) {
	first, err := s.Look(addr)
	if err != nil {
		return nil, err
	}
	r := &Restart{access: *s, o: o}
	r.access.Ctx = client.WithRetries(s.Ctx, &client.RetryPolicy{}) // await does the waiting
	for _, n := range first.Alive() {
		r.addresses, r.Nodes = append(r.addresses, n.Addr), append(r.Nodes, &Node{ID: n.ID})
	}
	first.Close()
	for _, name := range o.Skip {
		n, err := s.Find(first, name)
		if err != nil {
			return nil, err
		}
		r.skipped = append(r.skipped, n.ID)
	}
	v, err := r.await(min(firstLimit, o.Timeout), func(v *topology.View) error {
		if err := r.describe(v); err != nil {
			return err
		}
		return healthy(v, r.next())
	})
	if err != nil {
		return nil, fmt.Errorf("nothing was restarted, because the cluster is not healthy: %w", err)
	}
	defer v.Close()
	for _, n := range v.Filter(func(n *topology.Node) bool { return n.Conn == nil && n.Standby }) {
		o.Progress(fmt.Sprintf("%s is left out, because it does not answer and its region is detached.", n.Addr))
	}
	commands := map[string]*Node{}
	for _, n := range r.Nodes {
		if n.Command, err = o.Command.expand(n); err != nil {
			return nil, err
		}
		if other := commands[n.Command]; other != nil {
			return nil, fmt.Errorf("%s and %s would get the same command. Add a placeholder that tells them apart, such as {port}", other.Address, n.Address)
		}
		commands[n.Command] = n
	}
	for _, n := range v.Alive() {
		if err := r.checkSpared(v, n); err != nil && !r.node(n.ID).Skipped {
			return nil, err
		}
	}
	if err := r.checkSaved(v); err != nil {
		return nil, fmt.Errorf("nothing was restarted, because %w", err)
	}
	return r, nil
}

func (r *Restart) describe(v *topology.View) error {
	var nodes []*Node
	for _, n := range v.Alive() {
		info, err := n.Conn.Text("INFO", "server")
		if err != nil {
			return err
		}
		node := &Node{ID: n.ID, Address: n.Addr, Role: roleOf(n), runID: client.InfoField(info, "run_id"), port: strconv.Itoa(n.Port)}
		if node.runID == "" {
			return finalError{fmt.Errorf("%s reports no run_id, so its restart could not be verified", n.Addr)}
		}
		node.Skipped = slices.Contains(r.skipped, n.ID)
		node.urgent = lacksDatabases(v, n)
		reached, _, _ := net.SplitHostPort(n.Addr)
		node.host = cmp.Or(n.Host, reached)
		if node.Name, err = n.Name(); err != nil {
			return err
		}
		nodes = append(nodes, node)
	}
	slices.SortStableFunc(nodes, func(a, b *Node) int { return a.rank() - b.rank() })
	r.Nodes = nodes
	return nil
}

// roles are in the order of their restarts.
var roles = []string{"replica", "witness", "empty", "primary"}

func (n *Node) rank() int {
	if n.urgent {
		return -1
	}
	return slices.Index(roles, n.Role)
}

func roleOf(n *topology.Node) string {
	switch {
	case n.Replica():
		return "replica"
	case n.Witness:
		return "witness"
	case n.Slots.Empty():
		return "empty"
	}
	return "primary"
}

// checkSpared returns an error if the cluster would not serve during the restart of a node.
func (r *Restart) checkSpared(v *topology.View, n *topology.Node) error {
	irreplaceable := roleOf(n) == "primary" && v.PlannedSuccessor(n) == nil
	switch s := v.Voters(); {
	case r.o.Force:
	case irreplaceable && slices.ContainsFunc(v.ReplicasOf(n.ID), func(r *topology.Node) bool { return r.Standby }):
		return fmt.Errorf("%s has no replica in the active region, and a standby does not take over. Its slots would not be served while it restarts. "+
			"Add a replica there, or accept that with --force", n.Addr)
	case irreplaceable:
		return fmt.Errorf("%s has no replica, so its slots would not be served while it restarts, and its keys are lost unless it saves them. "+
			"Add a replica, or accept that with --force", n.Addr)
	case s.Fixed() && s.Votes(n.ID) && len(s.IDs) <= s.Quorum:
		return fmt.Errorf("the voters have no majority without %s, so no slot would be served while it restarts. Add a node, or accept that with --force", n.Addr)
	}
	return nil
}

func (r *Restart) node(id string) *Node {
	if at := slices.IndexFunc(r.Nodes, func(n *Node) bool { return n.ID == id }); at >= 0 {
		return r.Nodes[at]
	}
	return nil
}

// Pending returns the nodes that still have to restart, in their order.
func (r *Restart) Pending() []*Node {
	return slices.DeleteFunc(slices.Clone(r.Nodes), func(n *Node) bool { return n.Skipped || n.Restarted })
}

// next returns the first of them, or nil.
func (r *Restart) next() *Node {
	if pending := r.Pending(); len(pending) > 0 {
		return pending[0]
	}
	return nil
}

// Run restarts the nodes. It stops at the first failure, and returns the node that it was working on.
func (r *Restart) Run() (stoppedAt *Node, err error) {
	pending := r.Pending()
	for i, n := range pending {
		r.o.Progress(fmt.Sprintf("[%d/%d] %s", i+1, len(pending), n.Address))
		if err := r.restart(n); err != nil {
			return n, err
		}
	}
	return nil, nil
}

func (r *Restart) restart(n *Node) error {
	if err := r.demote(n); err != nil {
		return err
	}
	if r.access.Ctx.Err() != nil {
		return errInterrupted
	}
	if r.addresses[0] == n.Address {
		r.addresses = append(r.addresses[1:], n.Address)
	}
	r.o.Progress("Running:\n" + topology.CommandIndent + n.Command)
	if err := r.execute(n.Command); err != nil {
		return err
	}
	returned := time.Now()
	v, err := r.await(r.o.Timeout, func(v *topology.View) error {
		if err := r.verify(v, n, time.Since(returned) > stopLimit); err != nil {
			return err
		}
		if err := checkDatabases(v, n, r.next() == nil); err != nil {
			return err
		}
		return healthy(v, r.next())
	})
	if err != nil {
		return err
	}
	defer v.Close()
	if err := r.checkKept(v, n); err != nil {
		return err
	}
	r.o.Progress(fmt.Sprintf("%s has restarted with version %s, and the cluster is healthy.", n.Address, n.Version))
	return nil
}

// demote returns when the cluster is healthy and does not depend on a node.
func (r *Restart) demote(n *Node) error {
	for failovers := 0; ; failovers++ {
		v, err := r.await(r.o.Timeout, func(v *topology.View) error { return healthy(v, n) })
		if err != nil {
			return err
		}
		var next *topology.Node
		now, err := member(v, n)
		if err == nil {
			err = r.checkSpared(v, now)
		}
		if err == nil {
			err = r.checkSaved(v) // A client may have changed something since the plan.
			n.volatile = now.ReadVolatile()
		}
		if err == nil && roleOf(now) == "primary" {
			next = v.PlannedSuccessor(now)
		}
		v.Close()
		switch {
		case next == nil:
			return err
		case failovers == maxFailovers:
			return fmt.Errorf("it is a primary again after %d failovers", failovers)
		}
		r.o.Progress(fmt.Sprintf("Promoting its replica %s.", next.Addr))
		if err := r.promote(&Node{ID: next.ID, Address: next.Addr}, n.ID); err != nil {
			return fmt.Errorf("the manual failover failed: %w", err)
		}
		n.FailedOver = true
	}
}

// member finds a node in a view. It may be unreachable.
func member(v *topology.View, n *Node) (*topology.Node, error) {
	if found := v.Filter(func(o *topology.Node) bool { return o.ID == n.ID }); len(found) > 0 {
		return found[0], nil
	}
	return nil, finalError{fmt.Errorf("node %s at %s is no longer a member of the cluster. A node gets a new ID if it loses its nodes.conf", n.ID, n.Address)}
}

func (r *Restart) promote(replica *Node, primary string) error {
	var retryAt time.Time
	v, err := r.await(min(r.o.Timeout, topology.SettleLimit), func(v *topology.View) error {
		n, err := member(v, replica)
		switch {
		case err != nil:
			return err
		case n.Conn == nil:
			return n.Err
		case n.Primary != primary:
			return nil
		case time.Now().After(retryAt):
			attempt := n.FailoverAttempt()
			if _, err := n.Conn.Do("CLUSTER", "FAILOVER"); err != nil {
				return err
			}
			retryAt = time.Now().Add(attempt)
		}
		if err := v.AwaitsIndexes(n); err != nil { // a build has begun since
			return err
		}
		return fmt.Errorf("%s is still a replica: see its log for the reason", n.Addr)
	})
	if err == nil {
		v.Close()
	}
	return err
}

// execute lets the command finish after an interrupt, which could otherwise leave the node stopped.
func (r *Restart) execute(command string) error {
	ctx, cancel := context.WithTimeout(context.Background(), r.o.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", "--", command)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = r.o.Output, r.o.Output, time.Second // A daemon may keep the output open.
	switch err := cmd.Run(); {
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("the command did not return within %v, and what it has started may still be running", r.o.Timeout)
	default:
		return fmt.Errorf("the command failed (%w)", err)
	}
}

// verify returns nil if the target, and no other node, has a new process. overdue means that the old one should be gone.
func (r *Restart) verify(v *topology.View, target *Node, overdue bool) error {
	var pending error
	for _, n := range r.Nodes {
		now, err := member(v, n)
		info := ""
		switch {
		case err != nil && n == target:
			return err
		case err != nil:
			continue
		case now.Conn == nil:
			err = now.Err
		default:
			info, err = now.Conn.Text("INFO", "server")
		}
		switch runID := client.InfoField(info, "run_id"); {
		case err != nil:
			pending = cmp.Or(pending, err)
		case runID != n.runID && (n != target || n.Restarted):
			return finalError{fmt.Errorf("%s has restarted unexpectedly. Check its log, and that the command restarts only the node that it names", n.Address)}
		case runID != n.runID:
			n.runID, n.Restarted = runID, true
			n.Version = cmp.Or(client.InfoField(info, "clusternode_version"), client.InfoField(info, "valkey_version"), client.InfoField(info, "redis_version"))
		case n == target && !n.Restarted:
			if pending = fmt.Errorf("%s still runs the same process, although the command has succeeded", n.Address); overdue {
				return finalError{pending}
			}
		}
	}
	return pending
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}
