package luacompile

import (
	"math"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/ast"
)

// A site carries information from a node of the tree to its instructions.
// lua.Compile copies only the line, so a negative line n stands for site ^n.
type site struct {
	line     int
	operands string     // variable names, joined by operandSeparator
	constant lua.LValue // the value of a placeholder
}

const operandSeparator = "\x00"

// FunctionProto has no room for more debug information, so it goes into DbgCalls
// under positions that no call has: ^pc for the operands of an instruction, and
// chunkNamePC for the chunk name.
const chunkNamePC = math.MinInt

// annotate records the names of the operands of e.
func (r *repairer) annotate(e ast.Expr, operands ...string) {
	r.sites = append(r.sites, site{line: e.Line(), operands: strings.Join(operands, operandSeparator)})
	e.SetLine(^(len(r.sites) - 1))
}

// constant returns a placeholder, the read of a global, that link replaces with value.
func (r *repairer) constant(line int, value lua.LValue) ast.Expr {
	r.sites = append(r.sites, site{line: line, constant: value})
	return identifier(^(len(r.sites) - 1), "(constant)")
}

// Instruction is an instruction of gopher-lua. From the top, it has an opcode
// of 6 bits and the operands A, C and B of 8, 9 and 9 bits.
type Instruction uint32

// maxBx is the largest value of C and B taken together.
const maxBx = 1<<18 - 1

// Op returns the opcode, such as lua.OP_CALL.
func (i Instruction) Op() int { return int(i >> 26) }

// A returns the first operand.
func (i Instruction) A() int { return int(i >> 18 & 0xff) }

// B returns the second operand.
func (i Instruction) B() int { return int(i & 0x1ff) }

// C returns the third operand.
func (i Instruction) C() int { return int(i >> 9 & 0x1ff) }

// link applies the sites to a compiled function and to those nested in it.
func link(p *lua.FunctionProto, sites []site, chunkName string) {
	for i, call := range p.DbgCalls {
		p.DbgCalls[i].Name = call.Name[strings.IndexByte(call.Name, '.')+1:] // without the library
	}
	added := map[lua.LValue]int{}
	for pc, line := range p.DbgSourcePositions {
		inst := Instruction(p.Code[pc])
		if inst.Op() == lua.OP_NEWTABLE && inst&maxBx == 0 {
			// Without size hints, the first write to {} makes room for 32 entries.
			p.Code[pc] |= 1<<9 | 4
		}
		if line >= 0 {
			continue
		}
		s := sites[^line]
		p.DbgSourcePositions[pc] = s.line
		if s.operands != "" {
			p.DbgCalls = append(p.DbgCalls, lua.DbgCall{Pc: ^pc, Name: s.operands})
		}
		if s.constant != nil && inst.Op() == lua.OP_GETGLOBAL {
			index, ok := added[s.constant]
			if !ok {
				index = len(p.Constants)
				added[s.constant], p.Constants = index, append(p.Constants, s.constant)
			}
			if index > maxBx {
				fail(s.line, "constant table overflow")
			}
			p.Code[pc] = uint32(lua.OP_LOADK<<26 | inst.A()<<18 | index)
		}
	}
	p.DbgCalls = append(p.DbgCalls, lua.DbgCall{Pc: chunkNamePC, Name: chunkName})
	p.NumUsedRegisters++ // a tail call loses the last register, which may hold "arg"

	// lua.Compile leaves about 16 KB of spare capacity in each function.
	p.Code, p.DbgSourcePositions = slices.Clone(p.Code), slices.Clone(p.DbgSourcePositions)
	p.Constants, p.DbgCalls = slices.Clone(p.Constants), slices.Clone(p.DbgCalls)
	p.DbgLocals = nil
	for _, nested := range p.FunctionPrototypes {
		link(nested, sites, chunkName)
	}
}

// OperandName describes operand n, from 0, of the operation at pc, as in
// "local 'x'". It returns "" if the operand is not a variable. The operands of
// a call are the function and, for a method, the receiver.
func OperandName(p *lua.FunctionProto, pc, n int) string {
	for _, note := range p.DbgCalls {
		if note.Pc != ^pc {
			continue
		}
		if names := strings.Split(note.Name, operandSeparator); n < len(names) {
			return names[n]
		}
	}
	return ""
}

// ChunkName returns the chunk name that was given to Compile.
func ChunkName(p *lua.FunctionProto) string { return p.DbgCalls[len(p.DbgCalls)-1].Name }

// Size estimates the bytes that a function and those nested in it occupy.
func Size(p *lua.FunctionProto) int {
	size := 1200 + 12*len(p.Code) + 48*len(p.Constants)
	for _, note := range p.DbgCalls[:len(p.DbgCalls)-1] {
		size += 24 + len(note.Name)
	}
	for _, constant := range p.Constants {
		s, _ := constant.(lua.LString)
		size += len(s)
	}
	for _, nested := range p.FunctionPrototypes {
		size += Size(nested)
	}
	return size
}
