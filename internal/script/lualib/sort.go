package lualib

import lua "github.com/yuin/gopher-lua"

// sorter is a median-of-three quicksort. It is not stable, and scripts see the
// order of equal elements, so it must compare the same pairs as Lua 5.1 does.
type sorter struct {
	env     *Env
	state   *lua.LState
	compare *lua.LFunction // nil for the < operator
	// values holds t[0] to t[#t+1]. An inconsistent comparison function is
	// called with the outer two before it is detected.
	values []lua.LValue
}

func (e *Env) tableSort(L *lua.LState) int {
	const valueSize = 16
	t := CheckTable(L, 1)
	s := sorter{env: e, state: L}
	if L.Get(2) != lua.LNil {
		s.compare = CheckFunction(L, 2)
	}
	length := Len(Contents(t))
	if length < 2 {
		return 0
	}
	CheckWritable(L, t)
	e.allocate(length * valueSize)
	e.hold(length * valueSize)
	defer e.hold(-length * valueSize)
	s.values = make([]lua.LValue, length+2)
	for i := range s.values {
		e.charge(1)
		s.values[i] = GetInt(t, i)
	}
	s.sort(1, length)
	for i := 1; i <= length; i++ {
		e.charge(1)
		SetInt(t, i, s.values[i])
	}
	if displaced := s.values[length+1]; displaced != lua.LNil {
		SetInt(t, length+1, displaced)
	}
	return 0
}

// sort sorts the inclusive range. It recurses only into the smaller part.
func (s *sorter) sort(low, high int) {
	for high-low >= 3 {
		if pivot := s.partition(low, high); pivot-low < high-pivot {
			s.sort(low, pivot-1)
			low = pivot + 1
		} else {
			s.sort(pivot+1, high)
			high = pivot - 1
		}
	}
	switch high - low {
	case 1:
		s.orderTwo(low, high)
	case 2:
		s.orderThree(low, low+1, high)
	}
}

// partition returns the final index of the pivot.
func (s *sorter) partition(low, high int) int {
	middle, pivot := (low+high)/2, high-1
	s.orderThree(low, middle, high)
	s.swap(middle, pivot)
	for left, right := low+1, pivot-1; ; left, right = left+1, right-1 {
		for ; s.less(left, pivot); left++ {
			s.checkConsistent(left <= high)
		}
		for ; s.less(pivot, right); right-- {
			s.checkConsistent(right >= low)
		}
		if left > right {
			s.swap(left, pivot)
			return left
		}
		s.swap(left, right)
	}
}

func (s *sorter) checkConsistent(inRange bool) {
	if !inRange {
		Errorf(s.state, "invalid order function for sorting")
	}
}

func (s *sorter) orderThree(i, j, k int) {
	s.orderTwo(i, k)
	if !s.orderTwo(i, j) {
		s.orderTwo(j, k)
	}
}

func (s *sorter) orderTwo(i, j int) (swapped bool) {
	if swapped = s.less(j, i); swapped {
		s.swap(i, j)
	}
	return swapped
}

func (s *sorter) swap(i, j int) { s.values[i], s.values[j] = s.values[j], s.values[i] }

func (s *sorter) less(i, j int) bool {
	L, a, b := s.state, s.values[i], s.values[j]
	if s.compare != nil {
		return lua.LVAsBool(s.env.call(L, s.compare, a, b))
	}
	switch a := a.(type) {
	case lua.LNumber:
		if b, ok := b.(lua.LNumber); ok {
			s.env.charge(1)
			return a < b
		}
	case lua.LString:
		if b, ok := b.(lua.LString); ok {
			s.env.charge(1 + len(a)/16)
			return a < b
		}
	}
	if a.Type() != b.Type() {
		raise(L, "attempt to compare "+a.Type().String()+" with "+b.Type().String())
	}
	method := L.GetMetaField(a, "__lt")
	if method == lua.LNil || method != L.GetMetaField(b, "__lt") {
		raise(L, "attempt to compare two "+a.Type().String()+" values")
	}
	return lua.LVAsBool(s.env.call(L, method, a, b))
}
