package lua

import "unsafe"

// pollInterval is the work between two calls of Host.Poll. A unit of work takes about as long as one instruction.
const pollInterval = 8192

// Host is the program that runs scripts. Libraries find their own state through further methods of it.
type Host interface {
	// Poll is called regularly. If it returns an error, the script ends, whatever pcall or coroutines do.
	Poll() error
}

// Runtime runs scripts, one at a time. Set the exported fields before Run.
type Runtime struct {
	Host    Host
	Globals *Table
	Memory  *Memory
	// Reserver, if not nil, must agree before the script's data grows beyond freeCredit.
	Reserver Reserver
	// TextBlocks is the number of blocks that the script may still fill with short strings. That is faster than
	// allocating each, but one string keeps its whole block alive, which the memory limit does not see.
	TextBlocks int
	// Prologue may be set if no value of the script outlives its run.
	Prologue *Prologue
	// InHost is set while the server runs on behalf of the script. A panic is then not an error of the script.
	InHost bool

	stringMeta, stringMethods *Table

	main     State
	budget   int // work until the next poll
	checked  int // the budget at the last poll or Checkpoint
	credit   int // bytes that may be allocated until the next measurement
	withheld int // credit that needs a reservation
	held     int // see State.Hold
	nesting  int // see maxNesting
	text     []byte
	scratch  []byte

	compared comparison // see State.equalStrings
}

// SetStringMeta sets the metatable of all strings, which must be frozen.
func (rt *Runtime) SetStringMeta(meta *Table) {
	rt.stringMeta, rt.stringMethods = meta, meta.Get(eventIndex).Table()
}

// Run calls f with an empty main thread, and returns the error that it raises, or nil. Afterwards, rt refers to no value
// of the script.
func (rt *Runtime) Run(f func(L *State)) *Error {
	L := &rt.main
	if L.stack == nil {
		L.rt, L.status = rt, Active
		L.allocateStack()
	}
	rt.budget, rt.checked, rt.credit, rt.held, rt.nesting = pollInterval, pollInterval, rt.Memory.credit(), 0, 0
	rt.withheld = 0
	if rt.Reserver != nil && rt.credit > freeCredit {
		rt.withheld, rt.credit = rt.credit-freeCredit, freeCredit
		rt.Memory.liveCredit -= rt.withheld
	}
	failure := L.catch(func() { f(L) })
	rt.Memory.liveCredit += rt.withheld
	rt.Memory.spent = rt.Memory.Limit - rt.credit - rt.withheld
	rt.compared = comparison{}
	L.closeUpvalues(0)
	L.base, L.top, L.depth = 0, 0, 0
	if len(L.stack) > 1<<14 || cap(L.frames) > 1<<11 {
		L.stack, L.frames = nil, nil
		return failure
	}
	clear(L.stack[:L.used])
	clear(L.frames)
	L.used, L.frames = initialValues, L.frames[:initialFrames]
	return failure
}

// Host returns the host of the running script.
func (L *State) Host() Host { return L.rt.Host }

// Work counts work, and polls the host when enough has been done.
func (L *State) Work(units int) {
	if L.rt.budget -= units; L.rt.budget < 0 {
		L.poll()
	}
}

// WorkOn counts the work of comparing or hashing v, which matters if it is a long string.
func (L *State) WorkOn(v Value) {
	if v.isString() {
		L.Work(v.length() >> 4)
	}
}

// Checkpoint polls the host if more than the given work was done since the last poll or checkpoint.
func (L *State) Checkpoint(work int) {
	rt := L.rt
	if rt.checked-rt.budget > work {
		L.poll()
	}
	rt.checked = rt.budget
}

func (L *State) poll() {
	rt := L.rt
	rt.budget, rt.checked, rt.InHost = pollInterval, pollInterval, true
	err := rt.Host.Poll()
	rt.InHost = false
	if err != nil {
		L.Abort(err)
	}
}

const (
	// maxSharedText is the longest string that shares a block with others.
	maxSharedText = 128
	textBlockSize = 2048
)

// singleBytes holds the strings of length 1.
var singleBytes = func() (all [256]byte) {
	for i := range all {
		all[i] = byte(i)
	}
	return all
}()

// NewString returns a copy of b as a string.
func (L *State) NewString(b []byte) Value {
	if len(b) == 1 {
		return Value{p: unsafe.Pointer(&singleBytes[b[0]]), n: 1<<32 | uint64(TypeString)}
	}
	L.charge(len(b) + 8)
	rt := L.rt
	if len(b) > maxSharedText || rt.TextBlocks == 0 {
		return String(string(b))
	}
	if cap(rt.text)-len(rt.text) < len(b) {
		rt.text = make([]byte, 0, textBlockSize)
		rt.TextBlocks--
	}
	start := len(rt.text)
	rt.text = rt.text[:start+len(b)]
	copy(rt.text[start:], b)
	return adopt(rt.text[start:])
}

// Copy is NewString for a part of another string, which would otherwise keep all of that in memory.
func (L *State) Copy(part string) Value {
	return L.NewString(unsafe.Slice(unsafe.StringData(part), len(part)))
}

// Built returns s, which starts a buffer of the given capacity, as a string. The memory limit counts only the length of a
// string, so s is copied if much of the buffer is unused.
func (L *State) Built(s string, capacity int) Value {
	if capacity-len(s) > len(s)/4+16 {
		return L.Copy(s)
	}
	return String(s)
}

// adopt returns b, which must never change again, as a string.
func adopt(b []byte) Value { return String(unsafe.String(unsafe.SliceData(b), len(b))) }
