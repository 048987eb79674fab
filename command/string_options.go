package command

import (
	"math"

	"clusternode/resp"
)

// setFlags are the options of SET, GETEX and MSETEX.
type setFlags uint16

const (
	optNX setFlags = 1 << iota
	optXX
	optGet
	optKeepTTL
	optPersist
	optEX   // seconds from now
	optPX   // milliseconds from now
	optEXAT // unix seconds
	optPXAT // unix milliseconds
	optIfEq
	optIfNe
	optIfDigestEq
	optIfDigestNe

	optCompare  = optIfEq | optIfNe | optIfDigestEq | optIfDigestNe
	optExpiry   = optEX | optPX | optEXAT | optPXAT
	optSeconds  = optEX | optEXAT
	optRelative = optEX | optPX
)

// setOptions are parsed options; expire is the time as it was given, and operand is
// what the value is compared with.
type setOptions struct {
	flags   setFlags
	expire  []byte
	operand []byte
	held    bool // the comparison held on the primary and is not repeated
}

// setCommands is a set of the commands that share these options.
type setCommands uint8

const (
	inSet setCommands = 1 << iota
	inGetex
	inMsetex
)

// setWords are the options by name with what they do not go together with. An
// option may be repeated; the last time counts. As in Redis 8.8, NX and XX may
// follow a comparison, but not precede it.
var setWords = [...]struct {
	word     string
	flag     setFlags
	excludes setFlags
	in       setCommands
}{
	{"ex", optEX, optKeepTTL | optPersist | optExpiry&^optEX, inSet | inGetex | inMsetex},
	{"px", optPX, optKeepTTL | optPersist | optExpiry&^optPX, inSet | inGetex | inMsetex},
	{"nx", optNX, optXX, inSet | inMsetex},
	{"xx", optXX, optNX, inSet | inMsetex},
	{"get", optGet, 0, inSet},
	{"keepttl", optKeepTTL, optPersist | optExpiry, inSet | inMsetex},
	{"exat", optEXAT, optKeepTTL | optPersist | optExpiry&^optEXAT, inSet | inGetex | inMsetex},
	{"pxat", optPXAT, optKeepTTL | optPersist | optExpiry&^optPXAT, inSet | inGetex | inMsetex},
	{"persist", optPersist, optKeepTTL | optExpiry, inGetex},
	{"ifeq", optIfEq, optNX | optXX | optCompare&^optIfEq, inSet},
	{"ifne", optIfNe, optNX | optXX | optCompare&^optIfNe, inSet},
	{"ifdeq", optIfDigestEq, optNX | optXX | optCompare&^optIfDigestEq, inSet},
	{"ifdne", optIfDigestNe, optNX | optXX | optCompare&^optIfDigestNe, inSet},
}

// parseSetOptions reads the options of SET, GETEX or MSETEX. It reports false for
// a syntax error. Times are not looked at yet: see expireTime.
func (c *Ctx) parseSetOptions(args [][]byte, in setCommands) (o setOptions, ok bool) {
	for i := 0; i < len(args); i++ {
		f := setOption(args[i], o.flags, in)
		if f == 0 && c.fromPrimary() && o.flags&optExpiry != 0 && equalFold(args[i], "pxat") {
			// Redis 8.8 and Valkey replicate EX 1 EX 2 as EX 1 PXAT time.
			f, o.flags = optPXAT, o.flags&^optExpiry
		}
		if f == 0 {
			return o, false
		}
		if f&(optExpiry|optCompare) != 0 {
			if i++; i == len(args) {
				return o, false
			}
			if f&optExpiry != 0 {
				o.expire = args[i]
			} else {
				o.operand = args[i]
			}
		}
		o.flags |= f
	}
	return o, true
}

// setOption finds one option; 0 if there is none of that name or it does not
// go together with those seen so far.
func setOption(arg []byte, seen setFlags, in setCommands) setFlags {
	for i := range setWords {
		w := &setWords[i]
		if len(arg) == len(w.word) && equalFold(arg, w.word) {
			if w.in&in == 0 || seen&w.excludes != 0 {
				return 0
			}
			return w.flag
		}
	}
	return 0
}

// expireTime turns the time of the options into unix milliseconds; 0 if they
// have none. ok is false after an error was replied.
func (c *Ctx) expireTime(o setOptions) (at int64, ok bool) {
	if o.flags&optExpiry == 0 {
		return 0, true
	}
	at, ok = resp.ParseInt(o.expire)
	if !ok {
		c.W.Error(resp.ErrNotInteger)
		return 0, false
	}
	if at <= 0 || o.flags&optSeconds != 0 && at > math.MaxInt64/1000 {
		return 0, c.badExpire()
	}
	if o.flags&optSeconds != 0 {
		at *= 1000
	}
	if o.flags&optRelative != 0 {
		if at > math.MaxInt64-c.Now {
			return 0, c.badExpire()
		}
		at += c.Now
	}
	return at, true
}

// badExpire replies that the expire time cannot be, and is false.
func (c *Ctx) badExpire() bool {
	c.W.Error(resp.InvalidExpire(c.Spec.FullName()))
	return false
}
