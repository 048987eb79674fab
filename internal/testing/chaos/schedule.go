package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// A Schedule stops, kills and starts the three nodes of one asynchronous shard, and asks them for failovers. Its steps do
// not depend on what the nodes do, so the same schedule runs against clusternode and Redis.
type Schedule struct {
	Persistence Persistence
	Steps       []ScheduleStep
}

// Persistence is what the nodes of a schedule keep on disk.
type Persistence string

// The settings.
const (
	WithAOF       Persistence = "AOF"
	WithSaveRules Persistence = "save rules"
)

// Action is what a step does to its node.
type Action string

// The actions. A primary ignores Promote.
const (
	ShutDown Action = "stop"
	Crash    Action = "kill"
	StartUp  Action = "start"
	Promote  Action = "failover"
)

// ScheduleStep is one action. A client then writes, if the shard has a primary.
type ScheduleStep struct {
	Action Action
	Node   int  // 0 is the first primary; the nodes have descending IDs
	Wait   bool // there is time for an election or a full resynchronization before the write
}

const (
	scheduleNodes = 3
	// A write overflows the backlog, so a replica that misses one needs a full resynchronization.
	scheduleValueSize = 128 << 10
)

// NewSchedule draws a schedule. At its end, all nodes run.
func NewSchedule(seed uint64) Schedule {
	r := rand.New(rand.NewPCG(seed, 1))
	s := Schedule{Persistence: []Persistence{WithAOF, WithSaveRules}[r.IntN(2)]}
	actions := []Action{Promote, ShutDown, ShutDown, Crash, Crash}
	if r.IntN(3) == 0 {
		actions = actions[:3]
	}
	var down [scheduleNodes]bool
	for len(s.Steps) < 7 {
		step := ScheduleStep{actions[r.IntN(len(actions))], r.IntN(scheduleNodes), r.IntN(2) == 0}
		if down[step.Node] {
			if r.IntN(2) == 0 { // so that all nodes are often down together
				continue
			}
			step.Action = StartUp
		}
		down[step.Node] = step.Action == ShutDown || step.Action == Crash
		s.Steps = append(s.Steps, step)
	}
	for _, node := range r.Perm(scheduleNodes) {
		if down[node] {
			s.Steps = append(s.Steps, ScheduleStep{StartUp, node, r.IntN(3) > 0})
		}
	}
	return s
}

// ScheduledWrite is what became of a write. The zero value is a write that was refused.
type ScheduledWrite struct {
	Acknowledged bool
	Replicated   bool // WAIT has counted a replica
	Held         bool // a running, synchronized node has had it at all times
	Kept         bool // it exists at the end
}

// Violations lists the writes that clusternode must not lose, whatever Redis does.
func (s Schedule) Violations(writes []ScheduledWrite) (lost []string) {
	clean := !slices.ContainsFunc(s.Steps, func(step ScheduleStep) bool { return step.Action == Crash })
	for i, w := range writes {
		switch {
		case w.Kept:
		case w.Held:
			lost = append(lost, fmt.Sprintf("write %d was lost, although a running node had it", i))
		case w.Acknowledged && clean && s.Persistence == WithAOF:
			lost = append(lost, fmt.Sprintf("write %d was lost, although all nodes stopped cleanly", i))
		}
	}
	return lost
}

// scheduleRun is a schedule in progress.
type scheduleRun struct {
	shard   *Shard
	writes  []ScheduledWrite
	holders []*Node // the running nodes that have every Held write
}

// Run plays the schedule on a new cluster. Write 0 precedes the first step.
func (s Schedule) Run(t testserver.TB, server testserver.Binary) []ScheduledWrite {
	t.Helper()
	c := s.start(t, server)
	c.allowsChains = server.Name != ours
	run := scheduleRun{shard: c.Shards[0]}
	run.write()
	for _, step := range s.Steps {
		run.act(step.Action, run.shard.Nodes[step.Node])
		time.Sleep(c.Timeout / 4)
		if step.Wait {
			time.Sleep(4 * c.Timeout)
		}
		run.write()
	}
	c.AwaitWhole()
	for i := range run.writes {
		c.until("reply of the primary", func() string {
			v, err := run.shard.Primary().ask(answerTime, "EXISTS", run.key(i))
			if err != nil {
				return err.Error()
			}
			run.writes[i].Kept = v.Str == "1"
			return ""
		})
	}
	for _, n := range c.Nodes {
		n.Crash() // the test may go on with another cluster
	}
	return run.writes
}

// start forms a cluster of the schedule's shard and two primaries that only vote.
func (s Schedule) start(t testserver.TB, server testserver.Binary) *Cluster {
	t.Helper()
	args := []string{"--cluster-allow-replica-migration", "no", "--repl-backlog-size", "16kb", "--save", "3600 1 300 100 60 10000"}
	if s.Persistence == WithAOF {
		args = append(args, "--appendonly", "yes")
	}
	c := newCluster(t, Plan{Server: server, Timeout: time.Second, Args: append(args, "--repl-diskless-sync-delay", "2")})
	for i, r := range []slots.Range{{First: 2, Last: slotCount - 1}, slots.One(0), slots.One(1)} {
		c.Shards = append(c.Shards, &Shard{c: c, index: i, slots: r})
		c.Shards[i].grow()
	}
	shard := c.Shards[0]
	for len(shard.Nodes) < scheduleNodes {
		shard.grow()
	}
	slices.SortFunc(shard.Nodes, func(a, b *Node) int {
		return strings.Compare(b.Do("CLUSTER", "MYID").Str, a.Do("CLUSTER", "MYID").Str)
	})
	c.form()
	c.AwaitWhole()
	return c
}

func (run *scheduleRun) key(i int) string { return run.shard.key(fmt.Sprint("write", i)) }

func (run *scheduleRun) act(action Action, n *Node) {
	switch action {
	case StartUp:
		n.Restart()
		return
	case Promote:
		_, err := n.ask(answerTime, "CLUSTER", "FAILOVER")
		n.c.tell("%s gets CLUSTER FAILOVER: %v", n, err)
		return
	case Crash:
		n.Kill()
	case ShutDown:
		n.Terminate()
	}
	run.holders = slices.DeleteFunc(run.holders, func(o *Node) bool { return o == n })
	if len(run.holders) == 0 {
		for i := range run.writes {
			run.writes[i].Held = false
		}
	}
}

// write sets the next key, and waits for the replicas whose links are up.
func (run *scheduleRun) write() {
	run.writes = append(run.writes, ScheduledWrite{})
	i, primary := len(run.writes)-1, run.shard.primary()
	if primary == nil {
		return
	}
	_, port := primary.endpoint()
	linked := slices.DeleteFunc(slices.Clone(run.shard.Nodes), func(n *Node) bool {
		return n.silent || n.info("master_port") != port || n.info("master_link_status") != "up"
	})
	client := &client{shard: run.shard, patience: answerTime, at: primary.Addr}
	defer client.giveUp()
	replies, result := client.do([]string{"SET", run.key(i), strings.Repeat("v", scheduleValueSize)}, []string{"WAIT", strconv.Itoa(len(linked)), "1500"})
	w := &run.writes[i]
	w.Acknowledged = result == done
	w.Replicated = len(replies) == 2 && !replies[1].IsError() && replies[1].Str != "0"
	if w.Replicated && replies[1].Str == strconv.Itoa(len(linked)) {
		w.Held, run.holders = true, append(linked, primary)
	}
	primary.c.tell("write %d to %s: %+v", i, primary, *w)
}
