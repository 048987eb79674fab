package bloom

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/resp"
)

var errUnknownOption error = errtext.Wording("Unknown argument received")

// request is a parsed command that creates a filter or adds items.
type request struct {
	params
	items    [][]byte
	noCreate bool
}

// defaults returns the parameters that the directives give.
func defaults(c *core.Ctx) params {
	s := &c.Env.Settings
	return params{
		capacity: uint64(s.BloomInitialSize.Load()), expansion: uint32(s.BloomExpansion.Load()),
		errorRate: min(math.Float64frombits(uint64(s.BloomErrorRate.Load())), maxErrorRate),
	}
}

func parseReserve(c *core.Ctx) (r request, err error) {
	if len(c.Args) > 7 {
		return r, sketch.WrongArity(c)
	}
	r.params = defaults(c)
	if r.errorRate, err = parseRate(c.Args[2], "error rate"); err != nil {
		return r, err
	}
	if r.capacity, err = parseInt(c.Args[3], "capacity", 1, maxCapacity); err != nil {
		return r, err
	}
	return r, r.parseOptions(c.Args[4:], false)
}

func parseInsert(c *core.Ctx) (r request, err error) {
	r.params = defaults(c)
	if err = r.parseOptions(c.Args[2:], true); err != nil {
		return r, err
	}
	// Valkey replicates BF.RESERVE as BF.INSERT with a seed and no items.
	if len(r.items) == 0 && r.valkey == nil {
		return r, errtext.Wording("ERR wrong number of arguments for 'bf.insert' command")
	}
	return r, nil
}

// parseOptions reads the options of BF.RESERVE, or those of BF.INSERT.
func (r *request) parseOptions(args [][]byte, insert bool) error {
	var o options
	for len(args) > 0 {
		is := func(name string) bool { return bytes.EqualFold(args[0], []byte(name)) }
		switch {
		case is("nonscaling"):
			o.nonScaling, args = true, args[1:]
		case insert && is("nocreate"):
			r.noCreate, args = true, args[1:]
		case insert && is("items"):
			r.items, args = args[1:], nil
		case len(args) > 1 && (insert || is("expansion")):
			if err := o.parseValue(r, args[0], args[1], insert); err != nil {
				return err
			}
			args = args[2:]
		case insert:
			return errUnknownOption
		case is("expansion"):
			return errtext.Wording("ERR no expansion")
		default: // Redis accepts and replicates BF.RESERVE with unknown options.
			args = args[1:]
		}
	}
	return o.apply(r, insert)
}

// options are those that depend on each other.
type options struct {
	nonScaling, hasExpansion bool
	tightening               float64
	seed                     []byte
}

func (o *options) parseValue(r *request, name, value []byte, insert bool) (err error) {
	var short errtext.Wording // the error of BF.INSERT
	switch strings.ToLower(string(name[:min(len(name), 16)])) {
	case "expansion":
		short = "Bad expansion"
		var n uint64
		n, err = parseInt(value, "expansion", 0, maxExpansion)
		r.expansion, o.hasExpansion = uint32(n), true
	case "capacity":
		short = "Bad capacity"
		r.capacity, err = parseInt(value, "capacity", 1, maxCapacity)
	case "error":
		short = "Bad error rate"
		r.errorRate, err = parseRate(value, "error rate")
	case "tightening":
		o.tightening, err = parseRate(value, "tightening ratio")
	case "seed":
		if o.seed = value; len(value) != seedSize {
			err = errtext.Wording("ERR invalid seed: it must have 32 bytes")
		}
	default:
		err = errUnknownOption
	}
	if err != nil && insert && short != "" {
		return short
	}
	return err
}

func (o *options) apply(r *request, insert bool) error {
	if o.nonScaling {
		// go-redis sends both options with BF.INSERT.
		if o.hasExpansion && r.expansion > 0 && !insert {
			return errtext.Wording("Nonscaling filters cannot expand")
		}
		r.expansion = 0
	}
	switch {
	case o.seed != nil:
		r.valkey = &valkeyParams{errorRate: r.errorRate, tightening: 0.5, randomSeed: true, seed: [seedSize]byte(o.seed)}
		if o.tightening != 0 {
			r.valkey.tightening = o.tightening
		}
	case o.tightening != 0:
		return errtext.Wording("ERR TIGHTENING requires SEED")
	default:
		r.errorRate = min(r.errorRate, maxErrorRate)
	}
	return nil
}

func parseInt(arg []byte, what string, least, most int64) (uint64, error) {
	n, ok := resp.ParseInt(arg)
	if !ok {
		return 0, errtext.Wording("ERR bad " + what)
	}
	if n < least || n > most {
		return 0, errtext.Wording("ERR " + what + " must be in the range [" + strconv.FormatInt(least, 10) + ", " + strconv.FormatInt(most, 10) + "]")
	}
	return uint64(n), nil
}

func parseRate(arg []byte, what string) (float64, error) {
	const longest = 512 // Valkey prints rates without an exponent
	f, err := strconv.ParseFloat(string(arg[:min(len(arg), longest)]), 64)
	if err != nil || len(arg) > longest {
		return 0, errtext.Wording("ERR bad " + what)
	}
	if !isRate(f) {
		return 0, errtext.Wording("ERR " + what + " must be in the range (0.000000, 1.000000)")
	}
	return f, nil
}

// replicate makes the effect of a command that created a filter independent of the replica's directives.
func (p params) replicate(c *core.Ctx, items [][]byte) {
	if !c.Propagates() {
		return
	}
	key, rate, capacity := c.Args[1], formatRate(p.errorRate), strconv.AppendUint(nil, p.capacity, 10)
	args := [][]byte{[]byte("BF.INSERT"), key, []byte("CAPACITY"), capacity, []byte("ERROR"), rate}
	if p.valkey != nil {
		args = append(args, []byte("TIGHTENING"), formatRate(p.valkey.tightening), []byte("SEED"), p.valkey.seed[:])
	} else if len(items) == 0 {
		args = [][]byte{[]byte("BF.RESERVE"), key, rate, capacity}
	}
	if p.expansion == 0 {
		args = append(args, []byte("NONSCALING"))
	} else {
		args = append(args, []byte("EXPANSION"), strconv.AppendUint(nil, uint64(p.expansion), 10))
	}
	if len(items) > 0 {
		args = append(append(args, []byte("ITEMS")), items...)
	}
	c.Rewrite(args...)
}

func formatRate(f float64) []byte { return strconv.AppendFloat(nil, f, 'g', -1, 64) }
