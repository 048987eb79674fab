package shard

import (
	"errors"
	"unsafe"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/plan"
)

// ErrTooLarge means that a result exceeds the plan's MaxBytes.
var ErrTooLarge = errors.New("the result needs too much memory (search-max-query-memory). Ask for fewer documents or fields")

const (
	documentSize = int(unsafe.Sizeof(Document{}))
	valueSize    = int(unsafe.Sizeof(expr.Value{}))
)

// A budget is the memory that a result may still take.
type budget struct {
	left int64
	plan *plan.Plan
}

func newBudget(p *plan.Plan) budget { return budget{p.MaxBytes, p} }

// spend must be called before the bytes are allocated.
func (b *budget) spend(bytes int) error {
	b.left -= int64(bytes)
	return b.check(0)
}

// check reports whether some more bytes would fit. Calls may overlap.
func (b *budget) check(bytes int64) error {
	if b.left < bytes {
		return ErrTooLarge
	}
	return b.plan.Memory.Use(b.plan.MaxBytes - b.left + bytes)
}

// checkSize applies the memory limit to a page that is not loaded, but may have many columns.
func checkSize(p *plan.Plan, page Page) error {
	room := newBudget(p)
	return room.spend(len(page.Documents) * rowSize(p))
}

// rowSize is the memory of a document's values without their contents. A reply repeats their names.
func rowSize(p *plan.Plan) (bytes int) {
	for i := range p.Columns {
		bytes += valueSize
		if !p.Columns[i].Stored() {
			bytes += len(p.Columns[i].Name)
		}
	}
	return bytes
}

// contentSize is the memory that a loaded value refers to, unless it was spent while it was made.
func contentSize(column plan.Column, v expr.Value) int {
	if column.Origin == plan.AllFields || column.Origin == plan.Explanation {
		return 0
	}
	return int(v.Size()) - valueSize
}
