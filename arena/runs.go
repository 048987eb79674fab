package arena

// runs is a set of granules of one chunk. The pool's lock guards it.
type runs struct {
	chunk      *chunk
	index      *runIndex
	bits       bitmap
	longest    int   // granules
	prev, next *runs // in the index
}

// runIndex lists the sets of all chunks by the length of their longest run.
type runIndex struct {
	heads  [chunkGrains + 1]*runs
	filled bitmap // bit i says that heads[i+1] is not nil
}

// find returns the set whose longest run fits n granules most closely, or nil.
func (x *runIndex) find(n int) *runs {
	if i := x.filled.next(n-1, true); i < chunkGrains {
		return x.heads[i+1]
	}
	return nil
}

// bestFit returns where the shortest run of at least n granules begins. There must be one.
func (s *runs) bestFit(n int) int {
	best, length := 0, chunkGrains+1
	for at := s.bits.next(0, true); at < chunkGrains && length > n; {
		end := s.bits.next(at, false)
		if end-at >= n && end-at < length {
			best, length = at, end-at
		}
		at = s.bits.next(end, true)
	}
	return best
}

// around returns the length that the run through at..at+n has if those granules are in the set.
func (s *runs) around(at, n int) int { return s.bits.next(at+n, false) - s.bits.runStart(at) }

func (s *runs) add(at, n int) {
	s.bits.set(at, n)
	s.setLongest(max(s.longest, s.around(at, n)))
}

// remove takes granules out of the set, which need not have all of them.
func (s *runs) remove(at, n int) {
	s.bits.clear(at, n)
	if s.around(at, n) < s.longest {
		return
	}
	longest := 0
	for at := s.bits.next(0, true); at < chunkGrains && longest < s.longest; {
		end := s.bits.next(at, false)
		longest = max(longest, end-at)
		at = s.bits.next(end, true)
	}
	s.setLongest(longest)
}

// setLongest moves the set to its list in the index. An empty set is in none.
func (s *runs) setLongest(n int) {
	if n == s.longest {
		return
	}
	if s.longest > 0 {
		s.unlink()
	}
	s.longest = n
	if n == 0 {
		return
	}
	s.prev, s.next = nil, s.index.heads[n]
	if s.next != nil {
		s.next.prev = s
	}
	s.index.heads[n] = s
	s.index.filled.set(n-1, 1)
}

func (s *runs) unlink() {
	if s.prev != nil {
		s.prev.next = s.next
	} else {
		s.index.heads[s.longest] = s.next
	}
	if s.next != nil {
		s.next.prev = s.prev
	}
	if s.index.heads[s.longest] == nil {
		s.index.filled.clear(s.longest-1, 1)
	}
}
