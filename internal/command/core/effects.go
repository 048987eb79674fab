package core

import (
	"slices"
	"strconv"

	"clusternode/internal/sys/bufpool"
)

// Effects are what commands did, as commands that do the same to a copy of the
// data: for replicas and the append-only file. They are encoded as they arise, one
// behind the other, and taken by the executor before it gives the locks back.
//
// A unit is what takes effect at once: a command with what it found expired, or a
// whole transaction. If it has several commands they stand between MULTI and EXEC.
// Within a unit, the commands that a handler emits come first, in order, and its
// own command last, as in Redis 7.
//
// While nobody wants them (Wanted), they cost a test of a bool.
type Effects struct {
	wanted bool
	own    ownForm // of the command under way
	forced bool    // its own command goes even if it changed nothing

	buf         []byte
	first, last int    // databases of the first and the last command in buf
	unitAt      int    // where the unit begins in buf
	unit        int    // commands of the unit so far
	rewritten   []byte // what Rewrite encoded
	ownLong     Long   // of that
	long        Long   // of buf
}

// Long is an argument of an effect that is too long to be copied: the server has it elsewhere.
type Long struct {
	Bytes any // nil: there is none
	At    int // where it belongs
}

// ownForm is the form in which the command under way becomes an effect.
type ownForm uint8

const (
	ownVerbatim  ownForm = iota
	ownRewritten         // as Rewrite said
	ownNothing
)

// Begin is called before a command runs; wanted tells whether somebody wants its
// effects.
func (e *Effects) Begin(wanted bool) {
	e.wanted = wanted
	if wanted {
		e.own, e.forced, e.rewritten, e.ownLong = ownVerbatim, false, e.rewritten[:0], Long{}
	}
}

// Wanted reports whether somebody wants the effects of the command under way.
func (e *Effects) Wanted() bool { return e.wanted }

// Add appends an effect in a database: a command and its arguments.
func (e *Effects) Add(db int, args ...[]byte) {
	e.reach(db)
	e.buf = AppendCommand(e.buf, args)
}

// reach begins the unit if there is none, and selects the database.
func (e *Effects) reach(db int) {
	if e.unit == 0 {
		e.unitAt = len(e.buf)
	}
	switch {
	case len(e.buf) == 0:
		e.first = db
	case e.last != db: // behind MULTI, as Redis 7.2 has it
		e.buf = appendSelect(e.buf, db)
	}
	e.last = db
	e.unit++
}

// End is called when a command has run that changed something, or not, in a
// database; args are the command as it came.
func (e *Effects) End(db int, args [][]byte, changed bool) {
	if !changed && !e.forced {
		return
	}
	switch e.own {
	case ownVerbatim:
		e.Add(db, args...)
	case ownRewritten:
		e.reach(db)
		if e.ownLong.Bytes != nil {
			e.long = Long{e.ownLong.Bytes, len(e.buf) + e.ownLong.At}
		}
		e.buf = append(roomFor(e.buf, len(e.rewritten)), e.rewritten...)
	}
}

var (
	multiCommand = []byte("*1\r\n$5\r\nMULTI\r\n")
	execCommand  = []byte("*1\r\n$4\r\nEXEC\r\n")
)

// EndUnit ends what takes effect at once.
func (e *Effects) EndUnit() {
	if e.unit > 1 {
		e.long.At += len(multiCommand) // it is in the last command of all
		e.buf = append(slices.Insert(e.buf, e.unitAt, multiCommand...), execCommand...)
	}
	e.unit = 0
}

// keptEffects is how many bytes of room stay between two batches.
const keptEffects = 64 << 10

// Take returns the units so far, nil if there are none, with the databases in which
// the first and the last command run. The bytes are valid until the next Add.
func (e *Effects) Take() (first, last int, units []byte) {
	units = e.buf
	e.buf = e.buf[:0]
	if cap(e.buf) > keptEffects {
		e.buf = nil
	}
	if cap(e.rewritten) > keptEffects {
		bufpool.Put(e.rewritten)
		e.rewritten = nil
	}
	return e.first, e.last, units
}

// Recycle takes back the result of Take, which the caller does not use any more.
func (e *Effects) Recycle(units []byte) {
	if cap(units) > keptEffects {
		bufpool.Put(units)
	}
}

// TakeLong returns the long argument of what Take returns. There is one at most: the command that
// has it runs alone.
func (e *Effects) TakeLong() Long {
	long := e.long
	e.long = Long{}
	return long
}

// Any reports whether there is something to take.
func (e *Effects) Any() bool { return len(e.buf) > 0 }

// AppendCommand appends a command as clients send it. Nothing else may refer to b.
func AppendCommand(b []byte, args [][]byte) []byte {
	size := 0
	for _, a := range args {
		size += len(a) + len("$4294967296\r\n\r\n")
	}
	b = appendHead(roomFor(b, size), '*', len(args))
	for _, a := range args {
		switch n := len(a); { // most arguments are short, and do not need strconv
		case n < 10:
			b = append(b, '$', '0'+byte(n), '\r', '\n')
		case n < 100:
			b = append(b, '$', '0'+byte(n/10), '0'+byte(n%10), '\r', '\n')
		case n < 1000:
			b = append(b, '$', '0'+byte(n/100), '0'+byte(n/10%10), '0'+byte(n%10), '\r', '\n')
		default:
			b = appendHead(b, '$', n)
		}
		b = append(append(b, a...), '\r', '\n')
	}
	return b
}

// AppendBulk appends arg to b as a RESP bulk string.
func AppendBulk(b, arg []byte) []byte {
	b = appendHead(b, '$', len(arg))
	return append(append(b, arg...), '\r', '\n')
}

// framingRoom is enough for the lengths and line ends around an argument, short arguments behind it, MULTI and EXEC.
const framingRoom = 256

// roomFor prepares b for n more bytes and their framing. Nothing else may refer to b.
func roomFor(b []byte, n int) []byte { return bufpool.Reserve(b, n+framingRoom) }

func appendHead(b []byte, kind byte, n int) []byte {
	if n < 10 {
		return append(b, kind, '0'+byte(n), '\r', '\n')
	}
	if n < 100 {
		return append(b, kind, '0'+byte(n/10), '0'+byte(n%10), '\r', '\n')
	}
	return append(strconv.AppendInt(append(b, kind), int64(n), 10), '\r', '\n')
}

func appendSelect(b []byte, db int) []byte {
	var num [20]byte
	return AppendCommand(b, [][]byte{[]byte("SELECT"), strconv.AppendInt(num[:0], int64(db), 10)})
}

// Propagates reports whether the effects of the command are wanted: handlers ask
// before they do work for them.
func (c *Ctx) Propagates() bool { return c.Effects.wanted }

// Propagate emits an effect beside the command's own, in front of it.
func (c *Ctx) Propagate(db int, args ...[]byte) {
	if c.Effects.wanted {
		c.Effects.Add(db, args...)
	}
}

// Rewrite says in which form the command itself becomes an effect, if it changes
// something. Called more than once, the last one counts.
func (c *Ctx) Rewrite(args ...[]byte) {
	if e := &c.Effects; e.wanted {
		e.own = ownRewritten
		e.rewritten = AppendCommand(e.rewritten[:0], args)
	}
}

// RewriteHead is Rewrite in pieces: the form has n arguments, which RewriteArg adds.
func (c *Ctx) RewriteHead(n int) {
	if e := &c.Effects; e.wanted {
		e.own = ownRewritten
		e.rewritten = appendHead(e.rewritten[:0], '*', n)
	}
}

// RewriteArg adds an argument to the form that RewriteHead began.
func (c *Ctx) RewriteArg(arg []byte) {
	if e := &c.Effects; e.wanted {
		e.rewritten = AppendBulk(roomFor(e.rewritten, len(arg)), arg)
	}
}

// rewriteLong is RewriteArg for an argument of size bytes that lies elsewhere.
func (c *Ctx) rewriteLong(size int, bytes any) {
	e := &c.Effects
	e.rewritten = appendHead(e.rewritten, '$', size)
	e.ownLong = Long{bytes, len(e.rewritten)}
	e.rewritten = append(e.rewritten, '\r', '\n')
}

// ArgEdit is an argument that stands in the place of another one.
type ArgEdit struct {
	At   int
	Arg  []byte
	Drop bool // the argument is left out
}

// RewriteArgs is Rewrite with the arguments that came, some of them edited, in
// ascending order. Edits behind the last argument are added.
func (c *Ctx) RewriteArgs(edits ...ArgEdit) {
	if !c.Effects.wanted {
		return
	}
	n := max(len(c.Args), edits[len(edits)-1].At+1)
	for _, e := range edits {
		if e.Drop {
			n--
		}
	}
	c.RewriteHead(n)
	for i, a := range c.Args {
		e := ArgEdit{Arg: a}
		if len(edits) > 0 && edits[0].At == i {
			e, edits = edits[0], edits[1:]
		}
		if !e.Drop {
			c.RewriteArg(e.Arg)
		}
	}
	for _, e := range edits {
		c.RewriteArg(e.Arg)
	}
}

// PropagateHead is Propagate in pieces: the effect has n arguments, which
// PropagateArg adds.
func (c *Ctx) PropagateHead(db, n int) {
	if e := &c.Effects; e.wanted {
		e.reach(db)
		e.buf = appendHead(e.buf, '*', n)
	}
}

// PropagateArg adds an argument to the effect that PropagateHead began.
func (c *Ctx) PropagateArg(arg []byte) {
	if e := &c.Effects; e.wanted {
		e.buf = AppendBulk(roomFor(e.buf, len(arg)), arg)
	}
}

// PropagateNothing says that the command itself is no effect: what it did was
// emitted with Propagate, or concerns this node alone.
func (c *Ctx) PropagateNothing() { c.Effects.own = ownNothing }

// ForcePropagate makes the command an effect even if it changes nothing here.
func (c *Ctx) ForcePropagate() { c.Effects.forced = true }

// Size grows with each effect until Take.
func (e *Effects) Size() int { return len(e.buf) }
