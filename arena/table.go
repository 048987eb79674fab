package arena

import (
	"sync/atomic"
	"unsafe"
)

// row says what an index of an arena's table stands for. From the lowest bit, it has a use (2 bits),
// the flag rowLeaving, a size class (8 bits) and a number (21 bits).
type row uint32

// The uses of a row, and what its number is.
const (
	rowFree     row = iota // the next free index
	rowPage                // a page of the arena
	rowLarge               // the descriptor of a large block
	rowBorrowed            // the lender's page that has the block

	rowLeaving row = 1 << 2 // see evacuate.go

	maxPageNumber = 1<<21 - 1
	rowBytes      = int64(unsafe.Sizeof(row(0)) + unsafe.Sizeof(uintptr(0))) // with its address
)

func makeRow(use row, c uint8, number uint32) row { return use | row(c)<<3 | row(number)<<11 }

func (w row) use() row       { return w & 3 }
func (w row) class() uint8   { return uint8(w >> 3) }
func (w row) number() uint32 { return uint32(w >> 11) }

// hasIndex reports whether addRow may be called.
func (a *Arena) hasIndex() bool { return a.idle != 0 || len(a.rows) < maxIndexes }

// addRow stores a row at a free index, which it returns.
func (a *Arena) addRow(w row, p unsafe.Pointer) uint32 {
	i := a.idle
	if i != 0 {
		a.idle = a.rows[i].number()
	} else {
		i = uint32(max(len(a.rows), 1))
		a.setTable(lengthen(a.rows, int(i)+1), lengthen(a.addrs, int(i)+1))
	}
	a.rows[i], a.addrs[i] = w, uintptr(p)
	a.indexes++
	return i
}

func (a *Arena) setTable(rows []row, addrs []uintptr) {
	a.rows, a.addrs = rows, addrs
	if t := unsafe.Pointer(&addrs[0]); t != a.table {
		atomic.StorePointer(&a.table, t)
	}
}

// dropRow frees an index. One that was being evacuated is not reused before relistRows.
func (a *Arena) dropRow(i uint32) {
	a.indexes--
	a.addrs[i] = 0
	if a.rows[i]&rowLeaving != 0 && i >= a.rowsToKeep() {
		a.rows[i] = rowFree
		return
	}
	a.rows[i] = makeRow(rowFree, 0, a.idle)
	a.idle = i
}

// rowsToKeep is the length to which evacuation shortens a table that is mostly free.
func (a *Arena) rowsToKeep() uint32 { return a.indexes + a.indexes/4 + 16 }

// relistRows sorts the free indexes, so that the lowest is used next, and cuts off those at the
// end of the table if they are many.
func (a *Arena) relistRows() {
	n := len(a.rows)
	for n > 1 && a.rows[n-1].use() == rowFree {
		n--
	}
	if n < len(a.rows)*3/4 {
		a.setTable(append([]row(nil), a.rows[:n]...), append([]uintptr(nil), a.addrs[:n]...))
	}
	a.idle = 0
	for i := len(a.rows) - 1; i > 0; i-- {
		if a.rows[i].use() == rowFree {
			a.rows[i] = makeRow(rowFree, 0, a.idle)
			a.idle = uint32(i)
		}
	}
}
