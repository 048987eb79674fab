package command

import (
	"slices"
	"time"

	"clusternode/cluster"
	"clusternode/internal/region"
	"clusternode/resp"
)

// regionActions are the subcommands of CLUSTER REGION that take the name of a region.
var regionActions = [...]string{region.Switch: "switch", region.Detach: "detach", region.Attach: "attach", region.Preview: "plan", region.Promote: "promote"}

func clusterRegion(c *Ctx) {
	args := c.Args[2:]
	if len(args) == 0 || len(args) == 1 && equalFold(args[0], "list") {
		c.writeRegions(c.Env.Cluster.View().Regions())
		return
	}
	request, ok := parseRegionRequest(args)
	if !ok {
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
		return
	}
	var plan region.Plan
	err := c.awaitAgreement(func(m *cluster.Machine, now time.Duration) (err error) {
		plan, err = m.ChangeRegions(now, request)
		return err
	})
	switch {
	case err != nil:
		c.W.Error(err.Error())
	case request.Action == region.Preview, request.Action == region.Promote:
		c.writeRegionPlan(&plan)
	default:
		c.W.OK()
	}
}

func parseRegionRequest(args [][]byte) (r region.Request, ok bool) {
	if len(args) == 1 {
		return region.Request{Action: region.Off}, equalFold(args[0], "off")
	}
	action := slices.IndexFunc(regionActions[:], func(name string) bool { return name != "" && equalFold(args[0], name) })
	if action < 0 {
		return r, false
	}
	r = region.Request{Action: region.Action(action), Name: string(args[1])}
	r.Force = len(args) == 3 && equalFold(args[2], "force") && (r.Action == region.Promote || r.Action == region.Preview)
	return r, len(args) == 2 || r.Force
}

func (c *Ctx) writeRegions(s *region.Status) {
	flag := func(name string, set bool) {
		c.W.BulkString(name)
		if set {
			c.W.Int(1)
		} else {
			c.W.Int(0)
		}
	}
	c.W.Map(12)
	c.writeTextField("state", s.State)
	c.writeTextField("active", s.Active)
	c.writeTextField("next", s.Next)
	c.writeTextField("leaving", s.Leaving)
	c.W.BulkString("promotions")
	c.W.Int(s.Promotion.Count())
	c.writeTextField("promoted", s.Promoted)
	c.W.BulkString("detached")
	c.W.Strings(s.Detached)
	c.writeTextField("waits-for", s.WaitsFor)
	c.writeTextField("deletion-waits-for", s.DeletionWaitsFor)
	c.writeTextField("region", s.Self.Region)
	c.writeLag(s.Lag.Load())
	c.W.BulkString("nodes")
	c.W.Array(len(s.Members))
	for _, m := range s.Members {
		c.W.Map(4)
		c.writeTextField("id", m.ID)
		c.writeTextField("region", m.Region)
		flag("standby", m.Standby)
		flag("synchronized", m.Synced)
	}
}

func (c *Ctx) writeLag(lag time.Duration) {
	c.W.BulkString("lag-ms")
	if lag == region.UnknownLag {
		c.W.Int(-1)
		return
	}
	c.W.Int(lag.Milliseconds())
}

func (c *Ctx) writeRegionPlan(plan *region.Plan) {
	c.W.Array(len(plan.Shards))
	for i := range plan.Shards {
		shard := &plan.Shards[i]
		c.W.Map(5)
		c.writeTextField("slots", shard.Slots.String())
		c.writeTextField("primary", shard.Primary)
		c.writeTextField("node", shard.Node)
		c.writeLag(shard.Lag)
		c.writeTextField("problem", shard.Problem)
	}
}
