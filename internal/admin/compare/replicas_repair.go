package compare

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/verify/digest"
)

// Repair describes a node whose data differed from the winner's.
type Repair struct {
	Address  string `json:"address"`
	Retained string `json:"retained"` // a directory on that node; "" if it had no data
	Replaced bool   `json:"replaced"`
}

func (s *shard) members() []*member { return append([]*member{s.primary}, s.replicas...) }

func (c *verification) findWinner() (*shard, *member, error) {
	n, err := c.access.Find(c.view, c.o.Winner)
	if err != nil {
		return nil, nil, err
	}
	if n.Replica() && n.Standalone() {
		return nil, nil, fmt.Errorf("without a cluster, the winner must be the primary. Promote %s with FAILOVER first", n.Addr)
	}
	if n.DivergedCommand() != "" {
		return nil, nil, fmt.Errorf("%s cannot be the winner, because it has diverged. For details, run:%s", n.Addr, c.view.Command("check"))
	}
	for _, s := range c.shards() {
		for _, m := range s.members() {
			if m.Node == n {
				return s, m, nil
			}
		}
	}
	return nil, nil, fmt.Errorf("%s has neither slots nor replicas", n.Addr)
}

// repair gives the winner's data to its shard. All losers are retained before anything else changes.
func (c *verification) repair() (*VerifyResult, error) {
	s, winner, err := c.findWinner()
	if err != nil {
		return nil, err
	}
	c.verify(s)
	r := c.result(s)
	if r.Count(Unverified) > 0 {
		return r, errors.New("nothing was changed, because a repair must verify all nodes of the shard")
	}
	losers := slices.DeleteFunc(s.members(), func(m *member) bool { return m.sum == winner.sum })
	if len(losers) == 0 {
		return r, nil
	}
	promotes := losers[0] == s.primary
	if err := c.o.Confirm(r, repairQuestion(winner, losers, promotes)); err != nil {
		return r, err
	}
	for _, m := range losers {
		o := c.runJob(m.Node, digest.OptionRetain, digest.Request{ID: rand.Uint64()})
		if o.err != nil {
			return r, fmt.Errorf("no data was replaced, because %s cannot retain its data: %w", m.Addr, o.err)
		}
		r.Repairs = append(r.Repairs, Repair{Address: m.Addr, Retained: o.Retained})
	}
	if promotes {
		if err := c.o.Promote(winner.Addr); err != nil {
			return r, err
		}
		s = &shard{winner, slices.DeleteFunc(s.members(), func(m *member) bool { return m == winner })}
	}
	for i, m := range losers {
		if err := c.resynchronize(s, m); err != nil {
			return r, fmt.Errorf("cannot resynchronize %s: %w", m.Addr, err)
		}
		r.Repairs[i].Replaced = true
	}
	c.verify(s)
	after := c.result(s)
	after.Repairs = r.Repairs
	return after, nil
}

func (m *member) withKeys() string {
	return fmt.Sprintf("%s (%s)", m.Addr, errtext.Count(int(m.keys), "key"))
}

func repairQuestion(winner *member, losers []*member, promotes bool) string {
	var addrs []string
	for _, m := range losers {
		addrs = append(addrs, m.withKeys())
	}
	question := fmt.Sprintf("Retain the data of %s, and replace it with that of %s", strings.Join(addrs, " and "), winner.withKeys())
	if promotes {
		question += ", which becomes the primary"
	}
	return question + "?"
}

func (c *verification) resynchronize(s *shard, loser *member) error {
	for _, m := range s.replicas {
		if err := c.access.Await(c.o.Timeout, func() error { return replicates(m.Node, s.primary.Node) }); err != nil {
			return err
		}
	}
	if err := c.runJob(loser.Node, digest.OptionDiscard, digest.Request{ID: rand.Uint64()}).err; err != nil {
		return err
	}
	disconnect := func() error { // a second one can only cause a partial resynchronization
		_, err := loser.Conn.Do("CLIENT", "KILL", "TYPE", "master")
		return err
	}
	if err := loser.Conn.Retry(disconnect); err != nil {
		return err
	}
	return c.access.Await(c.o.Timeout, func() error {
		info, err := loser.Conn.Text("INFO", "replication")
		if err != nil {
			return err
		}
		if client.InfoField(info, "replica_diverged") == "1" {
			return fmt.Errorf("the full resynchronization of %s has not finished", loser.Addr)
		}
		return replicates(loser.Node, s.primary.Node)
	})
}

// replicates returns an error unless a replica is connected, and its primary has not been replaced.
func replicates(replica, primary *topology.Node) error {
	r, p := replica.ReplicationInfo(), primary.ReplicationInfo()
	sameID := client.InfoField(r, "master_replid") == client.InfoField(p, "master_replid")
	if !sameID || client.InfoField(p, "role") != "master" || client.InfoField(r, "master_link_status") != "up" {
		return fmt.Errorf("%s does not replicate %s", replica.Addr, primary.Addr)
	}
	return nil
}
