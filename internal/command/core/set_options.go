package core

// SetFlags are the options of SET, GETEX and MSETEX.
type SetFlags uint16

const (
	OptNX SetFlags = 1 << iota
	OptXX
	OptGet
	OptKeepTTL
	OptPersist
	OptEX   // seconds from now
	OptPX   // milliseconds from now
	OptEXAT // unix seconds
	OptPXAT // unix milliseconds
	OptIfEq
	OptIfNe
	OptIfDigestEq
	OptIfDigestNe

	OptCompare  = OptIfEq | OptIfNe | OptIfDigestEq | OptIfDigestNe
	OptExpiry   = OptEX | OptPX | OptEXAT | OptPXAT
	OptSeconds  = OptEX | OptEXAT
	OptRelative = OptEX | OptPX
)

// SetCommands is a set of the commands that share these options.
type SetCommands uint8

const (
	InSet SetCommands = 1 << iota
	InGetex
	InMsetex
)

// setWords are the options by name with what they do not go together with. An
// option may be repeated; the last time counts.
var setWords = [...]struct {
	word     string
	flag     SetFlags
	excludes SetFlags
	in       SetCommands
}{
	{"ex", OptEX, OptKeepTTL | OptPersist | OptExpiry&^OptEX, InSet | InGetex | InMsetex},
	{"px", OptPX, OptKeepTTL | OptPersist | OptExpiry&^OptPX, InSet | InGetex | InMsetex},
	{"nx", OptNX, OptXX, InSet | InMsetex},
	{"xx", OptXX, OptNX, InSet | InMsetex},
	{"get", OptGet, 0, InSet},
	{"keepttl", OptKeepTTL, OptPersist | OptExpiry, InSet | InMsetex},
	{"exat", OptEXAT, OptKeepTTL | OptPersist | OptExpiry&^OptEXAT, InSet | InGetex | InMsetex},
	{"pxat", OptPXAT, OptKeepTTL | OptPersist | OptExpiry&^OptPXAT, InSet | InGetex | InMsetex},
	{"persist", OptPersist, OptKeepTTL | OptExpiry, InGetex},
	{"ifeq", OptIfEq, OptNX | OptXX | OptCompare&^OptIfEq, InSet},
	{"ifne", OptIfNe, OptNX | OptXX | OptCompare&^OptIfNe, InSet},
	{"ifdeq", OptIfDigestEq, OptNX | OptXX | OptCompare&^OptIfDigestEq, InSet},
	{"ifdne", OptIfDigestNe, OptNX | OptXX | OptCompare&^OptIfDigestNe, InSet},
}

// SetOption finds one option; 0 if there is none of that name or it does not
// go together with those seen so far.
func SetOption(arg []byte, seen SetFlags, in SetCommands) SetFlags {
	for i := range setWords {
		w := &setWords[i]
		if len(arg) == len(w.word) && EqualFold(arg, w.word) {
			if w.in&in == 0 || seen&w.excludes != 0 {
				return 0
			}
			return w.flag
		}
	}
	return 0
}
