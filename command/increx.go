package command

import (
	"math"
	"strconv"

	"clusternode/keyspace"
	"clusternode/resp"
)

// increxOptions are the options of INCREX. The bounds are kept as text, because
// their type depends on an option that may follow them.
type increxOptions struct {
	ttl                setOptions
	byInt              int64
	byFloat            longDouble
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
		ttl := setOption(arg, 0, inGetex)
		switch {
		case equalFold(arg, "saturate") && !o.saturate:
			o.saturate = true
		case equalFold(arg, "enx") && !o.enx && o.ttl.flags != optPersist:
			o.enx = true
		case ttl == optPersist && o.ttl.flags == 0 && !o.enx:
			o.ttl.flags = ttl
		case !more:
			return resp.ErrSyntax
		case ttl&optExpiry != 0 && o.ttl.flags == 0:
			i++
			o.ttl = setOptions{flags: ttl, expire: args[i]}
		case equalFold(arg, "lbound") && !o.hasLower:
			i++
			o.lower, o.hasLower = args[i], true
		case equalFold(arg, "ubound") && !o.hasUpper:
			i++
			o.upper, o.hasUpper = args[i], true
		case equalFold(arg, "byint") && !o.hasBy:
			i++
			if o.byInt, ok = resp.ParseInt(args[i]); !ok {
				return "ERR Increment is not an integer or out of range"
			}
			o.hasBy = true
		case equalFold(arg, "byfloat") && !o.hasBy:
			i++
			if o.byFloat, ok = parseLongDouble(args[i]); !ok {
				return "ERR Increment is not a valid float"
			}
			if o.byFloat.infinite {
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
func increx(c *Ctx) {
	var o increxOptions
	switch problem := o.parse(c.Args[2:]); {
	case problem != "":
		c.W.Error(problem)
	case o.float:
		c.increxFloat(&o)
	default:
		c.increxInt(&o)
	}
}

// increxTarget checks the TTL options and looks the key up. ok is false after an error
// was replied, which is problem if there is one.
func (c *Ctx) increxTarget(o *increxOptions, problem string) (e keyspace.Entry, at int64, ok bool) {
	if problem == "" && o.enx && o.ttl.flags&optExpiry == 0 {
		problem = "ERR ENX flag requires an expiration"
	}
	if problem != "" {
		c.W.Error(problem)
		return e, 0, false
	}
	if at, ok = c.expireTime(o.ttl); !ok {
		return e, 0, false
	}
	e = c.Write(&c.Keys[0])
	return e, at, c.StringAt(e)
}

func (c *Ctx) increxInt(o *increxOptions) {
	lower, upper, problem := parseBounds(o, math.MinInt64, math.MaxInt64, resp.ParseInt, "an integer or out of range")
	if problem == "" && lower > upper {
		problem = errBoundsOrder
	}
	e, at, ok := c.increxTarget(o, problem)
	if !ok {
		return
	}
	var old int64
	if e.Exists() {
		if old, ok = c.intArg(e.Value()); !ok {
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
	case !c.increxStore(o, e, at, strconv.AppendInt(c.num[:0], value, 10), keyspace.EncInt, "incrby"):
		return
	}
	c.W.Array(2)
	c.W.Int(value)
	c.W.Int(value - old)
}

func (c *Ctx) increxFloat(o *increxOptions) {
	lower, upper, problem := parseBounds(o, maxLongDouble.negated(), maxLongDouble, parseLongDouble, "a valid float")
	if problem == "" && upper.less(lower) {
		problem = errBoundsOrder
	}
	e, at, ok := c.increxTarget(o, problem)
	if !ok {
		return
	}
	var old longDouble
	if e.Exists() {
		if old, ok = parseLongDouble(e.Value()); !ok {
			c.W.Error(resp.ErrNotFloat)
			return
		}
		if old.infinite {
			c.W.Error("ERR value cannot be Infinity")
			return
		}
	}
	value, _ := old.add(o.byFloat)
	overflow, within := maxLongDouble.less(value) || value.less(maxLongDouble.negated()), false
	switch {
	case overflow && value.negative, !overflow && value.less(lower):
		value = lower
	case overflow, upper.less(value):
		value = upper
	default:
		within = true
	}
	if !within && !o.saturate {
		c.W.Array(2)
		c.W.FormattedDouble(old.appendHuman(c.num[:0]))
		c.W.FormattedDouble(wordZero)
		return
	}
	applied, ok := value.add(old.negated())
	if !ok {
		c.W.Error("ERR applied increment would be Infinity")
		return
	}
	text, enc := value.appendHuman(c.num[:0]), keyspace.EncRaw
	if len(text) <= embstrMax {
		enc = keyspace.EncEmbstr
	}
	if c.increxStore(o, e, at, text, enc, "incrbyfloat") {
		c.W.Array(2)
		c.W.FormattedDouble(text)
		c.W.FormattedDouble(applied.appendHuman(c.num[:0]))
	}
}

// increxStore stores the result where e is and applies the TTL option. It reports
// false after the out of memory error was replied.
func (c *Ctx) increxStore(o *increxOptions, e keyspace.Entry, at int64, text []byte, enc keyspace.Encoding, event string) bool {
	k, flags := &c.Keys[0], o.ttl.flags
	hadTTL := e.Exists() && e.HasExpire()
	if flags == 0 || o.enx && hadTTL {
		flags = optKeepTTL
	}
	switch {
	case flags == optKeepTTL:
		if !c.replaceNumber(k, e, text, enc) {
			return false
		}
	case flags != optPersist && c.passed(at):
		c.delete(k)
		c.Rewrite(c.expiredWord(), k.Bytes)
		return true
	default:
		lru := c.NewLRU()
		if e.Exists() {
			lru = e.LRU()
		}
		if c.put(k, keyspace.TypeString, enc, text, at, flags != optPersist, lru) != nil {
			c.W.Error(resp.ErrOOM)
			return false
		}
	}
	c.Changed(k)
	c.propagateSet(k, text, flags, at)
	c.Notify(NotifyString, event, k)
	switch {
	case flags&optExpiry != 0:
		c.Notify(NotifyGeneric, "expire", k)
	case flags == optPersist && hadTTL:
		c.Notify(NotifyGeneric, "persist", k)
	}
	return true
}
