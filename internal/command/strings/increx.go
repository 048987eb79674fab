package strings

import (
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/longdouble"
	"clusternode/keyspace"
	"clusternode/resp"
)

// increxOptions are the options of INCREX. The bounds are kept as text, because
// their type depends on an option that may follow them.
type increxOptions struct {
	ttl                setOptions
	byInt              int64
	byFloat            longdouble.Float
	lower, upper       []byte
	hasBy, float       bool
	hasLower, hasUpper bool
	saturate, enx      bool
}

const errBoundsOrder = "ERR LBOUND can't be greater than UBOUND"

// parse returns the text of an error, or "".
func (o *increxOptions) parse(args [][]byte) (problem string) {
	o.byInt = 1
	for i := 0; i < len(args); i++ {
		arg, more, ok := args[i], i+1 < len(args), false
		ttl := core.SetOption(arg, 0, core.InGetex)
		switch {
		case core.EqualFold(arg, "saturate") && !o.saturate:
			o.saturate = true
		case core.EqualFold(arg, "enx") && !o.enx && o.ttl.flags != core.OptPersist:
			o.enx = true
		case ttl == core.OptPersist && o.ttl.flags == 0 && !o.enx:
			o.ttl.flags = ttl
		case !more:
			return resp.ErrSyntax
		case ttl&core.OptExpiry != 0 && o.ttl.flags == 0:
			i++
			o.ttl = setOptions{flags: ttl, expire: args[i]}
		case core.EqualFold(arg, "lbound") && !o.hasLower:
			i++
			o.lower, o.hasLower = args[i], true
		case core.EqualFold(arg, "ubound") && !o.hasUpper:
			i++
			o.upper, o.hasUpper = args[i], true
		case core.EqualFold(arg, "byint") && !o.hasBy:
			i++
			if o.byInt, ok = resp.ParseInt(args[i]); !ok {
				return "ERR Increment is not an integer or out of range"
			}
			o.hasBy = true
		case core.EqualFold(arg, "byfloat") && !o.hasBy:
			i++
			if o.byFloat, ok = longdouble.Parse(args[i]); !ok {
				return "ERR Increment is not a valid float"
			}
			if o.byFloat.Infinite {
				return "ERR BYFLOAT increment cannot be Infinity"
			}
			o.hasBy, o.float = true, true
		default:
			return resp.ErrSyntax
		}
	}
	return ""
}

// parseBounds replaces lower and upper with the bounds that were given. kind names
// their type in the error that it returns.
func parseBounds[T any](o *increxOptions, lower, upper T, parse func([]byte) (T, bool), kind string) (_, _ T, problem string) {
	ok := true
	if o.hasLower {
		if lower, ok = parse(o.lower); !ok {
			return lower, upper, "ERR LBOUND is not " + kind
		}
	}
	if o.hasUpper {
		if upper, ok = parse(o.upper); !ok {
			return lower, upper, "ERR UBOUND is not " + kind
		}
	}
	return lower, upper, ""
}

// increx replies the value and the increment that was applied. A result out of bounds
// changes nothing, unless SATURATE moves it to the bound.
func increx(c *core.Ctx) {
	var o increxOptions
	switch problem := o.parse(c.Args[2:]); {
	case problem != "":
		c.W.Error(problem)
	case o.float:
		increxFloat(c, &o)
	default:
		increxInt(c, &o)
	}
}

// increxTarget checks the TTL options and looks the key up. ok is false after an error
// was replied, which is problem if there is one.
func increxTarget(c *core.Ctx, o *increxOptions, problem string) (e keyspace.Entry, at int64, ok bool) {
	if problem == "" && o.enx && o.ttl.flags&core.OptExpiry == 0 {
		problem = "ERR ENX flag requires an expiration"
	}
	if problem != "" {
		c.W.Error(problem)
		return e, 0, false
	}
	if at, ok = expireTime(c, o.ttl); !ok {
		return e, 0, false
	}
	e = core.TryWrite(c, &c.Keys[0])
	return e, at, c.StringAt(e)
}

func increxInt(c *core.Ctx, o *increxOptions) {
	lower, upper, problem := parseBounds(o, math.MinInt64, math.MaxInt64, resp.ParseInt, "an integer or out of range")
	if problem == "" && lower > upper {
		problem = errBoundsOrder
	}
	e, at, ok := increxTarget(c, o, problem)
	if !ok {
		return
	}
	var old int64
	if e.Exists() {
		if old, ok = core.IntArg(c, e.Value()); !ok {
			return
		}
	}
	sum := old + o.byInt
	value := min(max(sum, lower), upper)
	within := value == sum
	switch {
	case o.byInt > 0 && sum < old:
		value, within = upper, false
	case o.byInt < 0 && sum > old:
		value, within = lower, false
	}
	switch {
	case !within && !o.saturate:
		value = old
	case value > old != (value-old > 0):
		c.W.Error("ERR applied increment would overflow")
		return
	case !increxStore(c, o, e, at, strconv.AppendInt(core.NumberBuffer(c), value, 10), keyspace.EncInt, "incrby"):
		return
	}
	c.W.Array(2)
	c.W.Int(value)
	c.W.Int(value - old)
}

func increxFloat(c *core.Ctx, o *increxOptions) {
	lower, upper, problem := parseBounds(o, longdouble.Max.Negated(), longdouble.Max, longdouble.Parse, "a valid float")
	if problem == "" && upper.Less(lower) {
		problem = errBoundsOrder
	}
	e, at, ok := increxTarget(c, o, problem)
	if !ok {
		return
	}
	var old longdouble.Float
	if e.Exists() {
		if old, ok = longdouble.Parse(e.Value()); !ok {
			c.W.Error(resp.ErrNotFloat)
			return
		}
		if old.Infinite {
			c.W.Error("ERR value cannot be Infinity")
			return
		}
	}
	value, _ := old.Add(o.byFloat)
	overflow, within := longdouble.Max.Less(value) || value.Less(longdouble.Max.Negated()), false
	switch {
	case overflow && value.Negative, !overflow && value.Less(lower):
		value = lower
	case overflow, upper.Less(value):
		value = upper
	default:
		within = true
	}
	if !within && !o.saturate {
		c.W.Array(2)
		c.W.FormattedDouble(old.AppendHuman(core.NumberBuffer(c)))
		c.W.FormattedDouble(core.WordZero)
		return
	}
	applied, ok := value.Add(old.Negated())
	if !ok {
		c.W.Error("ERR applied increment would be Infinity")
		return
	}
	text, enc := value.AppendHuman(core.NumberBuffer(c)), keyspace.EncRaw
	if len(text) <= core.EmbstrMax {
		enc = keyspace.EncEmbstr
	}
	if increxStore(c, o, e, at, text, enc, "incrbyfloat") {
		c.W.Array(2)
		c.W.FormattedDouble(text)
		c.W.FormattedDouble(applied.AppendHuman(core.NumberBuffer(c)))
	}
}

// increxStore stores the result where e is and applies the TTL option. It reports
// false after the out of memory error was replied.
func increxStore(c *core.Ctx, o *increxOptions, e keyspace.Entry, at int64, text []byte, enc keyspace.Encoding, event string) bool {
	k, flags := &c.Keys[0], o.ttl.flags
	hadTTL := e.Exists() && e.HasExpire()
	if flags == 0 || o.enx && hadTTL {
		flags = core.OptKeepTTL
	}
	switch {
	case flags == core.OptKeepTTL:
		if !replaceNumber(c, k, e, text, enc) {
			return false
		}
	case flags != core.OptPersist && core.TTLElapsed(c, at):
		core.DeleteKey(c, k)
		c.Rewrite(core.ExpireCommand(c), k.Bytes)
		return true
	default:
		lru := c.NewLRU()
		if e.Exists() {
			lru = e.LRU()
		}
		if core.Put(c, k, keyspace.TypeString, enc, text, at, flags != core.OptPersist, lru) != nil {
			c.W.Error(resp.ErrOOM)
			return false
		}
	}
	c.Changed(k)
	propagateSet(c, k, text, flags, at)
	c.Notify(core.NotifyString, event, k)
	switch {
	case flags&core.OptExpiry != 0:
		c.Notify(core.NotifyGeneric, "expire", k)
	case flags == core.OptPersist && hadTTL:
		c.Notify(core.NotifyGeneric, "persist", k)
	}
	return true
}
