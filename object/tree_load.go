package object

import "slices"

// sortedCells are the cells of a tree in their order, as they lie in a leaf.
type sortedCells struct {
	n    int
	size func(i int) int
	at   func(i int) (key, inline) // the bytes are valid until the next call; the tree owns a blob from then on
}

// load fills an empty tree from the leaves upwards, which is several times faster than inserting each cell.
// After an error the tree is still empty.
func (t *tree) load(cells sortedCells) error {
	level, err := t.loadLeaves(cells)
	if err != nil {
		return err
	}
	return t.loadAbove(level)
}

// loadAbove makes leaves the content of an empty tree. After an error it has freed them.
func (t *tree) loadAbove(level []child) (err error) {
	height := 0
	for ; err == nil && len(level) > 1; height++ {
		level, err = t.loadBranches(level, height)
	}
	if err == nil && len(level) == 1 {
		t.r.ref, t.r.height, t.r.n = level[0].ref, uint16(height), uint64(level[0].count)
	}
	return err
}

func (t *tree) loadLeaves(cells sortedCells) (leaves []child, err error) {
	each := t.sh.perCell()
	for from, to := 0, 0; from < cells.n; from = to {
		size := leafHeadSize
		for ; to < cells.n; to++ {
			more := each + cells.size(to)
			if size+more > leafMax {
				break
			}
			size += more
		}
		ref, l, err := t.newLeaf(size)
		if err != nil {
			t.freeLevel(leaves, 0)
			return nil, err
		}
		n := to - from
		l.prepare(leafHeadSize + n*each)
		for i := from; i < to; i++ {
			k, cell := cells.at(i)
			t.sh.appendCell(l, n, k, cell)
		}
		leaves = append(leaves, child{t.childKey(l), ref, uint32(n)})
	}
	return leaves, nil
}

// loadBranches spreads nodes of one height evenly over new branches. After an error it has freed them.
func (t *tree) loadBranches(nodes []child, height int) ([]child, error) {
	var branches []child
	for left := (len(nodes) + branchMax - 1) / branchMax; left > 0; left-- {
		part := slices.Clip(nodes[:len(nodes)/left])
		ref, b, err := t.newBranch(len(part))
		if err != nil {
			t.freeLevel(branches, height+1)
			t.freeLevel(nodes, height)
			return nil, err
		}
		b.splice(0, 0, part)
		branches = append(branches, child{part[0].key, ref, cellsOf(part)})
		nodes = nodes[len(part):]
	}
	return branches, nil
}

func (t *tree) freeLevel(nodes []child, height int) {
	for i := range nodes {
		freeNode(t, nodes[i].ref, height)
	}
}
