package luaflow

// kinds is the set of things that a value may be.
type kinds uint16

const (
	other     kinds = 1 << iota // anything that is not followed
	literal                     // the string constant value.text
	key                         // an element of KEYS, or nil
	keyTable                    // KEYS
	api                         // the table "redis"
	caller                      // redis.call or redis.pcall
	unpacker                    // unpack
	walker                      // pairs or ipairs
	traversal                   // the function that pairs or ipairs returns
)

// value describes the contents of a register or an upvalue. The zero value is that of unreachable code.
type value struct {
	kinds kinds
	text  int32 // an index into analysis.texts
}

var unknown = value{kinds: other}

// join describes a value that is either v or w.
func (v value) join(w value) value {
	both := v.kinds | w.kinds
	if v.kinds&w.kinds&literal != 0 && v.text != w.text {
		both |= other
	}
	if both&other != 0 {
		return value{kinds: both &^ literal}
	}
	return value{both, max(v.text, w.text)}
}

// register is the state of a register before an instruction.
type register struct {
	value
	captured bool // a closure may share it
}

// merge joins the registers of another path into those at a jump target, and reports whether they changed.
func merge(into, from []register) (changed bool) {
	for i, r := range from {
		joined := register{into[i].join(r.value), into[i].captured || r.captured}
		changed = changed || joined != into[i]
		into[i] = joined
	}
	return changed
}
