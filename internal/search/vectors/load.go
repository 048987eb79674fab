package vectors

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"clusternode/internal/encoding/hnsw"
)

var (
	errCorrupt      = errors.New("it is corrupt")
	errOtherOptions = errors.New("it has another format or other field options")
	errLinked       = errors.New("the index has already begun to build one")
)

// LoadGraph reads what SaveGraph has written, and gives the saved links to the vectors whose
// checksums match. Call it after adding the vectors, and before Maintain, which links the others.
// If it fails, the store is unchanged.
func (s *Store) LoadGraph(r io.Reader) error {
	if s.graph == nil {
		return nil
	}
	if err := s.graph.load(r); err != nil {
		return fmt.Errorf("cannot use the saved vector graph: %w", err)
	}
	return nil
}

// savedRow is a row of a saved graph.
type savedRow struct {
	checksum uint64
	lists    []uint32 // as in the file; empty if the row is no node
	ref      Ref      // the vector that it matches, or noRef
}

// links returns the positions of the rows that are linked in a layer. They are not validated.
func (r *savedRow) links(layer int) []uint32 {
	for rest := r.lists; len(rest) > 0; rest = rest[1+rest[0]:] {
		if layer == 0 {
			return rest[1:][:rest[0]]
		}
		layer--
	}
	return nil
}

func (g *graph) load(r io.Reader) error {
	words, err := readFrames(r)
	if err != nil {
		return err
	}
	rows, err := g.parseRows(words)
	if err != nil {
		return err
	}
	if g.nodes > 0 {
		return errLinked
	}
	if !g.matchRows(rows) {
		return nil
	}
	for i := range rows {
		if rows[i].ref != noRef {
			g.restoreLinks(&rows[i], rows)
		}
	}
	g.chooseEntry()
	g.publishQueue()
	return nil
}

func (l *layout) parseRows(words []uint32) (rows []savedRow, err error) {
	header := l.graphHeader()
	if len(words) <= len(header) || !slices.Equal(words[:len(header)], header) {
		return nil, errOtherOptions
	}
	if words[len(words)-1] != graphIntact {
		return nil, nil
	}
	for rest := words[len(header) : len(words)-1]; len(rest) > 0; {
		row, end := savedRow{ref: noRef}, 1
		if layers := rest[0]; layers > 0 {
			const headWords = 3
			if len(rest) < headWords {
				return nil, errCorrupt
			}
			row.checksum = uint64(rest[1]) | uint64(rest[2])<<32
			if int(layers) != hnsw.Level(row.checksum, l.M)+1 {
				return nil, errCorrupt
			}
			end = headWords
			for layer := range int(layers) {
				if end == len(rest) || rest[end] > uint32(min(l.capacity(layer), len(rest)-end-1)) {
					return nil, errCorrupt
				}
				end += 1 + int(rest[end])
			}
			row.lists = rest[headWords:end]
		}
		rows = append(rows, row)
		rest = rest[end:]
	}
	return rows, nil
}

// matchRows finds the vector of each row, and chains its twins. It changes nothing and returns false
// if most of the saved nodes are gone, because the rest would be poorly connected.
func (g *graph) matchRows(rows []savedRow) bool {
	byChecksum := make(map[uint64]*savedRow, len(rows))
	for i := range rows {
		if len(rows[i].lists) > 0 {
			byChecksum[rows[i].checksum] = &rows[i]
		}
	}
	var twins [][2]Ref
	matched := 0
	for ref := range g.rows.limit.Load() {
		if g.node(ref).role() != queued {
			continue
		}
		v := g.rows.vector(ref)
		switch row := byChecksum[g.checksum(v)]; {
		case row == nil:
		case row.ref == noRef:
			row.ref = ref
			matched++
		case g.same(v, g.rows.vector(row.ref)):
			twins = append(twins, [2]Ref{row.ref, ref})
		}
	}
	if 2*matched < len(byChecksum) {
		return false
	}
	for _, pair := range twins {
		g.addTwin(pair[0], pair[1])
	}
	return true
}

// restoreLinks sets the lists of a matched row. Links to rows without a vector are mended as in a sweep.
func (g *graph) restoreLinks(row *savedRow, rows []savedRow) {
	newRole := linked
	for layer := range g.level(row.ref) + 1 {
		saved := row.links(layer)
		g.kept = g.appendMatched(g.kept[:0], saved, layer, rows)
		if len(g.kept) == len(saved) {
			g.setLinks(row.ref, layer, g.kept)
			continue
		}
		if g.needsSearch(len(g.kept), len(saved)) {
			newRole = weak
		}
		g.candidates = g.candidates[:0]
		for _, i := range saved {
			if i < uint32(len(rows)) && rows[i].ref == noRef {
				g.candidates = g.appendMatched(g.candidates, rows[i].links(layer), layer, rows)
			}
		}
		g.mend(row.ref, layer, g.candidates, len(saved))
	}
	g.assign(row.ref, newRole)
}

// appendMatched appends the vectors of a layer that saved links lead to.
func (g *graph) appendMatched(refs []Ref, saved []uint32, layer int, rows []savedRow) []Ref {
	for _, i := range saved {
		matched := i < uint32(len(rows)) && rows[i].ref != noRef
		if matched && (layer == 0 || g.level(rows[i].ref) >= layer) {
			refs = append(refs, rows[i].ref)
		}
	}
	return refs
}
