package topology

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
	"clusternode/slots"
)

const (
	// momentaryFor is how long check waits for a problem that may pass, and lookAgainEvery how often it looks.
	momentaryFor   = 3 * time.Second
	settlingFor    = 2 * time.Second // the same for a warning
	lookAgainEvery = 100 * time.Millisecond
	// commandsShown limits the commands of a finding that many nodes share.
	commandsShown = 6
)

// Momentary reports whether a problem also appears for a moment in a healthy cluster, as during a slot migration, a
// manual failover or a change of an in-sync set, or because the nodes are not asked at the same instant.
func Momentary(kind health.Kind) bool {
	return OfSlots(kind) || slices.Contains([]health.Kind{
		health.LinkDown, health.BusLinkDown, health.ClusterDown, health.Lagging, health.AOFBehind, health.Recovering,
		health.SharedLagging, health.Durability, health.TooFewReplicas, health.PromotionIncomplete,
	}, kind)
}

// Settling reports whether a warning also appears for a moment after an ordinary change, such as a new replica.
func Settling(kind health.Kind) bool {
	return slices.Contains([]health.Kind{
		health.Syncing, health.NotInSync, health.SingleCopy, health.VotersWaiting, health.TooFewVoters,
		health.IdleWitness, health.SharedWaiting, health.AutopilotWaiting, health.RegionsWaiting, health.StandbyMissing,
	}, kind)
}

func OfSlots(kind health.Kind) bool {
	return kind == health.Disagreement || kind == health.SeveralOwners || kind == health.OpenSlots || kind == health.Uncovered
}

// Diagnose is view.diagnose, repeated while a problem may be momentary, or a warning settling.
func (s *Access) Diagnose(v *View) (problems, warnings []Problem) {
	_ = v.Each(v.Nodes, s.askWithoutData) // a node keeps its first error
	var doubts SlotDoubts
	problems, warnings = v.Diagnose(false, &doubts)
	before := ""
	for began := time.Now(); time.Since(began) < momentaryFor && s.Ctx.Err() == nil; {
		momentary := slices.ContainsFunc(problems, func(p Problem) bool { return Momentary(p.Kind) })
		settling := slices.ContainsFunc(warnings, func(p Problem) bool { return Settling(p.Kind) })
		mayPass := momentary || settling && time.Since(began) < settlingFor
		if len(v.Nodes) == 1 || len(v.LostPrimaries()) > 0 || !mayPass {
			break
		}
		if before == "" {
			before = v.Moves()
		}
		time.Sleep(lookAgainEvery)
		_ = v.Each(v.Alive(), func(n *Node) error {
			if err := n.Refresh(); err != nil {
				n.Conn.Close()
				n.Conn, n.Err = nil, err
			}
			return nil
		})
		problems, warnings = v.Diagnose(v.Moves() != before, &doubts)
	}
	return problems, warnings
}

// askWithoutData queries a replica again that has refused DBSIZE. It may only be in a full resynchronization.
func (s *Access) askWithoutData(n *Node) error {
	if reply := client.ErrorReply(n.Err); !n.Replica() || !strings.HasPrefix(reply, "LOADING") && !strings.HasPrefix(reply, "MASTERDOWN") {
		return nil
	}
	c, err := client.Dial(s.Ctx, n.Addr, s.Who)
	if err != nil {
		return err
	}
	asked := Node{Addr: n.Addr, Conn: c, Dataless: true}
	if err := asked.Refresh(); err != nil || asked.ID != n.ID {
		c.Close()
		return err
	}
	*n = asked
	return nil
}

// Moves is a text that changes while slots or keys are moving. A failover does not change it.
func (v *View) Moves() string {
	var shards []string
	for _, n := range v.Primaries() {
		if !n.Slots.Empty() || len(n.Importing) > 0 {
			migrates := client.InfoPart(client.InfoField(n.infoSection("commandstats"), "cmdstat_migrate"), "calls")
			shards = append(shards, fmt.Sprint(n.Slots.String(), n.Migrating, n.Importing, migrates))
		}
	}
	slices.Sort(shards)
	return fmt.Sprint(shards)
}

// nodeHealth is what one node says about itself.
type nodeHealth struct {
	findings []health.Finding
	settings map[string]string
	info     string // of a node without INFO health
	refused  bool   // it does not answer INFO
}

// SlotDoubts are the slots that did not have exactly one owner at the last look. A slot that moves is among them only for
// a moment.
type SlotDoubts struct {
	looked bool
	slots  slots.Set
	shared int64 // the newest version of the shared state at that look
}

// sharedDue returns the version of the shared state that all nodes should have applied by now. Counting from the last
// look keeps a series of changes from appearing as a lag.
func (d *SlotDoubts) sharedDue(v *View) int64 {
	if d.looked {
		return min(d.shared, v.Shared().Version)
	}
	return v.Shared().Version
}

// update records the present look, and reports whether every doubt is known to be new.
func (d *SlotDoubts) update(v *View) (fresh bool) {
	before := *d
	*d, fresh = SlotDoubts{looked: true, shared: v.Shared().Version}, before.looked
	for slot, owners := range v.claims() {
		if len(owners) != 1 {
			d.slots.Add(slots.Slot(slot))
			fresh = fresh && !before.slots.Has(slots.Slot(slot))
		}
	}
	return fresh
}

// Diagnose returns all that is wrong with slots, shards and single nodes. moving says that moves has just changed.
func (v *View) Diagnose(moving bool, doubts *SlotDoubts) (problems, warnings []Problem) {
	reports := make([]nodeHealth, len(v.Nodes))
	for _, ask := range [][]*Node{v.Primaries(), v.Filter(func(n *Node) bool { return n.Conn != nil && (n.Replica() || n.Witness) })} {
		_ = v.Each(ask, func(n *Node) error { // a node that does not tell has no findings
			reports[slices.Index(v.Nodes, n)] = v.healthOf(n, reports)
			return nil
		})
	}
	for _, r := range reports {
		moving = moving || slices.ContainsFunc(r.findings, func(f health.Finding) bool { return f.Kind == health.Resharding })
	}
	v.copyFirst = slices.ContainsFunc(reports, func(r nodeHealth) bool { return slices.ContainsFunc(r.findings, isCopy) })
	v.takeoverFirst = slices.ContainsFunc(reports, func(r nodeHealth) bool { return slices.ContainsFunc(r.findings, awaitsTakeover) })
	for _, p := range v.problemsOf(v.Filter(func(n *Node) bool { return !n.silentStandby() && !v.keptForStandby(n) })) {
		if !slices.Contains(problems, p) { // both sides of a migration report its open slots
			problems = append(problems, p)
		}
	}
	lag := v.sharedLag(doubts.sharedDue(v), reports)
	fresh := doubts.update(v)
	passing := func(p Problem) bool {
		return p.Kind == health.OpenSlots || p.Kind == health.Disagreement || OfSlots(p.Kind) && fresh
	}
	if count := len(problems); moving && len(v.LostPrimaries()) == 0 {
		if problems = slices.DeleteFunc(problems, passing); len(problems) < count {
			warnings = append(warnings, Problem{health.Resharding, "slots are being moved. Open slots, and whether the nodes agree, are checked when that has ended."})
		}
	}
	if denied := v.Filter(func(n *Node) bool { return n.RefusesUser }); len(denied) > 0 {
		warnings = append(warnings, Problem{health.Unchecked, fmt.Sprintf("the health of %s is unknown, because this "+
			"user cannot log in there. Create it on the other nodes, with the same password.", names(denied))})
	}
	refusesInfo := func(n *Node) bool { return reports[slices.Index(v.Nodes, n)].refused && !n.RefusesUser }
	if silent := v.Filter(refusesInfo); len(silent) > 0 {
		warnings = append(warnings, Problem{health.Unchecked, fmt.Sprintf("the health of %s is unknown, because INFO is refused. Give the user the permission +info.", names(silent))})
	}
	uncovered := slices.ContainsFunc(problems, func(p Problem) bool { return p.Kind == health.Uncovered })
	own, risks := v.findings(reports, func(n *Node, kind health.Kind) (explained bool) {
		return kind == health.ClusterDown && uncovered ||
			kind == health.SingleCopy && !n.Slots.Empty() && !v.hasReplica(n) || // no-replica has the command
			kind == health.LinkDown && slices.ContainsFunc(v.LostPrimaries(), func(p *Node) bool { return p.ID == n.Primary })
	})
	regionsLost, regionsWeak := v.regionProblems()
	cut, standbysCut := v.busProblems()
	return slices.Concat(regionsLost, problems, own, lag, cut), slices.Concat(warnings, regionsWeak, standbysCut, risks, v.replicaWarnings(), v.settingWarnings(reports), v.AutopilotWarnings())
}

// healthOf asks a node for its own findings. For one that has no INFO health, it derives them from INFO and the topology.
// For a replica, reports must have that of its primary.
func (v *View) healthOf(n *Node, reports []nodeHealth) (h nodeHealth) {
	var ok bool
	if h.findings, h.settings, ok = health.Parse(n.infoSection("health")); ok {
		if _, listed := h.settings[health.VersionSetting]; !listed { // 0.6.0 has it only in INFO server.
			if version := client.InfoField(n.infoSection("server"), "redis_version"); version != "" {
				h.settings[health.VersionSetting] = version
			}
		}
		_, cutOver := health.WithoutRefusal(h.settings[health.RefusalSetting])
		for i, f := range h.findings {
			if cutOver && f.Kind == health.TooFewReplicas { // 0.6.0 advises lowering the minimum.
				h.findings[i] = health.CutOver
			}
		}
		return h
	}
	h.info = n.infoSection("default")
	h.refused = h.info == ""
	f := health.FromInfo(h.info)
	if n.Info == nil { // the monitor's user need not have CONFIG GET
		h.settings = n.settings(slices.Concat(health.ClusterSettings, health.ShardSettings))
		if state, err := n.Conn.Text("CLUSTER", "INFO"); err == nil && client.InfoField(state, "cluster_state") == "fail" {
			f.Down = "it does not reach a majority of the voters, or slots are not covered"
		}
	}
	if good, err := strconv.Atoi(client.InfoField(h.info, "min_slaves_good_slaves")); err == nil { // only with a minimum
		least, _ := strconv.Atoi(h.settings["min-replicas-to-write"]) // 0 if it is unknown
		f.TooFewReplicas = good < max(least, 1)
		f.MinReplicas = int64(least)
	}
	if f.Replica {
		voters := v.Voters()
		f.NoFailover, f.Voters, f.FixedVoters = n.Has("nofailover") && f.Link.Diverged == "", len(voters.IDs), voters.Fixed()
	}
	if at := slices.IndexFunc(v.Nodes, func(p *Node) bool { return p.ID == n.Primary && !p.Replica() }); at >= 0 {
		f.Link.Syncing = f.Link.Syncing || health.Attached(reports[at].info, n.Port)
	}
	h.findings = f.Findings()
	return h
}

// settings returns those of the directives that the node tells.
func (n *Node) settings(names []string) map[string]string {
	reply, _ := n.Conn.Do(append([]string{"CONFIG", "GET"}, names...)...) // CONFIG may be forbidden or renamed
	return client.FieldTexts(reply)
}

// findings lists those of single nodes. Equal ones are reported together.
func (v *View) findings(reports []nodeHealth, explained func(*Node, health.Kind) bool) (problems, warnings []Problem) {
	var order []health.Finding
	nodes := map[health.Finding][]*Node{}
	for i, n := range v.Nodes {
		for _, f := range reports[i].findings {
			if f.Kind.State().Compared || explained(n, f.Kind) {
				continue
			}
			f.Warning = f.Warning || n.expendable() && slices.Contains(OfAbsentStandby, f.Kind)
			if nodes[f] = append(nodes[f], n); len(nodes[f]) == 1 {
				order = append(order, f)
			}
		}
	}
	for _, f := range order {
		if f.Warning {
			warnings = append(warnings, v.describeFinding(f, nodes[f]...))
		} else {
			problems = append(problems, v.describeFinding(f, nodes[f]...))
		}
	}
	return problems, warnings
}

func (v *View) describeFinding(f health.Finding, nodes ...*Node) Problem {
	text := names(nodes) + " " + f.Text
	if len(nodes) > 1 {
		text = "each of " + text
	}
	if f.Kind == health.Recovering || f.Kind == health.Durability {
		text += v.remedy(f.Text)
	}
	if f.Kind == health.DataRetained {
		for _, n := range nodes {
			text += v.retainedAdvice(n)
		}
		return Problem{f.Kind, text}
	}
	if f.Kind == health.MaxClients && nodes[0].Conn != nil && len(v.Nodes) > 1 { // redis-cli gets no reserved connection
		return Problem{f.Kind, text + v.Command("call", strings.Fields(f.Command)...)}
	}
	if f.Kind == health.UsersNotShared || f.Kind == health.FunctionsNotShared { // one command changes all nodes
		nodes = nodes[:1]
	}
	for _, n := range nodes[:min(len(nodes), commandsShown)] {
		if f.Command != "" {
			text += v.nodeCommand(n, strings.Fields(f.Command)...)
		}
	}
	return Problem{f.Kind, text}
}

// refusal explains an error reply that keeps a node from being queried. It reports false for other errors.
func (v *View) refusal(n *Node) (Problem, bool) {
	facts, known := health.FromReply(client.ErrorReply(n.Err))
	if !known {
		return Problem{}, false
	}
	return v.describeFinding(facts.Findings()[0], n), true
}
