package vectorset

import (
	"slices"

	"clusternode/internal/encoding/hll"
	"clusternode/internal/encoding/hnsw"
)

// Each change of a link updates both of its ends or neither, so the graph stays valid if memory runs
// out. A link that is missing then costs recall, and no content.

// maxLevel is the highest layer that is kept.
const maxLevel = hnsw.MaxLevel

// levelOf puts one in m of the elements of a layer into the next.
func (s *set) levelOf(name []byte) int { return hnsw.Level(hll.Murmur64A(name, 0x9e3779b9), int(s.m)) }

func (l *links) add(e element) {
	l.count++
	l.neighbors()[l.count-1] = e
}

func (l *links) drop(e element) {
	list := l.neighbors()
	list[slices.Index(list, e)] = list[len(list)-1]
	l.count--
}

func (l *links) replace(old, e element) { l.neighbors()[slices.Index(l.neighbors(), old)] = e }
func (l *links) has(e element) bool     { return slices.Contains(l.neighbors(), e) }
func (s *set) room(l *links) int        { return s.capacity(int(l.layer)) - int(l.count) }

// join links two different elements of a layer, if there is a way.
func (s *set) join(a, b element, layer int) error {
	from, err := s.ownLinks(a, layer)
	if err != nil || from.has(b) {
		return err
	}
	to, err := s.ownLinks(b, layer)
	switch {
	case err != nil:
		return err
	case s.room(from) > 0 && s.room(to) > 0:
		from.add(b)
		to.add(a)
	case s.room(from) >= 2:
		return s.splice(from, to)
	case s.room(to) >= 2:
		return s.splice(to, from)
	}
	return nil
}

// splice links an element with room for two links to one whose list is full. It is put into the link
// of the other for which it is the smallest detour, so no element loses its connection to any other.
func (s *set) splice(roomy, full *links) error {
	mine, theirs := s.vectors.At(roomy.owner), s.vectors.At(full.owner)
	var far element
	least := float32(4)
	for _, e := range full.neighbors() {
		v := s.vectors.At(e)
		if detour := s.distance(mine, v) - s.distance(theirs, v); detour < least {
			far, least = e, detour
		}
	}
	third, err := s.ownLinks(far, int(full.layer))
	if err != nil {
		return err
	}
	full.replace(far, roomy.owner)
	roomy.add(full.owner)
	if roomy.has(far) {
		third.drop(full.owner)
		return nil
	}
	third.replace(full.owner, roomy.owner)
	roomy.add(far)
	return nil
}

// choose selects neighbors among candidates, which are sorted by their distance.
func (s *set) choose(candidates []match) []element {
	vectors := make([]vector, 0, defaultM) // of the chosen elements
	return hnsw.Select(make([]element, 0, s.m), candidates, int(s.m)/2, int(s.m), func(c match, _ []element) bool {
		v, distance := s.vectors.At(c.Node()), c.Distance()
		for _, other := range vectors {
			if s.distance(v, other) < distance || s.same(v, other) {
				return true
			}
		}
		vectors = append(vectors, v)
		return false
	})
}

// same reports whether two vectors have the same direction and quantization.
func (f *format) same(a, b vector) bool {
	return *(*uint32)(a) == *(*uint32)(b) && string(f.storedBytes(a)) == string(f.storedBytes(b))
}

// plan returns the neighbors for a vector in each layer up to a level. The element self is not among them.
func (s *set) plan(v vector, self element, level, ef int) [][]element {
	if s.len() == 0 {
		return nil
	}
	r := s.newSearcher(v)
	defer r.release()
	r.maxCopies = ef / 4
	planned := make([][]element, min(level, s.level(s.entry))+1)
	start := r.descend(len(planned) - 1)
	for layer := len(planned) - 1; layer >= 0; layer-- {
		found := r.explore(start, layer, max(ef, 2))
		start = found[0]
		planned[layer] = s.choose(slices.DeleteFunc(found, func(m match) bool { return m.Node() == self }))
	}
	return planned
}

// connect makes the links that plan has chosen.
func (s *set) connect(e element, planned [][]element) error {
	for layer, neighbors := range planned {
		for _, other := range neighbors {
			if err := s.join(e, other, layer); err != nil {
				return err
			}
		}
	}
	return nil
}

// ownAround owns the lists of an element and of its neighbors, after which disconnect and renumber cannot fail.
func (s *set) ownAround(e element) error {
	for layer := range s.level(e) + 1 {
		l, err := s.ownLinks(e, layer)
		if err != nil {
			return err
		}
		for _, other := range l.neighbors() {
			if _, err := s.ownLinks(other, layer); err != nil {
				return err
			}
		}
	}
	return nil
}

// mendedTogether bounds the pairs of former neighbors that are compared, for a large M.
const mendedTogether = 64

// disconnect removes the links of an element, and links its former neighbors to each other.
func (s *set) disconnect(e element) {
	for layer := range s.level(e) + 1 {
		l := s.links(e, layer)
		former := make([]*links, l.count)
		for i, other := range l.neighbors() {
			former[i] = s.links(other, layer)
			former[i].drop(e)
		}
		l.count = 0
		for group := range slices.Chunk(former, mendedTogether) {
			s.mend(group)
		}
	}
}

// mend links the nearest pairs of lists that have each lost a link: first to reconnect those that are
// not linked through each other, and then to give each its link back.
func (s *set) mend(lists []*links) {
	part := make([]int, len(lists)) // equal for lists that are connected
	for i := range part {
		part[i] = i
	}
	unite := func(i, j int) {
		for k, old := 0, part[j]; k < len(part) && old != part[i]; k++ {
			if part[k] == old {
				part[k] = part[i]
			}
		}
	}
	var pairs []match
	for i, a := range lists {
		for j, b := range lists[:i] {
			if a.has(b.owner) {
				unite(i, j)
			} else {
				pairs = append(pairs, hnsw.NewMatch(s.distance(s.vectors.At(a.owner), s.vectors.At(b.owner)), element(i<<8|j)))
			}
		}
	}
	slices.Sort(pairs)
	mended := make([]bool, len(lists))
	for _, reconnect := range []bool{true, false} {
		for _, p := range pairs {
			i, j := int(p.Node()>>8), int(p.Node()&0xff)
			a, b := lists[i], lists[j]
			switch {
			case reconnect && part[i] == part[j], !reconnect && (mended[i] || mended[j] || a.has(b.owner)):
				continue
			case s.room(a) > 0 && s.room(b) > 0:
				a.add(b.owner)
				b.add(a.owner)
			case !reconnect || s.join(a.owner, b.owner, int(a.layer)) != nil || !a.has(b.owner):
				continue
			}
			mended[i], mended[j] = true, true
			unite(i, j)
		}
	}
}
