package script

import lua "github.com/yuin/gopher-lua"

const (
	// pooledTables is how many tables of one call are reused by the next.
	pooledTables = 32
	// maxPooledSize is the largest number of elements or fields of such a table.
	maxPooledSize = 32
)

// tablePool reuses the tables for replies and decoded values, with their arrays and
// maps: a new table with fields takes at least six allocations. Only the vm of EVAL
// has one, because none of its values outlives the call.
type tablePool struct {
	limit  int
	tables []*lua.LTable
	used   int // by the current call
}

// createTable is LState.CreateTable for a table that ends with the current call.
func (v *vm) createTable(elements, fields int) *lua.LTable {
	p := &v.tables
	if p.used == p.limit || max(elements, fields) > maxPooledSize {
		return v.root.CreateTable(elements, fields)
	}
	if p.used == len(p.tables) {
		p.tables = append(p.tables, v.root.CreateTable(elements, fields))
	}
	t := p.tables[p.used]
	p.used++
	f := tableFields(t)
	if cap(f.array) < elements {
		f.array = make([]lua.LValue, 0, elements)
	}
	if f.strdict == nil && fields > 0 {
		f.strdict = make(map[string]lua.LValue, fields)
	}
	return t
}

// recycle empties the tables after a call.
func (p *tablePool) recycle() {
	for _, t := range p.tables[:p.used] {
		f := tableFields(t)
		if max(cap(f.array), len(f.keys)) > maxPooledSize {
			*f = tableLayout{}
		}
		if len(f.keys) > 0 {
			clear(f.strdict)
			clear(f.k2i)
			clear(f.keys)
		}
		clear(f.array)
		f.Metatable, f.array, f.dict, f.keys = lua.LNil, f.array[:0], nil, f.keys[:0]
	}
	p.used = 0
}

// forget leaves the tables to the garbage collector. The memory limit counts only
// what the script can reach, so the pool must not keep anything else alive.
func (p *tablePool) forget() { p.tables, p.used = nil, 0 }
