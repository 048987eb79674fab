package cluster

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/autopilot"
	"clusternode/internal/command/core"
	"clusternode/resp"
	"clusternode/slots"
)

func clusterAutopilot(c *core.Ctx) {
	switch args := c.Args[2:]; {
	case len(args) == 0, len(args) == 1 && core.EqualFold(args[0], "status"):
		writeAutopilot(c, c.Env.Cluster.View().Autopilot())
	case len(args) == 1 && (core.EqualFold(args[0], "pause") || core.EqualFold(args[0], "resume")):
		pause := core.EqualFold(args[0], "pause")
		changeVoters(c, func(m *cluster.Machine, now time.Duration) error { return m.PauseAutopilot(now, pause) })
	case core.EqualFold(args[0], "scale"):
		switch r, dryRun, problem := parseScale(args[1:]); {
		case problem != "":
			c.W.Error(problem)
		case dryRun:
			previewScale(c, r)
		default:
			changeVoters(c, func(m *cluster.Machine, now time.Duration) error {
				state := m.AutopilotState(now)
				r.Remove = state.IDsOf(r.Remove) // kept for the next attempt, by which the node may be forgotten
				return m.Scale(now, r)
			})
		}
	default:
		c.W.Error(resp.SubcommandSyntax(c.Args[1], "cluster"))
	}
}

// maxRemove bounds the REMOVE arguments, each of which the cluster's driver compares with all nodes.
const maxRemove = 1024

// parseScale reads the arguments after SCALE. problem is the error reply, or "".
func parseScale(args [][]byte) (r autopilot.Request, dryRun bool, problem string) {
	count := func(arg []byte, least, most int64, name string) *int {
		var n int64
		n, problem = core.ParseBetween(arg, least, most, "ERR The number of "+name+" must be between "+core.Decimal(least)+" and "+core.Decimal(most))
		return new(int(n))
	}
	for ; len(args) > 0 && problem == ""; args = args[1:] {
		option := args[0]
		if core.EqualFold(option, "dryrun") {
			dryRun = true
			continue
		}
		switch args = args[1:]; {
		case len(args) == 0:
			return r, false, resp.ErrSyntax
		case core.EqualFold(option, "shards") && r.Shards == nil:
			r.Shards = count(args[0], 1, slots.Count, "shards")
		case core.EqualFold(option, "replicas") && r.Replicas == nil:
			r.Replicas = count(args[0], 0, autopilot.MaxReplicas, "replicas")
		case core.EqualFold(option, "balance") && r.Balance == nil:
			by, ok := autopilot.ParseBalance(string(args[0]))
			if r.Balance = &by; !ok {
				problem = "ERR BALANCE must be slots, memory or load"
			}
		case core.EqualFold(option, "remove"):
			if r.Remove = append(r.Remove, string(args[0])); len(r.Remove) > maxRemove {
				problem = "ERR Too many nodes to remove at once"
			}
		default:
			problem = resp.ErrSyntax
		}
	}
	return r, dryRun, problem
}

// previewScale plans on the command's own goroutine, because the driver must not be held up.
func previewScale(c *core.Ctx, r autopilot.Request) {
	var state autopilot.State
	err := c.Env.Cluster.Do(func(m *cluster.Machine, now time.Duration) (err error) {
		state = m.AutopilotState(now)
		r.Remove = state.IDsOf(r.Remove)
		state.Goal, err = m.Rescale(&state, r)
		return err
	})
	if err != nil {
		c.W.Error(err.Error())
		return
	}
	steps, waitsFor := autopilot.Preview(&state)
	c.W.Map(6)
	writeGoal(c, &state.Goal)
	c.W.BulkString("steps")
	c.W.Array(len(steps))
	for i := range steps {
		step := &steps[i]
		c.W.Map(5)
		writeTextField(c, "kind", step.Kind.String())
		writeTextField(c, "node", step.Node)
		writeTextField(c, "target", step.Target)
		c.W.BulkString("slots")
		c.W.Int(int64(step.Slots.Len()))
		writeTextField(c, "reason", step.Reason)
	}
	writeTextField(c, "waits-for", waitsFor)
}

func writeAutopilot(c *core.Ctx, a *cluster.Autopilot) {
	c.W.Map(9)
	writeTextField(c, "state", a.State)
	writeGoal(c, &a.Goal)
	writeTextField(c, "step", a.StepText)
	writeTextField(c, "reason", a.Step.Reason)
	writeTextField(c, "waits-for", a.WaitsFor)
	writeTextField(c, "paused", a.Paused)
}

// writeGoal writes four fields of a map.
func writeGoal(c *core.Ctx, g *autopilot.Goal) {
	c.W.BulkString("shards")
	c.W.Int(int64(g.Shards))
	c.W.BulkString("replicas")
	c.W.Int(int64(g.Replicas))
	writeTextField(c, "balance", g.Balance.String())
	c.W.BulkString("retiring")
	c.W.Strings(g.Retiring)
}
