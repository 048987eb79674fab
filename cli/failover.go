package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
)

// attemptLasts is a moment longer than a node tries to take over.
const attemptLasts = 6 * time.Second

var failoverVerb = verb{
	name: "failover", args: "HOST:PORT", least: 1, most: 2,
	summary: "Promote a replica to primary",
	story: `Promotes a replica with a manual failover, and waits until all nodes agree. No
writes are lost, because the primary pauses them until the replica has caught
up. If HOST:PORT is a primary, one of its replicas is promoted.

If the primary is down, specify the replica and --force, or --takeover if no
majority of primaries is reachable. Both can lose writes. With synchronous
replication, only --takeover can, and the other forms need an in-sync replica.`,
	example: "clusternode cluster failover 10.0.0.4:7000",
	options: []string{"force", "takeover"},
	run:     runFailover,
}

func runFailover(s *session) (any, error) {
	if s.o.force && s.o.takeover {
		return nil, usagef("--force and --takeover are mutually exclusive")
	}
	v, n, err := s.nextPrimary(s.target())
	if err != nil {
		return nil, err
	}
	defer v.close()
	if !n.replica() { // it has taken over by itself, or an attempt before has worked
		s.out.okf("%s is already the primary of %s.", n.addr, count(n.Slots.Len(), "slot"))
		return nil, nil
	}
	command := []string{"CLUSTER", "FAILOVER"}
	switch {
	case s.o.force:
		command = append(command, "FORCE")
	case s.o.takeover:
		command = append(command, "TAKEOVER")
	default:
		if p, err := v.find(n.Primary); err == nil && p.conn == nil && !v.seenAlive(p) && client.ErrorReply(p.err) == "" {
			return nil, fmt.Errorf("a manual failover needs the primary: %w\n%s", p.err, v.failoverAdvice(n))
		}
		// A replica that is still being filled would give up after some seconds, and say so in its log only.
		if err := s.await(joinLimit, n.follows); err != nil {
			return nil, err
		}
	}
	// Refusals may pass: the link on the bus to a primary that the replica has just met is not there at once. An
	// attempt may fail for such a reason, too: Redis counts no votes of primaries that it does not know as such yet.
	var begun time.Time
	err = s.await(settleLimit, func() error {
		if err := n.refresh(); err != nil || !n.replica() {
			return err
		}
		if time.Since(begun) > attemptLasts {
			if _, err := n.conn.Do(command...); err != nil {
				return err
			}
			begun = time.Now()
		}
		return fmt.Errorf("%s is still a replica: see its log for the reason. Use --force if its primary is down, or --takeover if no majority of primaries is reachable", n.addr)
	})
	lost := len(v.lostPrimaries())
	switch {
	case err != nil:
	case lost > 0: // The cluster cannot become ok before the other shards are recovered.
		err = s.await(settleLimit, func() error { return errors.Join(v.each(v.alive(), (*node).refresh), v.disagreement()) })
	default:
		err = v.settle(&s.access)
	}
	if err != nil {
		return nil, err
	}
	s.out.okf("%s is now the primary of %s.", n.addr, count(n.Slots.Len(), "slot"))
	if lost > 0 {
		s.out.sayf("Other shards still have no reachable primary. For details, run:%s", v.command("check"))
	}
	return nil, nil
}

// follows says why a replica does not receive what its primary writes.
func (n *node) follows() error {
	info, err := n.conn.Text("INFO", "replication")
	if err == nil && !strings.Contains(info, "master_link_status:up") {
		err = fmt.Errorf("%s is not in sync with its primary: wait until INFO replication shows master_link_status:up, or use --force if the primary is down", n.addr)
	}
	return err
}

// nextPrimary finds the replica that shall take over. With --force and --takeover, which do not wait for data, that is the node that was
// named and no other.
func (s *session) nextPrimary(addr string) (*view, *node, error) {
	v, err := s.look(addr)
	if errors.As(err, new(*usageError)) || client.ErrorReply(err) != "" {
		return nil, nil, err
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w\nIf this is a failed primary, specify the address of its replica and --force", err)
	}
	n, err := v.find(addr)
	if err != nil {
		v.close()
		return nil, nil, err
	}
	if n.replica() || s.o.force || s.o.takeover {
		return v, n, nil
	}
	replicas := v.replicasOf(n.ID)
	inSync := slices.DeleteFunc(slices.Clone(replicas), func(r *node) bool { return outOfSync(r.replicationInfo()) })
	for _, r := range append(inSync, replicas...) {
		if r.conn != nil && r.divergedCommand() == "" {
			return v, r, nil
		}
	}
	defer v.close()
	if slices.ContainsFunc(v.replicasOf(n.ID), func(r *node) bool { return r.conn != nil }) {
		return nil, nil, errors.New("all reachable replicas of " + n.addr + " have diverged. For details, run:" + v.command("check"))
	}
	return nil, nil, errors.New(n.addr + " is a primary without a reachable replica: start one, or add one with add-node --replica")
}
