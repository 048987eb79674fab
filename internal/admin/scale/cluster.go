package scale

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/netx"
)

const (
	// pollEvery is the pause between two polls for each pollNodes members, because a reply lists them all.
	pollEvery = 100 * time.Millisecond
	pollNodes = 20
	// patience is how long no member may answer before a call fails.
	patience = client.LongWait
)

// Cluster is a connection to one member at a time.
type Cluster struct {
	access  topology.Access
	entry   string            // as the user gave it; a DNS name may lead to members whose addresses have all changed
	node    *topology.Node    // the member that answered last; its Conn is nil after a failure
	members map[string]bool   // by ID, so that a node that took over an address is not mistaken for one
	next    []string          // the addresses that are left to try
	floor   topology.Voters   // the oldest version of the cluster document that counts
	names   map[string]string // addresses by ID
}

// Connect reads the state of the autopilot from a node.
func Connect(s *topology.Access, addr string) (*Cluster, error) {
	entry, err := topology.ParseTarget(addr)
	if err != nil {
		return nil, err
	}
	c := &Cluster{access: *s, entry: entry, members: map[string]bool{}, names: map[string]string{}}
	err = topology.Enter(s.Ctx, entry, s.Who, func(conn *client.Conn) error {
		c.entry = conn.Addr
		c.node = &topology.Node{Addr: conn.Addr, Conn: conn, Dataless: true}
		return c.refresh()
	})
	if err != nil {
		return nil, err
	}
	return c, nil
}

// Close closes the connection.
func (c *Cluster) Close() {
	if c.node.Conn != nil {
		c.node.Conn.Close()
		c.node.Conn = nil
	}
}

// Status is the state of the autopilot at the last reply.
func (c *Cluster) Status() topology.Autopilot {
	a := c.node.Autopilot
	if a.State == "" {
		a.State = "off"
	}
	return a
}

func (c *Cluster) refresh() error {
	if err := c.node.Refresh(); err != nil {
		return err
	}
	for _, l := range c.node.Peers {
		c.members[l.ID], c.names[l.ID] = true, l.Address(c.node)
	}
	return nil
}

// reconnect tries the next address. Members that are not suspected go first.
func (c *Cluster) reconnect() error {
	if len(c.next) == 0 {
		var last []string
		for _, l := range c.node.Peers {
			switch {
			case l.Has("noaddr"), l.Has("handshake"):
			case l.ID == c.node.ID, l.Has("fail"), l.Has("fail?"):
				last = append(last, l.Address(c.node))
			default:
				c.next = append(c.next, l.Address(c.node))
			}
		}
		c.next = slices.Concat(c.next, []string{c.entry}, last)
	}
	addr := c.next[0]
	c.next = c.next[1:]
	ctx, cancel := context.WithTimeout(c.access.Ctx, 3*time.Second)
	defer cancel()
	conn, err := client.DialOnce(ctx, addr, c.access.Who)
	if err != nil {
		return err
	}
	n := &topology.Node{Addr: addr, Conn: conn, Dataless: true}
	if err = n.Refresh(); err == nil && !slices.ContainsFunc(n.Peers, func(l topology.Line) bool { return c.members[l.ID] }) {
		err = fmt.Errorf("%s is not a member of this cluster", addr)
	}
	if err != nil {
		conn.Close()
		return err
	}
	c.node = n
	return nil
}

// do runs an idempotent step, on another member if this one fails. A refusal of the step itself is final.
func (c *Cluster) do(step func() error) error {
	for deadline := time.Now().Add(patience); ; {
		var err error
		if c.node.Conn == nil {
			err = c.reconnect()
		}
		if err == nil {
			if err = step(); err == nil {
				c.next = nil
				return nil
			}
			if isFinal(err) {
				return err
			}
			c.Close()
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("no node of the cluster gave a usable reply for %v. The last error was: %w", patience, err)
		}
		if stopped := c.sleep(); stopped != nil {
			return fmt.Errorf("%w: %w", stopped, err)
		}
	}
}

func isFinal(err error) bool {
	reply := client.ErrorReply(err)
	return reply != "" && !client.IsTemporaryReply(reply) && !strings.Contains(reply, "is not committed")
}

func (c *Cluster) sleep() error {
	if netx.Sleep(c.access.Ctx.Done(), pollEvery*time.Duration(1+len(c.node.Peers)/pollNodes)) {
		return nil
	}
	if errors.Is(c.access.Ctx.Err(), context.DeadlineExceeded) {
		return errors.New("the timeout has passed")
	}
	return errors.New("interrupted")
}

// commit sends a subcommand of CLUSTER AUTOPILOT that changes the cluster document.
func (c *Cluster) commit(args ...string) error {
	return c.do(func() error {
		if _, err := c.node.Conn.Do(append([]string{"CLUSTER", "AUTOPILOT"}, args...)...); err != nil {
			return err
		}
		err := c.refresh()
		c.floor = c.node.Voters
		return err
	})
}

// poll updates Status. A member that is cut off is left at once, but its account is kept, since all may be.
func (c *Cluster) poll() error {
	err := c.do(func() error {
		if err := c.refresh(); err != nil {
			return err
		}
		if c.node.Voters.Compare(c.floor) < 0 && c.node.Voters.Fixed() || !c.node.Autopilot.Started() && c.node.Autopilot.Enabled() {
			return fmt.Errorf("%s does not have the current goal", c.node.Addr)
		}
		return nil
	})
	if err == nil {
		if c.floor = c.node.Voters; c.floor.Reachable < c.floor.Quorum {
			c.Close()
		}
	}
	return err
}

// Pause pauses or resumes the autopilot.
func (c *Cluster) Pause(pause bool) error {
	if err := c.checkStarted(); err != nil {
		return err
	}
	if pause {
		return c.commit("PAUSE")
	}
	return c.commit("RESUME")
}

func (c *Cluster) checkStarted() error {
	switch a := c.Status(); {
	case !a.Enabled():
		return fmt.Errorf("the autopilot is off on %s. Start all nodes with cluster-autopilot yes (see docs/operate/autopilot.md), "+
			"or change the cluster with add-node, rebalance and del-node", c.node.Addr)
	case !a.Started():
		return fmt.Errorf("the autopilot does not run yet. %s", a.Activity())
	}
	return nil
}

// CheckActive returns an error unless the autopilot works towards its goal.
func (c *Cluster) CheckActive() error {
	switch a := c.Status(); a.State {
	case "paused":
		return fmt.Errorf("the autopilot is paused. %s To resume it, run:%s", a.Paused, topology.CommandLine(c.access.Flags, "autopilot", "resume", c.node.Addr))
	case "observing":
		return errors.New("the autopilot only observes, because a node has cluster-autopilot observe. Restart such nodes with cluster-autopilot yes")
	}
	return c.checkStarted()
}
