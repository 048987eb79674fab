package config

import (
	"math"
	"strconv"
)

// bloomTable has the defaults of Bloom and cuckoo filters, as in Redis 8.
var bloomTable = []row{
	special("bf-error-rate", rateCodec{}, Value{num: int64(math.Float64bits(0.01))}).shared().
		extension("The error rate of a [Bloom filter](../develop/data-types.md#bloom-filters) that is created without one, above 0 and below 1."),
	integer("bf-expansion-factor", 2, 0, 32768).shared().
		extension("Its expansion rate; 0 makes it non-scaling."),
	integer("bf-initial-size", 100, 1, 1<<30).shared().
		extension("Its capacity."),
	integer("cf-bucket-size", 2, 1, 255).shared().
		extension("The bucket size of a [cuckoo filter](../develop/data-types.md#cuckoo-filters) that is created without one."),
	integer("cf-expansion-factor", 1, 0, 32768).shared().
		extension("Its expansion rate; 0 makes it non-scaling."),
	integer("cf-initial-size", 1024, 2, 1<<30).shared().
		extension("Its capacity. At least twice the bucket size is used."),
	integer("cf-max-expansions", 32, 1, 65536).shared().
		extension("The number of sub-filters at which a cuckoo filter refuses new items."),
	integer("cf-max-iterations", 20, 1, 65535).shared().
		extension("How many items a new cuckoo filter relocates for an insertion before it expands."),
}

// rateCodec keeps the bits of a float64 between 0 and 1 in num.
type rateCodec struct{}

func (rateCodec) kind() string { return "number" }

func (rateCodec) parse(words []string, _ Value) (Value, error) {
	w, err := one(words)
	if err != nil {
		return Value{}, err
	}
	f, err := strconv.ParseFloat(w, 64)
	if err != nil || !(f > 0 && f < 1) {
		return Value{}, wording("argument must be a number above 0 and below 1")
	}
	return Value{num: int64(math.Float64bits(f))}, nil
}

func (rateCodec) format(v Value) string {
	return strconv.FormatFloat(math.Float64frombits(uint64(v.num)), 'g', -1, 64)
}

func (c rateCodec) lines(name string, v, def Value) []line {
	return single(name+" "+c.format(v), v, def)
}
