package luaflow

import (
	"maps"
	"slices"

	"clusternode/internal/script/lua"
)

// Call is a place that may call redis.call or redis.pcall.
type Call struct {
	Args []Arg // beginning with the name of the command
	Rest *Arg  // describes any number of further arguments, as from unpack; nil if there are none
}

// Arg is what is certain about an argument.
type Arg struct {
	Literal  string // the argument, if it is a string constant that is not empty
	Declared bool   // it is one of the script's declared keys, or nil
}

// maxWork bounds the time and the memory of an analysis, in instructions and copied registers.
const maxWork = 1 << 21

// analysis is the state for all functions of a chunk.
type analysis struct {
	calls       []Call
	failed      bool // the code may call commands that are not listed
	keysEscaped bool
	work        int

	texts    []string
	indexes  map[string]int32      // into texts
	assigned map[*lua.Proto][]bool // see assignedUpvalues
}

// Calls returns every call of a command that a chunk can make. ok is false if it cannot list them all.
func Calls(main *lua.Proto) (calls []Call, ok bool) {
	a := &analysis{indexes: map[string]int32{}, assigned: map[*lua.Proto][]bool{}}
	if a.function(main, nil); a.failed {
		return nil, false
	}
	if a.keysEscaped {
		for _, call := range a.calls {
			for i := range call.Args {
				call.Args[i].Declared = false
			}
			if call.Rest != nil {
				call.Rest.Declared = false
			}
		}
	}
	return a.calls, true
}

// escape notes that a value goes where it is not followed.
func (a *analysis) escape(v value) {
	a.failed = a.failed || v.kinds&(api|caller) != 0
	a.keysEscaped = a.keysEscaped || v.kinds&keyTable != 0
}

func (a *analysis) spend(work int) {
	a.work += work
	a.failed = a.failed || a.work > maxWork
}

func (a *analysis) constant(c lua.Value) value {
	text, ok := c.Text()
	if !ok || len(text) > lua.MaxFieldName { // too long for a command, and for the cost of a lookup
		return unknown
	}
	i, known := a.indexes[text]
	if !known {
		i = int32(len(a.texts))
		a.indexes[text] = i
		a.texts = append(a.texts, text)
	}
	return value{literal, i}
}

func (a *analysis) describe(v value) Arg {
	if v.kinds == literal {
		return Arg{Literal: a.texts[v.text]}
	}
	return Arg{Declared: v.kinds == key}
}

// assignedUpvalues reports for each upvalue of a function whether it, or a function in it, assigns to that.
func (a *analysis) assignedUpvalues(p *lua.Proto) []bool {
	if assigned, ok := a.assigned[p]; ok {
		return assigned
	}
	assigned := make([]bool, len(p.Upvalues))
	for _, i := range p.Code {
		if i.Op == lua.OpSetUpvalue {
			assigned[i.B] = true
		}
	}
	for _, inner := range p.Functions {
		for n, isAssigned := range a.assignedUpvalues(inner) {
			if from := inner.Upvalues[n]; isAssigned && !from.Local {
				assigned[from.Index] = true
			}
		}
	}
	a.assigned[p] = assigned
	return assigned
}

// function analyzes a function, and then those that it defines.
func (a *analysis) function(p *lua.Proto, upvalues []value) {
	if a.spend(len(p.Code)); a.failed {
		return
	}
	f := &flow{analysis: a, proto: p, upvalues: upvalues, isTarget: make([]bool, len(p.Code))}
	for pc, i := range p.Code {
		if i.Op == lua.OpBool || i.Op >= lua.OpJump && i.Op <= lua.OpIterate {
			f.isTarget[target(pc, i)] = true
		}
	}
	for again := true; again && !a.failed; {
		before := f.mutable
		f.solve()
		again = f.mutable != before
	}
	for _, pc := range slices.Sorted(maps.Keys(f.sites)) {
		a.calls = append(a.calls, f.sites[pc])
	}
	for n, inner := range p.Functions {
		if captured, reached := f.closures[int32(n)]; reached {
			a.function(inner, captured)
		}
	}
}

// target returns where an instruction jumps to.
func target(pc int, i lua.Instruction) int { return pc + 1 + int(i.X) }

// flow is the state for one function.
type flow struct {
	*analysis
	proto    *lua.Proto
	upvalues []value
	isTarget []bool // by position
	// mutable has the registers that may change while a closure shares them. Their values are not followed.
	mutable [256]bool

	entries  map[int][]register // the registers at each jump target
	pending  []int              // the targets whose registers have changed
	sites    map[int]Call       // by position
	closures map[int32][]value  // the upvalues of each inner function

	registers []register // before the current instruction
}

// solve follows all paths until the registers at the jump targets stay the same. The last visit of an instruction
// therefore covers all the earlier ones.
func (f *flow) solve() {
	f.entries, f.sites, f.closures = map[int][]register{}, map[int]Call{}, map[int32][]value{}
	f.registers = slices.Repeat([]register{{value: unknown}}, f.proto.Registers)
	f.jump(1) // after OpNone
	for len(f.pending) > 0 && !f.failed {
		pc := f.pending[len(f.pending)-1]
		f.pending = f.pending[:len(f.pending)-1]
		copy(f.registers, f.entries[pc])
		for f.step(pc) {
			if pc++; f.isTarget[pc] {
				f.jump(pc)
				break
			}
		}
	}
}

// jump passes the registers on to a position.
func (f *flow) jump(pc int) {
	f.spend(len(f.registers))
	entry, seen := f.entries[pc]
	if !seen {
		f.entries[pc] = slices.Clone(f.registers)
	}
	if !seen || merge(entry, f.registers) {
		f.pending = append(f.pending, pc)
	}
}
