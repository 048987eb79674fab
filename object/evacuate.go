package object

import (
	"unsafe"

	"clusternode/arena"
)

// Evacuation is the position of a walk that moves the blocks of one value out of pages that are
// being emptied. The zero value is the start. The value may change between steps, or be replaced by
// any other; the walk may then miss some blocks.
type Evacuation struct {
	path []int // the position in each level of trees, branches and cells
}

// moveCost is the work of moving a block, in visits to blocks.
const moveCost = 4

// Step continues the walk for about work visits to blocks. While a snapshot is open, or somebody
// holds the space, nothing moves and the walk ends. After its end, e is at the start again.
func (e *Evacuation) Step(sp *Space, t Type, enc Encoding, value []byte, work int) (moved int, done bool) {
	m := mover{sp: sp, path: e.path, work: work, most: maxInt}
	done = m.value(t, enc, value)
	e.path = m.path
	if done {
		e.path = e.path[:0]
	}
	return m.moved, done
}

// Evacuate moves up to n blocks of a value that lie in pages being emptied, and
// returns how many it moved. While a snapshot is open, or somebody holds the space, nothing
// moves.
func Evacuate(sp *Space, t Type, enc Encoding, value []byte, n int) (moved int) {
	m := mover{sp: sp, work: maxInt, most: n}
	m.value(t, enc, value)
	return m.moved
}

// mover is one step of an evacuation. Its methods report whether they have finished their part.
type mover struct {
	sp          *Space
	path        []int
	depth       int
	work        int // that is left
	moved, most int // blocks
}

// enter goes down one level, and returns the position at which the previous step left it.
func (m *mover) enter() int {
	if m.depth == len(m.path) {
		m.path = append(m.path, 0)
	}
	m.depth++
	return m.path[m.depth-1]
}

// advance finishes an element of the current level, and reports whether the step may continue.
func (m *mover) advance() bool {
	m.path = m.path[:m.depth]
	m.path[m.depth-1]++
	m.work--
	return m.work > 0 && m.moved < m.most
}

// each visits what is left of a level with n elements.
func (m *mover) each(n int, visit func(i int) bool) bool {
	for i := m.enter(); i < n; i++ {
		if !visit(i) || !m.advance() {
			return false
		}
	}
	m.depth--
	return true
}

func (m *mover) value(t Type, enc Encoding, value []byte) bool {
	if m.sp.Frozen() || m.sp.readers.Load() > 0 || !HasTrees(t, enc) {
		return true
	}
	if t == TypeRegistered {
		return m.roots(registeredTrees[value[0]], value[1:])
	}
	skip, done := m.enter(), true
	m.work += skip // for a stream with many consumers, skipping must not dominate
	eachTree(m.sp, t, enc, value, func(sh *shape, rootBytes []byte) bool {
		if skip > 0 {
			skip--
			return true
		}
		done = m.tree(sh, nil, rootBytes) && m.advance()
		return done
	})
	return done
}

// roots visits the trees of a registered type whose roots lie one behind the other.
func (m *mover) roots(shapes []*Shape, roots []byte) bool {
	return m.each(len(shapes), func(i int) bool {
		var nesting *Shape
		if shapes[i].nested != nil {
			nesting = shapes[i]
		}
		return m.tree(&shapes[i].sh, nesting, roots[i*rootSize:])
	})
}

// tree visits a tree or a table. If nesting is not nil, it finds further roots in the cells.
func (m *mover) tree(sh *shape, nesting *Shape, rootBytes []byte) bool {
	t := openTree(m.sp, sh, rootBytes)
	switch {
	case t.r.ref == 0:
		return true
	case sh.table:
		return m.table(&t.r.ref, t.r.height)
	}
	return m.node(t, nesting, &t.r.ref, t.r.height)
}

// move moves one block, and the reference to it.
func (m *mover) move(r *arena.Ref) {
	if !m.sp.Arena.Leaving(*r) || m.moved >= m.most {
		return
	}
	if to, _, ok := m.sp.Arena.Move(*r); ok {
		*r = to
		m.moved++
		m.work -= moveCost
	}
}

func (m *mover) node(t tree, nesting *Shape, r *arena.Ref, height uint16) bool {
	m.move(r)
	if height > 0 {
		b := branch{m.sp.Arena.At(*r)}
		return m.each(b.len(), func(i int) bool { return m.node(t, nesting, &b.child(i).ref, height-1) })
	}
	l := leaf{m.sp.Arena.At(*r)}
	hasBlobs := t.r.blobs != 0 && l.head().blobs != 0 // most trees need no look at their leaves
	if !hasBlobs && nesting == nil {
		return true
	}
	return m.each(l.len(), func(i int) bool {
		if t.sh.isBlob(l, i) {
			m.move((*arena.Ref)(unsafe.Pointer(&t.sh.raw(l, i)[0])))
		}
		return nesting == nil || m.roots(nesting.nestedIn(t.cellOf(l, i)))
	})
}

func (m *mover) table(r *arena.Ref, height uint16) bool {
	m.move(r)
	if height == 0 {
		return true
	}
	dir := m.sp.Arena.At(*r)
	return m.each(int((*tableHead)(dir).children), func(i int) bool { return m.table(childRef(dir, uint32(i)), height-1) })
}
