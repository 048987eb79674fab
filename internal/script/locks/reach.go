package locks

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/internal/script/luaflow"
)

// Reach says which locks a program may need in cluster mode, if it has declared a key.
type Reach uint32

const (
	notAnalyzed Reach = iota
	// OwnSlot means that its code can use no slot but the declared one.
	OwnSlot
	// Unproven means that its code does not tell, but that no run has had an effect or left its slot.
	Unproven
	// AnySlot means that it must start with keyspace.CrossSlot.
	AnySlot
)

// ReachOf analyzes a program, and remembers the result.
func ReachOf(p *script.Program, commands *core.Table) Reach {
	if reach := Reach(p.Reach.Load()); reach != notAnalyzed {
		return reach
	}
	p.Reach.CompareAndSwap(uint32(notAnalyzed), uint32(analyze(p, commands)))
	return Reach(p.Reach.Load())
}

func analyze(p *script.Program, commands *core.Table) Reach {
	if p.Flags&script.AllowCrossSlotKeys != 0 {
		return AnySlot
	}
	calls, ok := p.Calls()
	switch {
	case ok && !slices.ContainsFunc(calls, func(c luaflow.Call) bool { return mayLeaveSlot(c, p.Flags, commands) }):
		return OwnSlot
	case p.Library != nil: // a function cannot start again, because it may have changed its library's variables
		return AnySlot
	}
	return Unproven
}

// mayLeaveSlot reports whether a call may need another lock than that of the script's declared slot.
func mayLeaveSlot(call luaflow.Call, flags script.Flags, commands *core.Table) bool {
	word := func(i int) []byte {
		if i < len(call.Args) {
			return []byte(call.Args[i].Literal)
		}
		return nil
	}
	if len(word(0)) == 0 {
		return true
	}
	spec := commands.Lookup(word(0))
	if spec != nil && len(spec.Subs) > 0 {
		if len(word(1)) == 0 {
			return true
		}
		spec = spec.Sub(word(1))
	}
	switch {
	case spec == nil || spec.Blocks || spec.Lock != core.LockKeys:
		return true
	case flags&script.Declared != 0: // keys of other slots are refused before they are locked
		return false
	case spec.Name == "select", spec.Is(core.PubSub) && len(spec.Keys) > 0:
		return true // with pinned databases, a name has different slots as a channel, and in each database
	}
	undeclared := func(k core.KeySpec) bool { return !isDeclared(call, k) }
	return spec.FindKeys != nil || slices.ContainsFunc(spec.Keys, undeclared)
}

// isDeclared reports whether every argument that a key specification can select is a declared key.
func isDeclared(call luaflow.Call, k core.KeySpec) bool {
	if k.Keyword != "" || k.KeyNum || k.Limit > 1 || k.UnknownBegin || k.UnknownFind {
		return false
	}
	last := k.Index + k.Last
	switch {
	case k.Last >= 0:
	case call.Rest != nil:
		last = len(call.Args) + max(k.Index, k.Step) // far enough to select one of the rest
	default:
		last = len(call.Args) + k.Last
	}
	for i := k.Index; i <= last; i += max(k.Step, 1) {
		arg := call.Rest
		if i < len(call.Args) {
			arg = &call.Args[i]
		}
		if arg != nil && !arg.Declared {
			return false
		}
	}
	return true
}
