package chaos

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Role is what a node of a Fleet does.
type Role string

// The roles.
const (
	AsPrimary Role = "primary"
	AsReplica Role = "replica"
	AsSpare   Role = "spare"
)

// adviceDelay is how long the autopilot must name a command before the test, like an operator, runs it.
const adviceDelay = 5 * time.Second

// advisedCommand matches the commands that the autopilot may name while a copy of every shard remains.
var advisedCommand = regexp.MustCompile(
	`CLUSTER (FORGET|ACCEPTLOSS)( [0-9a-f]{40})+|CLUSTER AUTOPILOT RESUME|CLUSTER ACCEPTROLLBACK|FLUSHALL`)

func (f *Fleet) running() []int { return slices.Sorted(maps.Keys(f.pods)) }

func (f *Fleet) role(pod int) Role {
	members, _ := parseMembers(f.Ask(pod, "CLUSTER", "NODES")) // none if the node does not answer
	for _, m := range members {
		switch {
		case m.is("myself") && m.is("slave"):
			return AsReplica
		case m.is("myself") && m.slots != "":
			return AsPrimary
		}
	}
	return AsSpare
}

// AwaitGoal waits until the autopilot is idle, all replicas are in sync and all nodes are ready. With followAdvice, it
// runs each command that the autopilot or a health check names, once.
func (f *Fleet) AwaitGoal(shards, replicas int, followAdvice bool) {
	f.c.t.Helper()
	var advice string
	var since time.Time
	followed := map[string]bool{}
	f.c.until(fmt.Sprintf("goal of %d shards with %d replicas", shards, replicas), func() string {
		missing := f.missingForGoal(shards, replicas)
		if missing == "" {
			return ""
		}
		switch pod, text := f.advice(); {
		case text != advice:
			advice, since = text, time.Now()
		case followAdvice && text != "" && !followed[text] && time.Since(since) > adviceDelay:
			followed[text] = true
			f.follow(pod, text)
		}
		time.Sleep(100 * time.Millisecond)
		return missing
	})
	f.AwaitReady()
}

func (f *Fleet) missingForGoal(shards, replicas int) (missing string) {
	for _, pod := range f.running() {
		info, role := f.Ask(pod, "CLUSTER", "INFO")+f.Ask(pod, "INFO", "cluster", "replication"), f.role(pod)
		why := differs(info, "cluster_state", "ok") + differs(info, "cluster_size", strconv.Itoa(shards)) +
			f.membersDiffer(pod) + differs(info, "cluster_voters_reachable", "3") +
			differs(info, "cluster_autopilot_state", "idle") + infoField(info, "cluster_autopilot_waits_for") + infoField(info, "cluster_autopilot_paused")
		switch role {
		case AsPrimary:
			why += differs(info, "in_sync_replicas", strconv.Itoa(replicas))
		case AsReplica:
			why += differs(info, "master_link_status", "up") + differs(info, "in_sync_member", "1")
		}
		if why != "" {
			missing += fmt.Sprintf("\npod-%d, a %s: %s %s", pod, role, why, infoField(info, "cluster_autopilot_step"))
		}
	}
	return missing
}

// advice returns the first status that names a command, and the node that reports it.
func (f *Fleet) advice() (pod int, text string) {
	for _, pod := range f.running() {
		for line := range strings.Lines(f.Ask(pod, "INFO", "cluster", "health", "replication")) {
			advises := strings.HasPrefix(line, "cluster_autopilot_waits_for:") || strings.HasPrefix(line, "command_") ||
				strings.HasPrefix(line, "in_sync_waiting_for:in-sync replica")
			if advises && advisedCommand.MatchString(line) {
				return pod, strings.TrimSpace(line)
			}
		}
	}
	return 0, ""
}

// follow runs the command in a status. It must succeed.
func (f *Fleet) follow(pod int, text string) {
	command := advisedCommand.FindString(text)
	for _, named := range f.running() {
		if strings.Contains(text, command+" on it") && strings.Contains(text, fmt.Sprint("pod-", named)) {
			pod = named
		}
	}
	f.c.tell("pod-%d gets %s, because of this status: %s", pod, command, text)
	if reply := f.Ask(pod, strings.Fields(command)...); reply != "OK" {
		f.c.t.Fatalf("the advised command %s failed on pod-%d: %s", command, pod, reply)
	}
}
