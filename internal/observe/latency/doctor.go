package latency

import (
	"fmt"
	"strings"
	"time"
)

// The words in which LATENCY DOCTOR of Redis begins, that tools look for.
const (
	doctorOff    = "I'm sorry, Dave, I can't do that. Latency monitoring is disabled in this Redis instance. You may use \"CONFIG SET latency-monitor-threshold <milliseconds>.\" in order to enable it. If we weren't in a deep space mission I'd suggest to take a look at https://redis.io/topics/latency-monitor.\n"
	doctorCalm   = "Dave, no latency spike was observed during the lifetime of this Redis instance, not in the slightest bit. I honestly think you ought to sit down calmly, take a stress pill, and think things over.\n"
	doctorSpikes = "Dave, I have observed latency spikes in this Redis instance. You don't mind talking about it, do you Dave?\n\n"
	doctorAdvice = "\nI have a few advices for you:\n\n"
	doctorNone   = "\nWhile there are latency events logged, I'm not able to suggest any easy fix.\n"
)

// advice is what may help against spikes of some events.
type advice struct {
	events []string
	when   func(t *Tracker) bool // nil: always
	text   func(t *Tracker) string
}

var latencyAdvice = []advice{
	{[]string{eventCommand}, func(t *Tracker) bool { return t.slowlog.off() }, func(t *Tracker) string {
		return fmt.Sprintf("The Slow Log is disabled, so slow commands are not recorded. Enable it with 'CONFIG SET slowlog-log-slower-than %d'.",
			t.cfg.Int("latency-monitor-threshold")*1000)
	}},
	{[]string{eventCommand}, func(t *Tracker) bool {
		return !t.slowlog.off() && t.cfg.Int("slowlog-log-slower-than")/1000 > t.cfg.Int("latency-monitor-threshold")
	}, func(t *Tracker) string {
		return fmt.Sprintf("The Slow Log threshold is higher than latency-monitor-threshold, so some slow commands are not recorded. Lower it with 'CONFIG SET slowlog-log-slower-than %d'.",
			t.cfg.Int("latency-monitor-threshold")*1000)
	}},
	{[]string{eventCommand}, nil, func(*Tracker) string {
		return "Run SLOWLOG GET to see the slow commands and their arguments."
	}},
	{[]string{eventCommand}, nil, func(*Tracker) string {
		return "A command that reads or writes an entire large value blocks its hash slot while it runs. Split very large values into several keys, or read them incrementally."
	}},
	{[]string{eventFastCommand, EventExpireCycle, EventDefragCycle, EventEvictionDel}, nil, func(*Tracker) string {
		return "Operations that should take microseconds take milliseconds, so the process is not getting enough CPU time. Try the following:\n" +
			"  1) Reduce the system load, or run this server on a dedicated machine.\n" +
			"  2) Set io-threads to less than the number of CPUs.\n" +
			"  3) On a virtual machine, check for noisy neighbors.\n" +
			"  4) Measure the machine's baseline latency with 'redis-cli --intrinsic-latency 100'."
	}},
	{[]string{EventSync}, nil, func(*Tracker) string {
		return "fsync is slow, and with 'appendfsync always' replies wait for it. Use a faster or dedicated disk, or accept weaker durability with 'CONFIG SET appendfsync everysec'."
	}},
	{[]string{EventEvictionCycle}, nil, func(*Tracker) string {
		return "Many keys had to be evicted at once. This happens when maxmemory is lowered, or when a command such as SORT, SUNIONSTORE or RESTORE stores a large value. Lower maxmemory in small steps."
	}},
}

// off reports whether nothing is logged.
func (l *slowlog) off() bool { return l.threshold.Load() == never || l.maxLen.Load() == 0 }

// latencyReport is what LATENCY DOCTOR prints: the figures of all events, and
// what may help.
func (t *Tracker) latencyReport() string {
	names, events := t.monitor.list()
	if len(names) == 0 {
		if t.monitor.threshold.Load() == never {
			return doctorOff
		}
		return doctorCalm
	}
	var out strings.Builder
	out.WriteString(doctorSpikes)
	now := time.Now().Unix()
	for i, name := range names {
		of := events[name]
		st := of.stats(now)
		fmt.Fprintf(&out, "%d. %s: %d latency spikes (average %dms, mean deviation %dms, period %.2f sec). Worst all time event %dms.\n",
			i+1, name, st.n, st.average, st.deviation, float64(st.period)/float64(st.n), of.most)
	}
	var advised []string
	for _, a := range latencyAdvice {
		if a.concerns(events) && (a.when == nil || a.when(t)) {
			advised = append(advised, "- "+a.text(t)+"\n")
		}
	}
	if len(advised) == 0 {
		return out.String() + doctorNone
	}
	return out.String() + doctorAdvice + strings.Join(advised, "")
}

func (a *advice) concerns(events map[string]spikes) bool {
	for _, e := range a.events {
		if _, ok := events[e]; ok {
			return true
		}
	}
	return false
}
