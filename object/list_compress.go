package object

import "encoding/binary"

// This file implements list-compress-depth. As in Redis, that many nodes at each end of a list are plain, and each
// inner node is compressed if that pays. A node usually becomes one compressed leaf, and no compressed leaf spans two
// nodes. Only the memory and the speed depend on this: every operation accepts any mixture of leaves.

// A big list that was made with a depth has a longer value. Like Redis, it keeps that depth when the directive changes.
const (
	listDepthAt         = bigListSize     // 2 bytes
	listEndsAt          = listDepthAt + 2 // the state of the front and of the back, 1 byte each
	listCompressedAt    = listEndsAt + 2  // the length of the listpacks of all compressed leaves, 8 bytes
	compressingListSize = listCompressedAt + 8
)

// The states of an end. After an end has lost a node, compression waits for one more new node there. Otherwise a stack
// at the border of two nodes would compress a node with each push, and decompress it with each pop.
const (
	endSteady  = iota
	endShrank  // its last change was the loss of a node
	endDelayed // the inner node next to it has not been compressed yet
)

// bigSize is the length of the value of a new big list.
func (lim ListLimits) bigSize() int {
	if lim.Depth > 0 {
		return compressingListSize
	}
	return bigListSize
}

// initBig makes bigSize bytes the value of an empty big list.
func (lim ListLimits) initBig(v []byte) {
	clear(v)
	setListFill(v, lim.Fill)
	if lim.Depth > 0 {
		binary.LittleEndian.PutUint16(v[listDepthAt:], uint16(min(lim.Depth, 1<<16-1)))
	}
}

// Compresses reports whether the list is a big one that compresses its inner nodes.
func (l *List) Compresses() bool { return len(l.v) == compressingListSize && l.big() }

// depth is the number of plain nodes at each end of a list that compresses.
func (l *List) depth() int { return int(binary.LittleEndian.Uint16(l.v[listDepthAt:])) }

func (l *List) endState(front bool) *byte {
	if front {
		return &l.v[listEndsAt]
	}
	return &l.v[listEndsAt+1]
}

// CompressedBytes is the length that the compressed nodes have when they are decompressed.
func (l *List) CompressedBytes() int {
	if !l.Compresses() {
		return 0
	}
	return int(binary.LittleEndian.Uint64(l.v[listCompressedAt:]))
}

func (l *List) addCompressedBytes(n int) {
	binary.LittleEndian.PutUint64(l.v[listCompressedAt:], uint64(l.CompressedBytes()+n))
}

// nodeCount is the number of nodes of a big list.
func (l *List) nodeCount() int {
	t := l.nodes()
	return t.len()
}

// endChanged follows pushes or pops at one end of a big list that had before nodes.
func (l *List) endChanged(front bool, before int) {
	if l.Compresses() {
		l.moveDepth(front, l.nodeCount()-before)
	}
}

// moveDepth restores the depth of an end that has gained nodes, or lost them if the number is negative.
func (l *List) moveDepth(front bool, gained int) {
	depth, state := l.depth(), l.endState(front)
	switch {
	case gained == 0:
	case gained < 0:
		*state = endShrank
		l.decompressNodes(front, depth+gained, depth)
	case *state == endShrank:
		*state = endDelayed
		l.compressNodes(front, depth+1, depth+gained)
	case *state == endDelayed:
		*state = endSteady
		l.compressNodes(front, depth, depth+gained+1)
	default:
		l.compressNodes(front, depth, depth+gained)
	}
}

// edited follows a change of the elements [from, to) of a big list that had before nodes.
func (l *List) edited(from, to, before int) {
	if !l.Compresses() {
		return
	}
	b := l.accounting(ListLimits{})
	c, _ := b.cursor(from, l.Len())
	l.compressAround(c, from, to)
	l.restoreDepths(before)
}

// restoreDepths follows changes anywhere in a big list that had before nodes.
func (l *List) restoreDepths(before int) {
	if !l.Compresses() {
		return
	}
	depth, gained := l.depth(), l.nodeCount()-before
	for _, front := range [2]bool{true, false} {
		if gained < 0 {
			l.decompressNodes(front, depth+gained, depth)
		} else if gained > 0 {
			l.compressNodes(front, depth, depth+gained+1)
		}
	}
}

// compressAround compresses the inner nodes with the elements [from, to) and with their two neighbours, which a change
// may have cut off. c is any node, best a near one.
func (l *List) compressAround(c nodeCursor, from, to int) {
	if !l.Compresses() {
		return
	}
	b := l.accounting(ListLimits{})
	for d := b.seek(&c, max(from-1, 0)); d.n > 0 && c.start <= to; d = b.at(c.i) {
		l.compressNode(c, d)
		c = nodeCursor{c.i + 1, c.start + d.n}
	}
}

// compressNodes compresses the inner ones of the nodes [from, to), counted from one end.
func (l *List) compressNodes(front bool, from, to int) {
	l.eachNode(front, from, min(to, l.nodeCount()-l.depth()), l.compressNode)
}

// decompressNodes makes the nodes [from, to), counted from one end, plain as far as there is memory.
func (l *List) decompressNodes(front bool, from, to int) {
	if l.CompressedBytes() > 0 {
		l.eachNode(front, from, to, func(c nodeCursor, d listNode) { _ = l.decompress(c.start, c.start+d.n) })
	}
}

// eachNode calls f with those of the nodes [from, to), counted from one end, that exist.
func (l *List) eachNode(front bool, from, to int, f func(nodeCursor, listNode)) {
	nodes := l.nodes()
	var p position
	nodes.toEnd(&p, front)
	for i, passed := 0, 0; from < to && i < min(to, nodes.len()); i++ {
		d := readNode(nodes.cell(&p))
		c := nodeCursor{i, passed}
		if front {
			nodes.next(&p)
		} else {
			c = nodeCursor{nodes.len() - 1 - i, l.Len() - passed - d.n}
			nodes.prev(&p)
		}
		if i >= from {
			f(c, d)
		}
		passed += d.n
	}
}

// compressNode compresses a node if it is an inner one.
func (l *List) compressNode(c nodeCursor, d listNode) {
	from, to := max(c.start, 0), min(c.start+d.n, l.Len()) // the accounting may be wrong after a lack of memory
	if c.i < l.depth() || c.i >= l.nodeCount()-l.depth() || from >= to {
		return
	}
	t := l.tree()
	if p := t.at(from); p.l.compressed() && p.l.len()-p.i >= to-from {
		return
	}
	if d.size <= fullListpack { // join its parts, or edits would leave ever smaller compressed leaves
		_ = l.decompress(from, to)
	}
	l.compress(from, to)
}
