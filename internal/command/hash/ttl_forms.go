package hash

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

// Redis 8.8 takes the options of the hash field TTL commands before or after the
// fields, and Valkey takes repeated ones. Both replicate them as they came. The
// functions here reduce such a command to the form of Redis 8.0, which is also the
// form that is replicated. A command that is valid in no form is left unchanged and
// gets the error of Redis 8.0.

// cutFields separates "FIELDS numfields ..." from the options around it. Each field
// takes width arguments. ok is false if there is no such list.
func cutFields(args [][]byte, width int) (before, list, after [][]byte, ok bool) {
	at := slices.IndexFunc(args, func(a []byte) bool { return core.EqualFold(a, "fields") })
	if at < 0 || at+1 == len(args) {
		return nil, nil, nil, false
	}
	n, ok := resp.ParseInt(args[at+1])
	if !ok || n < 1 || n > int64((len(args)-at-2)/width) {
		return nil, nil, nil, false
	}
	end := at + 2 + int(n)*width
	return args[:at:at], args[at:end], args[end:], true
}

// hexpireArgs splits what follows the time of HEXPIRE into the condition, its words
// and the list of fields.
func hexpireArgs(args [][]byte) (cond core.ExpireCondition, words, list [][]byte) {
	if before, list, after, ok := cutFields(args, 1); ok {
		words := append(before, after...)
		if cond, problem := core.ParseExpireCondition(words); problem == "" {
			return cond, words, list
		}
	}
	if cond, problem := core.ParseExpireCondition(args[:1]); problem == "" {
		return cond, args[:1], args[1:]
	}
	return cond, nil, args
}

// hgetexArgs returns what follows the key of HGETEX, with the option first.
func hgetexArgs(args [][]byte) [][]byte {
	if !core.EqualFold(args[0], "fields") {
		return args
	}
	_, list, options, ok := cutFields(args, 1)
	if ok && (len(options) == 1 && core.EqualFold(options[0], "persist") ||
		len(options) == 2 && isExpiryWord(options[0])) {
		return slices.Concat(options, list)
	}
	return args
}

// hsetexForm returns the arguments of HSETEX in the form of Redis 8.0, or nil if they
// need no change. exists holds Valkey's NX or XX, which are about the key.
func hsetexForm(c *core.Ctx) (args [][]byte, exists core.SetFlags) {
	before, list, after, ok := cutFields(c.Args[2:], 2)
	if !ok {
		return nil, 0
	}
	options := append(before, after...)
	var condition, ttl [][]byte
	for i := 0; i < len(options); i++ {
		switch flag := core.SetOption(options[i], exists, core.InMsetex); {
		case flag&(core.OptNX|core.OptXX) != 0:
			exists |= flag
		case condition == nil && (core.EqualFold(options[i], "fnx") || core.EqualFold(options[i], "fxx")):
			condition = options[i : i+1]
		case ttl != nil && !core.FromPrimary(c): // Valkey replicates EX 1 EX 2 as EX 1 PXAT time
			return nil, 0
		case flag == core.OptKeepTTL:
			ttl = options[i : i+1]
		case flag&core.OptExpiry != 0 && i+1 < len(options) && i+1 != len(before):
			ttl = options[i : i+2]
			i++
		default:
			return nil, 0
		}
	}
	if len(after) == 0 && len(condition)+len(ttl) == len(options) {
		return nil, 0
	}
	return slices.Concat(c.Args[:2], condition, ttl, list), exists
}

func hsetex(c *core.Ctx) {
	args, exists := hsetexForm(c)
	if args == nil {
		runHsetex(c, 0)
		return
	}
	given := c.Args
	c.Args = args
	c.Rewrite(args...)
	runHsetex(c, exists)
	c.Args = given
}
