package segment

import (
	"errors"
	"math"

	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
)

// The unit of work is the copying of one posting.
const (
	// StepWork is the work of one step of a merge, which takes about a millisecond.
	StepWork     = 32 << 10
	termWork     = 8
	bytesPerWork = 64
)

// dropped is the new number of a deleted document.
const dropped = math.MaxUint32

var errCanceled = errors.New("the merge was canceled")

// A Merge copies the live documents of some parts into a sealed segment, in short steps. Between them
// the writer may delete and amend documents of those parts and change their deadlines, but not add any.
//
// The merge has a goroutine, which runs only during Step and Cancel. Unlike that of iter.Pull, it may
// be resumed by a goroutine that is locked to a thread.
type Merge struct {
	// Sources must be retained until the merge has ended.
	Sources []*Part

	def       *schema.Definition
	snapshots []*Part
	numbers   [][]uint32 // the new number of each document of each source
	result    *Part
	work      int
	err       error

	resume chan bool // false cancels
	paused chan bool // closed at the end
}

// NewMerge prepares a merge of between 1 and MaxDocs live documents.
func NewMerge(def *schema.Definition, allocator memory.Allocator, sources []*Part) *Merge {
	m := &Merge{Sources: sources, def: def, resume: make(chan bool), paused: make(chan bool)}
	m.result = &Part{Segment: &Segment{storage: newStorage(allocator), values: make([]blobColumn, len(def.Fields))}}
	for _, p := range sources {
		m.snapshots = append(m.snapshots, p.Snapshot())
	}
	go func() {
		defer close(m.paused)
		m.await()
		for _, phase := range []func(){m.renumber, m.copyColumns, m.buildTable, m.copyTerms, m.catchUp} {
			if m.err == nil {
				phase()
			}
		}
		if m.err != nil {
			m.result.Release()
			m.result = nil
		}
	}()
	return m
}

// Step continues the merge. It has ended when there is an error, or a result with one reference.
func (m *Merge) Step() (*Part, error) {
	m.resume <- true
	if <-m.paused {
		return nil, nil
	}
	return m.result, m.err
}

// Cancel ends an unfinished merge and frees its memory.
func (m *Merge) Cancel() {
	m.resume <- false
	<-m.paused
}

func (m *Merge) await() {
	if !<-m.resume {
		m.err = errCanceled
	}
}

// spend counts work, and waits for the next step if this one is used up.
func (m *Merge) spend(work int) {
	if m.work += work; m.work >= StepWork {
		m.pause()
	}
}

func (m *Merge) pause() {
	m.work = 0
	if m.err == nil {
		m.paused <- true
		m.await()
	}
}

// check records the first error, and reports whether the merge goes on.
func (m *Merge) check(err error) bool {
	if m.err == nil {
		m.err = err
	}
	return m.err == nil
}

func (m *Merge) renumber() {
	r := m.result
	for _, p := range m.snapshots {
		numbers := make([]uint32, p.Docs)
		for doc := range uint32(p.Docs) {
			numbers[doc] = dropped
			if p.IsLive(doc) {
				numbers[doc] = uint32(r.Docs)
				r.Docs++
				r.MaxScore = max(r.MaxScore, p.Score(doc))
				r.SetDeadline(numbers[doc], int64(p.deadlines.byDoc.get(doc)))
			}
			m.spend(1)
		}
		m.numbers = append(m.numbers, numbers)
		r.LiveLength += p.LiveLength
	}
}

// eachDoc visits the documents that are copied.
func (m *Merge) eachDoc(visit func(s *Segment, doc, number uint32)) {
	for i, p := range m.snapshots {
		for doc, number := range m.numbers[i] {
			if number != dropped && m.err == nil {
				visit(p.Segment, uint32(doc), number)
				m.spend(doc & 1)
			}
		}
	}
}

func (m *Merge) copyColumns() {
	r := m.result
	values := make([]uint64, r.Docs+1)
	for column := range intColumns {
		m.eachDoc(func(s *Segment, doc, number uint32) {
			if column == digestColumn || column == scoreColumn {
				s, doc = s.locate(doc)
			}
			values[number] = s.ints[column].at(doc)
		})
		var err error
		if r.ints[column], err = sealInts(r.storage, values[:r.Docs], 0, &r.Sizes.DocumentBytes); !m.check(err) {
			return
		}
	}
	r.keys = m.copyBlobs((*Segment).Key, values, &r.Sizes.DocumentBytes)
	r.fieldDigests = m.copyBlobs(func(s *Segment, doc uint32) []byte { return s.FieldDigests(doc) }, values, &r.Sizes.DocumentBytes)
	for field := 0; field < len(r.values) && m.err == nil; field++ {
		read := func(s *Segment, doc uint32) []byte { return s.Value(field, doc) }
		r.values[field] = m.copyBlobs(read, values, &r.Sizes.ValueBytes)
	}
	m.eachDoc(func(_ *Segment, _, number uint32) { r.liveBulk += r.bulk(number) })
}

func (m *Merge) copyBlobs(read func(*Segment, uint32) []byte, offsets []uint64, counter *int64) (c blobColumn) {
	r := m.result
	offsets[0] = 0
	m.eachDoc(func(s *Segment, doc, number uint32) { offsets[number+1] = offsets[number] + uint64(len(read(s, doc))) })
	size := offsets[r.Docs]
	var err error
	if c.offsets, err = sealInts(r.storage, offsets, size/uint64(r.Docs), counter); !m.check(err) || size == 0 {
		return c
	}
	if c.data, err = allocate[byte](r.storage, int(size), counter); m.check(err) {
		m.eachDoc(func(s *Segment, doc, number uint32) {
			m.spend(copy(c.data[offsets[number]:], read(s, doc)) / bytesPerWork)
		})
	}
	return c
}

func (m *Merge) buildTable() {
	r := m.result
	if !m.check(r.allocateTable(m.def)) {
		return
	}
	var hashes []uint32
	m.eachDoc(func(s *Segment, doc, number uint32) {
		hashes = s.appendHashes(hashes[:0], m.def, doc)
		for _, hash := range hashes {
			r.table.add(hash, number)
		}
		m.spend(len(hashes))
	})
}

// catchUp applies what has changed in the sources during the merge. It must not pause.
func (m *Merge) catchUp() {
	for i, p := range m.Sources {
		before, numbers := m.snapshots[i], m.numbers[i]
		if p.amended != nil {
			copied := 0
			if before.amended != nil {
				copied = before.amended.log.Docs
			}
			p.amended.replay(uint32(copied), numbers, m.result)
		}
		for _, doc := range p.deleted[len(before.deleted):] {
			m.result.Delete(numbers[doc])
		}
		for n, page := range p.deadlines.byDoc.list {
			if old := before.deadlines.byDoc.list; page == nil || n < len(old) && old[n] == page {
				continue
			}
			for at, number := range numbers[n*pageWords : min((n+1)*pageWords, len(numbers))] {
				if number != dropped {
					m.result.SetDeadline(number, int64(page[at]))
				}
			}
		}
	}
}
