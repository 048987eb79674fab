package strings

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

// setOptions are parsed options; expire is the time as it was given, and operand is
// what the value is compared with.
type setOptions struct {
	flags   core.SetFlags
	expire  []byte
	operand []byte
	held    bool // the comparison held on the primary and is not repeated
}

// parseSetOptions reads the options of SET, GETEX or MSETEX. It reports false for
// a syntax error. Times are not looked at yet: see expireTime.
func parseSetOptions(c *core.Ctx, args [][]byte, in core.SetCommands) (o setOptions, ok bool) {
	for i := 0; i < len(args); i++ {
		f := core.SetOption(args[i], o.flags, in)
		if f == 0 && core.FromPrimary(c) && o.flags&core.OptExpiry != 0 && core.EqualFold(args[i], "pxat") {
			// Redis 8.8 and Valkey replicate EX 1 EX 2 as EX 1 PXAT time.
			f, o.flags = core.OptPXAT, o.flags&^core.OptExpiry
		}
		// Redis 8.8 has accepted and replicated NX or XX after a comparison.
		conflicts := f&(core.OptNX|core.OptXX) != 0 && o.flags&core.OptCompare != 0 && !core.FromPrimary(c)
		if f == 0 || conflicts {
			return o, false
		}
		if f&(core.OptExpiry|core.OptCompare) != 0 {
			if i++; i == len(args) {
				return o, false
			}
			if f&core.OptExpiry != 0 {
				o.expire = args[i]
			} else {
				o.operand = args[i]
			}
		}
		o.flags |= f
	}
	return o, true
}

// expireTime turns the time of the options into unix milliseconds; 0 if they
// have none. ok is false after an error was replied.
func expireTime(c *core.Ctx, o setOptions) (at int64, ok bool) {
	if o.flags&core.OptExpiry == 0 {
		return 0, true
	}
	at, ok = resp.ParseInt(o.expire)
	if !ok {
		c.W.Error(resp.ErrNotInteger)
		return 0, false
	}
	if at <= 0 || o.flags&core.OptSeconds != 0 && at > math.MaxInt64/1000 {
		return 0, core.BadExpire(c)
	}
	if o.flags&core.OptSeconds != 0 {
		at *= 1000
	}
	if o.flags&core.OptRelative != 0 {
		if at > math.MaxInt64-c.Now {
			return 0, core.BadExpire(c)
		}
		at += c.Now
	}
	return at, true
}

// setAccess returns the flags of the key of SET, which depend on its options.
func setAccess(args [][]byte) core.KeyFlags {
	flags := core.KeyOW | core.KeyUpdate
	for _, a := range args[3:] {
		if core.EqualFold(a, "get") {
			return core.KeyRW | core.KeyAccess | core.KeyUpdate
		}
		if comparison(a) != 0 {
			flags = core.KeyRW | core.KeyUpdate
		}
	}
	return flags
}
