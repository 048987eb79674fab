package topology

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/admin/client"
)

// headStart is how long FirstAnswering waits for a node before it also tries the next one.
const headStart = 500 * time.Millisecond

var errNoMember = errors.New("the node belongs to no cluster")

// FirstAnswering returns the first address at which a member of a cluster answers. If there is none, it returns the first
// at which a node replies at all, so that the caller's command shows what is wrong.
func (s *Access) FirstAnswering(addrs []string) (string, error) {
	ctx, cancel := context.WithCancel(s.Ctx)
	defer cancel()
	errs, finished := make([]error, len(addrs)), make(chan int, len(addrs))
	for next, running := 0, 0; next < len(addrs) || running > 0; {
		var tryNext <-chan time.Time
		if next < len(addrs) {
			go func(i int) {
				errs[i] = askMembership(ctx, addrs[i], s.Who)
				finished <- i
			}(next)
			next++
			running++
			tryNext = time.After(headStart)
		}
		select {
		case i := <-finished:
			if errs[i] == nil {
				return addrs[i], nil
			}
			running--
		case <-tryNext:
		}
	}
	if s.Ctx.Err() != nil {
		return "", errors.New("interrupted while connecting")
	}
	for i, err := range errs {
		if errors.Is(err, errNoMember) || client.ErrorReply(err) != "" {
			return addrs[i], nil
		}
	}
	return "", fmt.Errorf("no node of the profile answers:\n%w", errors.Join(errs...))
}

// askMembership fails for a node that has not joined yet, or that was removed.
func askMembership(ctx context.Context, addr string, who client.Credentials) error {
	c, err := client.DialOnce(ctx, addr, who)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, c.Close)()
	info, err := c.Text("CLUSTER", "INFO")
	if err == nil && client.InfoNumber(info, "cluster_known_nodes") < 2 && client.InfoNumber(info, "cluster_slots_assigned") == 0 {
		return errNoMember
	}
	return err
}

// addressOf returns where to ask a member. If its peers have lost it, it may run at a new IP address, to which its
// announced hostname leads.
func (s *Access) addressOf(n *Node) string {
	if n.Linked || n.Hostname == "" || n.Hostname == n.Host {
		return n.Addr
	}
	ctx, cancel := context.WithTimeout(s.Ctx, client.Timeout/2)
	defer cancel()
	ips, err := net.DefaultResolver.LookupHost(ctx, n.Hostname)
	if err != nil || slices.Contains(ips, n.Host) { // It has not moved.
		return n.Addr
	}
	named := net.JoinHostPort(n.Hostname, strconv.Itoa(n.Port))
	c, err := client.DialOnce(ctx, named, s.Who)
	if err != nil {
		return n.Addr
	}
	defer c.Close()
	defer context.AfterFunc(ctx, c.Close)()
	if id, _ := c.Text("CLUSTER", "MYID"); id != n.ID { // An error has no text.
		return n.Addr
	}
	return named
}
