package compare

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// Verdict is the "status" of a replica in JSON.
type Verdict string

const (
	Equal      Verdict = "equal"
	Different  Verdict = "different"
	Unverified Verdict = "unverified"
)

// VerifyOptions are the options of Verify. The functions are required.
type VerifyOptions struct {
	Address string
	Winner  string        // the node whose data a repair keeps; "" for no repair
	Timeout time.Duration // for snapshots to end, and for a replica that makes no progress

	Waiting func(why error)
	// Confirm is asked before a repair changes anything.
	Confirm func(found *VerifyResult, question string) error
	// Promote performs a manual failover to a replica.
	Promote func(addr string) error
}

// VerifyResult is the outcome of Verify. After a repair, Replicas are those of the second verification.
type VerifyResult struct {
	Equal           bool            `json:"equal"`
	Replicas        []ReplicaResult `json:"replicas"`
	WithoutReplicas []string        `json:"primaries_without_replicas,omitempty"`
	Repairs         []Repair        `json:"repairs,omitempty"`
	Error           string          `json:"error,omitempty"`

	RepairCommand string `json:"-"`
}

// ReplicaResult compares one replica with its primary.
type ReplicaResult struct {
	Address     string       `json:"address"`
	Primary     string       `json:"primary"`
	Status      Verdict      `json:"status"`
	Reason      string       `json:"reason,omitempty"` // why it is unverified, or why Differences is incomplete
	Offset      int64        `json:"offset"`
	Keys        int64        `json:"keys"`
	PrimaryKeys int64        `json:"primary_keys"`
	Differences []Difference `json:"differences"`
}

// Count returns the number of replicas with a verdict.
func (r *VerifyResult) Count(v Verdict) (n int) {
	for _, replica := range r.Replicas {
		if replica.Status == v {
			n++
		}
	}
	return n
}

// verification is one run of Verify.
type verification struct {
	access  topology.Access
	o       VerifyOptions
	view    *topology.View
	tenants topology.TenantRefs
}

// Verify compares all replicas with their primaries, or repairs the shard of the winner.
func Verify(access topology.Access, o VerifyOptions) (*VerifyResult, error) {
	c := &verification{access: access, o: o}
	if err := c.look(); err != nil {
		return nil, err
	}
	defer c.view.Close()
	if o.Winner != "" {
		return c.repair()
	}
	shards := c.shards()
	var primaries []*topology.Node
	for _, s := range shards {
		primaries = append(primaries, s.primary.Node)
	}
	_ = c.view.Each(primaries, func(n *topology.Node) error { // each replica has its own error
		c.verify(shards[slices.Index(primaries, n)])
		return nil
	})
	return c.result(shards...), access.Ctx.Err()
}

// look finds the nodes of a cluster, or a standalone primary and its connected replicas.
func (c *verification) look() (err error) {
	if c.view, err = c.access.Look(c.o.Address); err == nil {
		c.tenants, _ = c.view.TenantRefs() // without their names, tenants are shown by number
		return nil
	}
	if errors.As(err, new(*topology.ProxyPortError)) {
		return err
	}
	if c.view, _, err = c.access.LookSide(c.o.Address, c.access.Who); err != nil || !c.view.Nodes[0].Standalone() {
		return err
	}
	c.view.Flags = c.access.Flags
	info, err := c.view.Nodes[0].Conn.Text("INFO", "replication")
	if err != nil {
		c.view.Close()
		return err
	}
	for i := 0; ; i++ {
		line := client.InfoField(info, "slave"+strconv.Itoa(i))
		if line == "" {
			return nil
		}
		host, _, _ := strings.Cut(strings.TrimPrefix(line, "ip="), ",")
		if port := client.InfoPart(line, "port"); port != 0 { // a tool such as backup has none
			n := &topology.Node{Addr: net.JoinHostPort(host, fmt.Sprint(port)), Line: topology.Line{Flags: []string{"slave"}}}
			n.Conn, n.Err = client.Dial(c.access.Ctx, n.Addr, c.access.Who)
			c.view.Nodes = append(c.view.Nodes, n)
		}
	}
}

// shards groups all replicas by their primaries, and includes the primaries with slots that have none.
func (c *verification) shards() (shards []*shard) {
	byID := map[string]*shard{}
	for _, n := range c.view.Filter(func(n *topology.Node) bool { return !n.Replica() }) {
		byID[n.ID] = &shard{primary: &member{Node: n}}
		shards = append(shards, byID[n.ID])
	}
	for _, n := range c.view.Filter((*topology.Node).Replica) {
		s := byID[n.Primary]
		if s == nil {
			s = &shard{primary: &member{Node: &topology.Node{Addr: n.Primary, Err: errors.New("it is not a known primary")}}}
			shards = append(shards, s)
		}
		s.replicas = append(s.replicas, &member{Node: n})
	}
	return slices.DeleteFunc(shards, func(s *shard) bool { return len(s.replicas) == 0 && s.primary.Slots.Empty() })
}

func (c *verification) result(shards ...*shard) *VerifyResult {
	r := &VerifyResult{Replicas: []ReplicaResult{}, RepairCommand: topology.CommandLine(c.view.Flags, "verify", c.o.Address, "--repair", "WINNER")}
	for _, s := range shards {
		if len(s.replicas) == 0 {
			r.WithoutReplicas = append(r.WithoutReplicas, s.primary.Addr)
		}
		for _, m := range s.replicas {
			r.Replicas = append(r.Replicas, m.report)
		}
	}
	slices.SortFunc(r.Replicas, func(a, b ReplicaResult) int {
		return cmp.Or(cmp.Compare(a.Primary, b.Primary), cmp.Compare(a.Address, b.Address))
	})
	r.Equal = len(r.Replicas) > 0 && r.Count(Equal) == len(r.Replicas)
	return r
}
