package lua

// Prologue has reusable memory for the closures that a script's main function creates. Libraries such as BullMQ define
// dozens of local functions in each script, and allocating them would take a tenth of its time.
//
// It holds only closures of the outermost block, whose variables live as long as the main function anyway.
type Prologue struct {
	main *Proto

	functions []Function
	upvalues  []upvalue
	pointers  []*upvalue
}

// The capacities of a Prologue's slices.
const (
	prologueFunctions = 64
	prologueUpvalues  = 96
	prologuePointers  = 256
)

// Reset prepares for a run of main, or for none if it is nil. No value of the previous run may be used afterwards.
func (g *Prologue) Reset(main *Proto) {
	clear(g.functions)
	clear(g.upvalues)
	clear(g.pointers)
	*g = Prologue{main: main, functions: g.functions[:0], upvalues: g.upvalues[:0], pointers: g.pointers[:0]}
}

// serves reports whether the function of f may use it for a closure of p. g may be nil.
func (g *Prologue) serves(f *frame, p *Proto) bool {
	n := len(p.Upvalues)
	return g != nil && p.TopLevel && f.fn.proto == g.main &&
		len(g.functions) < prologueFunctions && len(g.upvalues)+n <= prologueUpvalues && len(g.pointers)+n <= prologuePointers
}

// newFunction is the package's newFunction, after serves has agreed.
func (g *Prologue) newFunction(upvalues int) *Function {
	if g.functions == nil {
		g.functions = make([]Function, 0, prologueFunctions)
		g.upvalues = make([]upvalue, 0, prologueUpvalues)
		g.pointers = make([]*upvalue, 0, prologuePointers)
	}
	from := len(g.pointers)
	g.pointers = g.pointers[:from+upvalues]
	g.functions = g.functions[:len(g.functions)+1]
	fn := &g.functions[len(g.functions)-1]
	fn.upvalues = g.pointers[from:len(g.pointers):len(g.pointers)]
	return fn
}

// newUpvalue returns a zero upvalue for the function that newFunction has just returned, or one from the heap if g is nil.
func (g *Prologue) newUpvalue() *upvalue {
	if g == nil {
		return new(upvalue)
	}
	g.upvalues = g.upvalues[:len(g.upvalues)+1]
	return &g.upvalues[len(g.upvalues)-1]
}

// addTo counts what it keeps alive, which matters after a tail call of the main function. g may be nil.
func (g *Prologue) addTo(w *heapWalk) {
	if g == nil {
		return
	}
	for i := range g.functions {
		w.add(g.functions[i].Value())
	}
}
