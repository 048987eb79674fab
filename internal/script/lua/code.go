package lua

import "unsafe"

// Op is the operation of an instruction.
type Op uint8

// In these descriptions, A, B and C are registers unless the text says otherwise, and K[n] is a constant. A jump skips X
// instructions. A conditional jump is taken if its condition, as 0 or 1, equals C. Only the instructions that end a loop
// jump backwards, and only they and calls count towards the next poll.
//
// A count of values is stored plus 1. The operand 0 means all values up to the top of the stack.
const (
	OpNone       Op = iota // the first and the last instruction of a function, which never run
	OpMove                 // A = B
	OpConstant             // A = K[X]
	OpNil                  // the registers from A to B = nil
	OpBool                 // A = (B != 0), and jump
	OpGetUpvalue           // A = upvalue B
	OpGetGlobal            // A = global K[X]
	OpGetField             // A = B[K[X]], for a short string
	OpGetInt               // A = B[X]
	OpGetTable             // A = B[C]
	OpSelf                 // A+1 = B; A = B[K[X]]
	OpNewTable             // A = a table with room for X elements and for 2^(B-1) fields, or none if B is 0
	OpClosure              // A = a closure of Functions[X]
	OpAdd                  // A = B + C, and likewise up to OpPower
	OpSubtract
	OpMultiply
	OpDivide
	OpModulo
	OpPower
	OpAddK // A = B + K[X] for a number, and likewise up to OpPowerK; if C is 1, the source has the constant first
	OpSubtractK
	OpMultiplyK
	OpDivideK
	OpModuloK
	OpPowerK
	OpNegate // A = -B
	OpNot    // A = not B
	OpLength // A = #B
	OpConcat // A = B .. B+1 .. and so on up to C
	OpVararg // B values from A on = ...

	OpSetUpvalue // upvalue B = A
	OpSetGlobal  // global K[X] = A
	OpSetField   // A[K[X]] = C, for a short string
	OpSetTable   // A[B] = C
	OpSetList    // A[X+1], A[X+2] and so on = B values from A+1 on
	OpClose      // detach closures from the registers from A on

	OpJump
	OpTest          // jump if B
	OpTestSet       // jump if B, and then also A = B
	OpEqual         // jump if A == B
	OpLess          // jump if A < B
	OpLessEqual     // jump if A <= B
	OpEqualK        // jump if A == K[B]
	OpLessK         // jump if A < K[B] for a number, and likewise up to OpGreaterEqualK
	OpLessEqualK    // <=
	OpGreaterK      // >
	OpGreaterEqualK // >=
	OpForPrepare    // check the counter A, the limit A+1 and the step A+2, and jump to OpFor
	OpIterPrepare   // choose how to call the iterator A with the state A+1 and the control value A+2, and jump to OpIterate
	OpLoop          // jump backwards
	OpFor           // advance the counter; within the limit, copy it to A+3 and jump backwards
	OpIterate       // store C results of the iterator from A+3 on; unless the first is nil, jump backwards

	OpCall     // C values from A on = A(B values from A+1 on)
	OpTailCall // like OpCall, and an OpReturn follows for the case that A is a Go function
	OpReturn   // return B values from A on
)

// MaxFieldName is the length of the longest constant of OpGetField and OpSetField.
const MaxFieldName = 64

// Instruction is an operation with its operands.
type Instruction struct {
	Op      Op
	A, B, C uint8
	X       int32
}

// skip returns the instruction n positions further on. The compiler guarantees that it exists.
func (i *Instruction) skip(n int32) *Instruction {
	return (*Instruction)(unsafe.Add(unsafe.Pointer(i), int(n)*int(unsafe.Sizeof(*i))))
}

// Chunk describes the source of functions.
type Chunk struct {
	Name      string // such as "@user_script"
	ShortName string // as in error messages
	Size      int    // estimated bytes of all its functions
}

// Proto is a compiled function. It is immutable. The machine trusts its operands, so only the compiler may create one.
type Proto struct {
	Code      []Instruction
	Constants []Value // strings have their hash
	Registers int     // at most 255
	Params    int
	Vararg    bool
	NeedsArg  bool // the register after the parameters is Lua 5.0's table "arg"
	TopLevel  bool // it is defined in the outermost block of its chunk
	Upvalues  []Capture
	Functions []*Proto

	// For error messages.
	Chunk  *Chunk
	Lines  []int32 // of each instruction
	Locals []Local // in the order of declaration
}

// Capture says where a new closure finds one of its upvalues.
type Capture struct {
	Name  string
	Local bool // Index is a register of the enclosing function, and not one of its upvalues
	Index uint8
}

// Local is a local variable, which is in scope for the instructions from Start and before End.
type Local struct {
	Name       string
	Start, End int32
	Register   uint8
}

// cost is the work that a call counts for, apart from its loops.
func (p *Proto) cost() int { return min(len(p.Code), 256) }

// position returns the index of an instruction of p.
func (p *Proto) position(i *Instruction) int {
	return int((uintptr(unsafe.Pointer(i)) - uintptr(unsafe.Pointer(&p.Code[0]))) / unsafe.Sizeof(*i))
}

// constants points to the first constant of a function.
type constants struct{ first unsafe.Pointer }

func (p *Proto) constants() constants {
	return constants{unsafe.Pointer(unsafe.SliceData(p.Constants))}
}

func (k constants) at(n int32) *Value { return (*Value)(unsafe.Add(k.first, int(n)*valueSize)) }
