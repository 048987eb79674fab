package object

import (
	"unsafe"

	"clusternode/arena"
)

// These are the counterparts of value.go for a Table. None depends on the size of a record.

// freeTable frees up to *n chunks below a block, from path on, and reports whether the block is gone.
func (r *Remains) freeTable(ref arena.Ref, height uint16, path []int, n *int) bool {
	if height == 0 {
		*n--
	} else {
		dir := r.sp.Arena.At(ref)
		for ; path[0] < int((*tableHead)(dir).children); path[0]++ {
			if *n == 0 || !r.freeTable(*childRef(dir, uint32(path[0])), height-1, path[1:], n) {
				return false
			}
		}
		path[0] = 0
	}
	r.left -= r.sp.freeTableBlock(ref)
	return true
}

// copyBlock copies a block of src, with all below it, into the table's space. After an error nothing is left.
func (t *Table) copyBlock(src *Space, ref arena.Ref, height uint16) (arena.Ref, error) {
	from, size := src.Arena.At(ref), src.Arena.Cap(ref)
	r, to, err := t.newBlock(size)
	if err != nil {
		return 0, err
	}
	if height == 0 {
		copy(unsafe.Slice((*byte)(to), size)[tableHeadSize:], unsafe.Slice((*byte)(from), size)[tableHeadSize:])
		return r, nil
	}
	for head := (*tableHead)(to); head.children < (*tableHead)(from).children; head.children++ {
		if *childRef(to, head.children), err = t.copyBlock(src, *childRef(from, head.children), height-1); err != nil {
			all := maxInt
			(&Remains{sp: t.sp}).freeTable(r, height, make([]int, height), &all)
			return 0, err
		}
	}
	return r, nil
}
