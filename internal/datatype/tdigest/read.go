package tdigest

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/resp"
)

func problem(text string) error { return errtext.Wording(errPrefix + text) }

// query is a command that replies one estimate for each argument.
type query struct {
	parse    func(arg []byte) (float64, error)
	estimate func(*digest, float64) float64
	integer  bool
}

func (q query) spec(name string) *core.Spec {
	return &core.Spec{Name: name, Arity: -3, Flags: fastRead, Keys: sketch.ReadsKey, Cost: queryCost, Handler: q.run}
}

func (q query) run(c *core.Ctx) {
	v, ok := sketch.Read(c, 0, Type, errMissing)
	if !ok {
		return
	}
	inputs := make([]float64, 0, 16)
	for _, arg := range c.Args[2:] {
		x, err := q.parse(arg)
		if err != nil {
			sketch.Fail(c, err)
			return
		}
		inputs = append(inputs, x)
	}
	d := load(v.Body)
	defer d.release()
	c.W.Array(len(inputs))
	for _, x := range inputs {
		switch {
		case d.count == 0 && q.integer:
			c.W.Int(-2)
		case d.count == 0:
			c.W.Double(math.NaN())
		case q.integer:
			c.W.Int(int64(q.estimate(d, x)))
		default:
			c.W.Double(q.estimate(d, x))
		}
	}
}

func parseNumber(arg []byte, what string) (float64, error) {
	x, ok := sketch.ParseFloat(arg)
	if !ok {
		return 0, problem("error parsing " + what)
	}
	return x, nil
}

func number(what string) func([]byte) (float64, error) {
	return func(arg []byte) (float64, error) { return parseNumber(arg, what) }
}

func parseQuantile(arg []byte) (float64, error) {
	q, err := parseNumber(arg, "quantile")
	if q < 0 || q > 1 {
		err = problem("quantile should be in [0,1]")
	}
	return q, err
}

func parseRank(arg []byte) (float64, error) {
	rank, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return 0, problem("error parsing rank")
	case rank < 0:
		return 0, problem("rank needs to be non negative")
	}
	return float64(rank), nil
}

func extreme(pick func(head) float64) func(*core.Ctx) {
	return func(c *core.Ctx) {
		v, ok := sketch.Read(c, 0, Type, errMissing)
		if !ok {
			return
		}
		if h := headOf(v.Body); h.count > 0 {
			c.W.Double(pick(h))
		} else {
			c.W.Double(math.NaN())
		}
	}
}

func trimmedMean(c *core.Ctx) {
	v, ok := sketch.Read(c, 0, Type, errMissing)
	if !ok {
		return
	}
	low, lowOK := sketch.ParseFloat(c.Args[2])
	high, highOK := sketch.ParseFloat(c.Args[3])
	switch {
	case !lowOK:
		c.W.Error(errPrefix + "error parsing low_cut_percentile")
	case !highOK:
		c.W.Error(errPrefix + "error parsing high_cut_percentile")
	case min(low, high) < 0 || max(low, high) > 1:
		c.W.Error(errPrefix + "low_cut_percentile and high_cut_percentile should be in [0,1]")
	case low >= high:
		c.W.Error(errPrefix + "low_cut_percentile should be lower than high_cut_percentile")
	default:
		d := load(v.Body)
		defer d.release()
		c.W.Double(d.trimmedMean(low, high))
	}
}

func info(c *core.Ctx) {
	v, ok := sketch.Read(c, 0, Type, errMissing)
	if !ok {
		return
	}
	h := headOf(v.Body)
	c.W.Map(9)
	sketch.Field(c, "Compression", h.compression)
	sketch.Field(c, "Capacity", h.capacity())
	sketch.Field(c, "Merged nodes", h.count)
	sketch.Field(c, "Unmerged nodes", 0)
	sketch.Field(c, "Merged weight", int64(h.weight))
	sketch.Field(c, "Unmerged weight", 0)
	sketch.Field(c, "Observations", int64(h.weight))
	sketch.Field(c, "Total compressions", h.merges)
	sketch.Field(c, "Memory usage", 80+16*int64(h.capacity())) // what Redis needs
}
