package assess

import (
	"fmt"
	"maps"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/trait"
)

// takesSeveralKeys reports whether one call of a command can name more than one key.
func takesSeveralKeys(spec *core.Spec) bool {
	several := func(k core.KeySpec) bool { return k.Last != 0 || k.KeyNum }
	return len(spec.Keys) > 1 || slices.ContainsFunc(spec.Keys, several) || spec.Roams != nil
}

// mayCrossSlots reports whether a sharded database can refuse a command because of its keys. A transaction is recognized
// by EXEC, because tools try commands between MULTI and DISCARD.
func mayCrossSlots(name string) bool {
	spec := ourCommand(name)
	switch {
	case spec == nil, isToolCommand(name), spec.Is(core.Admin | core.PubSub), spec.Traits.Has(trait.Splits):
		return false
	case name == "exec":
		return true
	}
	return takesSeveralKeys(spec)
}

// placement decides whether the application needs all its keys in one slot. seen is nil without MONITOR.
func (s *source) placement(seen *traffic) Placement {
	p := Placement{CrossSlot: map[string]int64{}}
	if seen != nil {
		p.Monitored = seen.lines
		p.MonitoredMillis = seen.watched.Milliseconds()
	}
	if s.Cluster {
		p.Pinned = NotNeeded
		p.Reason = "The source is a cluster, so the application already keeps the keys of each command in one slot."
		return p
	}
	var suspects, unseen []string
	for _, name := range slices.Sorted(maps.Keys(s.calls)) {
		if !mayCrossSlots(name) {
			continue
		}
		suspects = append(suspects, name)
		if seen == nil || seen.calls[name] == 0 {
			unseen = append(unseen, name)
		}
	}
	switch {
	case seen != nil && len(seen.crossSlot) > 0:
		p.Pinned = Needed
		p.CrossSlot = seen.crossSlot
		p.Reason = "MONITOR showed calls that use several slots or undeclared keys, which a sharded database refuses: " + countsOf(slices.Sorted(maps.Keys(seen.crossSlot)), seen.crossSlot) + "."
	case len(unseen) > 0:
		p.Pinned = ProbablyNeeded
		p.Reason = "The application uses commands that a sharded database refuses if their keys are in several slots: " + countsOf(unseen, s.calls) + "."
		if seen != nil {
			p.Reason += " MONITOR did not show them."
		}
	case !s.hasStatistics:
		p.Pinned = NeedUnknown
		p.Reason = "The source has no command statistics, so a pinned tenant is the safe choice."
	case len(suspects) > 0 && (seen.endedEarly || seen.unchecked > 0):
		p.Pinned = ProbablyNeeded
		p.Reason = "MONITOR showed no call across slots, but not all calls of these commands could be checked: " + countsOf(suspects, seen.calls) + "."
	case len(suspects) > 0:
		p.Pinned = NotNeeded
		p.Reason = "Each call that MONITOR showed of these commands stayed in one slot: " + countsOf(suspects, seen.calls) + ". Calls at other times may differ."
	case !s.hasTraffic():
		p.Pinned = NeedUnknown
		p.Reason = "The command statistics have no writes, so they may have been reset. A pinned tenant is the safe choice."
	default:
		p.Pinned = NotNeeded
		p.Reason = "The command statistics have no transaction, script or other command that needs several keys in one slot."
	}
	return p
}

// hasTraffic reports whether the statistics describe an application. Reads may be those of tools.
func (s *source) hasTraffic() bool {
	for name := range s.calls {
		if spec := ourCommand(name); spec != nil && spec.Is(core.Write) {
			return true
		}
	}
	return false
}

func countsOf(names []string, calls map[string]int64) string {
	var items []string
	for _, name := range names {
		items = append(items, fmt.Sprintf("%s (%s)", shownCommand(name), errtext.Count(int(calls[name]), "call")))
	}
	return listOf(items)
}

// checkSplitCommands notes the commands that a sharded tenant runs, but not atomically.
func (s *source) checkSplitCommands(n *notes) {
	if s.calls["mset"]+s.calls["mget"] > 0 {
		n.find(Note, KindCommand, "mset", "A sharded tenant splits MSET and MGET by slot, so they are not atomic. If the application relies on that, omit --sharded.")
	}
}
