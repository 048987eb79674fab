package luaflow

import "clusternode/internal/script/lua"

// step applies an instruction to the registers, and reports whether the next one may follow.
func (f *flow) step(pc int) (continues bool) {
	f.spend(1)
	i := f.proto.Code[pc]
	a, b, c := int(i.A), int(i.B), int(i.C)
	switch i.Op {
	case lua.OpMove:
		f.set(a, f.get(b))
	case lua.OpConstant:
		f.set(a, f.constant(f.proto.Constants[i.X]))
	case lua.OpNil:
		f.fill(a, b+1, unknown)
	case lua.OpBool:
		f.set(a, unknown)
		f.jump(target(pc, i))
		return false
	case lua.OpGetUpvalue:
		f.set(a, f.upvalues[b])
	case lua.OpGetGlobal:
		f.set(a, f.global(f.name(i)))
	case lua.OpGetField:
		f.set(a, f.field(f.get(b), f.name(i)))
	case lua.OpGetInt:
		f.set(a, f.field(f.get(b), ""))
	case lua.OpGetTable:
		f.escape(f.get(c)) // to a metamethod
		f.failed = f.failed || f.get(b).kinds&api != 0
		f.set(a, f.field(f.get(b), ""))
	case lua.OpSelf:
		f.escape(f.get(b))
		f.fill(a, a+2, unknown)
	case lua.OpNewTable, lua.OpNot, lua.OpLength:
		f.set(a, unknown)
	case lua.OpClosure:
		f.set(a, unknown) // first, because a recursive function captures itself
		f.closure(i.X)
	case lua.OpAdd, lua.OpSubtract, lua.OpMultiply, lua.OpDivide, lua.OpModulo, lua.OpPower:
		f.escape(f.get(b).join(f.get(c)))
		f.set(a, unknown)
	case lua.OpAddK, lua.OpSubtractK, lua.OpMultiplyK, lua.OpDivideK, lua.OpModuloK, lua.OpPowerK, lua.OpNegate:
		f.escape(f.get(b))
		f.set(a, unknown)
	case lua.OpConcat:
		f.escapeAll(b, c+1)
		f.set(a, unknown)
	case lua.OpVararg:
		f.fill(a, a+written(b), unknown)

	case lua.OpSetUpvalue, lua.OpSetGlobal:
		f.escape(f.get(a))
	case lua.OpSetField:
		f.escape(f.get(a).join(f.get(c)))
	case lua.OpSetTable:
		f.escape(f.get(a).join(f.get(b)).join(f.get(c)))
	case lua.OpSetList:
		f.escapeAll(a+1, f.end(pc, a+1))
	case lua.OpClose:
		for r := a; r < len(f.registers); r++ {
			f.registers[r].captured = false
		}

	case lua.OpJump, lua.OpLoop, lua.OpForPrepare, lua.OpIterPrepare:
		f.jump(target(pc, i))
		return false
	case lua.OpTest, lua.OpEqualK, lua.OpLessK, lua.OpLessEqualK, lua.OpGreaterK, lua.OpGreaterEqualK:
		f.jump(target(pc, i))
	case lua.OpEqual, lua.OpLess, lua.OpLessEqual:
		f.escape(f.get(a).join(f.get(b)))
		f.jump(target(pc, i))
	case lua.OpTestSet:
		before := f.registers[a]
		f.set(a, f.get(b))
		f.jump(target(pc, i))
		f.registers[a] = before
	case lua.OpFor:
		f.set(a+3, unknown)
		f.jump(target(pc, i))
	case lua.OpIterate:
		f.iterate(a, c)
		f.jump(target(pc, i))

	case lua.OpCall:
		f.call(pc, written(c))
	case lua.OpTailCall:
		f.call(pc, 1)
	case lua.OpReturn:
		f.escapeAll(a, f.end(pc, a))
		return false
	default:
		f.failed = true
	}
	return !f.failed
}

// written returns how many registers describe a count of values. If the count is open, the first stands for all.
func written(count int) int {
	if count == 0 {
		return 1
	}
	return count - 1
}

// end returns the register after the B values of an instruction, which begin at first.
func (f *flow) end(pc, first int) int {
	if count := int(f.proto.Code[pc].B); count > 0 {
		return first + count - 1
	}
	producer := f.proto.Code[pc-1]
	if producer.Op != lua.OpCall && producer.Op != lua.OpTailCall && producer.Op != lua.OpVararg {
		f.failed = true
		return first
	}
	return int(producer.A) + 1
}

func (f *flow) get(r int) value { return f.registers[r].value }

func (f *flow) set(r int, v value) {
	if f.registers[r].captured {
		f.mutable[r] = true
		f.escape(v)
		v = unknown
	}
	f.registers[r].value = v
}

func (f *flow) fill(from, end int, v value) {
	f.spend(end - from)
	for r := from; r < end; r++ {
		f.set(r, v)
	}
}

func (f *flow) escapeAll(from, end int) {
	for r := from; r < end; r++ {
		f.escape(f.get(r))
	}
}

func (f *flow) name(i lua.Instruction) string {
	name, _ := f.proto.Constants[i.X].Text()
	return name
}

// global describes a global variable. Scripts cannot change those.
func (f *flow) global(name string) value {
	switch name {
	case "redis", "server":
		return value{kinds: api}
	case "KEYS":
		return value{kinds: keyTable}
	case "unpack":
		return value{kinds: unpacker}
	case "pairs", "ipairs":
		return value{kinds: walker}
	case "_G", "load", "loadstring":
		f.failed = true
	}
	return unknown
}

// field describes a field of a table. name is empty unless it is a constant.
func (f *flow) field(table value, name string) value {
	switch {
	case table.kinds == keyTable:
		return value{kinds: key}
	case table.kinds&api != 0 && (name == "call" || name == "pcall"):
		return value{kinds: caller | other}
	}
	return unknown
}

func (f *flow) closure(n int32) {
	inner := f.proto.Functions[n]
	captured := make([]value, len(inner.Upvalues))
	for u, assigned := range f.assignedUpvalues(inner) {
		from := inner.Upvalues[u]
		if !from.Local {
			captured[u] = f.upvalues[from.Index]
			continue
		}
		r := int(from.Index)
		f.registers[r].captured = true
		if assigned || f.mutable[r] {
			f.set(r, f.get(r))
		}
		captured[u] = f.get(r)
	}
	f.spend(len(captured))
	f.closures[n] = captured
}

// iterate is a step of a generic for loop with so many variables.
func (f *flow) iterate(base, variables int) {
	f.fill(base+3, base+3+variables, unknown)
	switch {
	case f.get(base).kinds != traversal || f.get(base+1).kinds != keyTable:
		f.escapeAll(base, base+3)
	case variables > 1:
		f.set(base+4, value{kinds: key})
	}
}

// call applies a call whose results go into so many registers.
func (f *flow) call(pc, results int) {
	i := f.proto.Code[pc]
	base := int(i.A)
	callee, end := f.get(base), f.end(pc, base+1)
	if callee.kinds&caller != 0 {
		f.sites[pc] = f.site(base+1, end, i.B == 0)
	}
	readsKeys := end > base+1 && f.get(base+1).kinds == keyTable
	switch {
	case readsKeys && callee.kinds == unpacker:
		f.fill(base, base+results, value{kinds: key})
	case readsKeys && callee.kinds == walker && results > 1:
		f.fill(base, base+results, unknown)
		f.set(base, value{kinds: traversal})
		f.set(base+1, value{kinds: keyTable})
	default:
		f.escapeAll(base+1, end)
		f.fill(base, base+results, unknown)
	}
}

// site describes the arguments in some registers. If open is set, the last one stands for any number of them.
func (f *flow) site(first, end int, open bool) (call Call) {
	for r := first; r < end; r++ {
		call.Args = append(call.Args, f.describe(f.get(r)))
	}
	if last := len(call.Args) - 1; open && last >= 0 {
		call.Args, call.Rest = call.Args[:last], new(call.Args[last])
	}
	return call
}
