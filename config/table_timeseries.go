package config

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// timeSeriesTable has the defaults of time series, as in Redis 8.
var timeSeriesTable = []row{
	integer("ts-chunk-size-bytes", 4096, 48, 1<<20).checked(checkChunkSize).shared().
		extension("The CHUNK_SIZE of a [time series](../develop/time-series.md) that is created without one; a multiple of 8."),
	optional("ts-compaction-policy").checked(checkCompactionPolicy).shared().
		extension("The [compaction rules](../develop/time-series.md#defaults) of a series that TS.ADD, TS.INCRBY or TS.DECRBY creates."),
	choice("ts-duplicate-policy", "block", "block", "last", "first", "min", "max", "sum").shared().
		extension("The DUPLICATE_POLICY of a series that is created without one."),
	choice("ts-encoding", "compressed", "compressed", "uncompressed").shared().
		extension("The ENCODING of the series that `ts-compaction-policy` creates."),
	integer("ts-ignore-max-time-diff", 0, 0, math.MaxInt64).shared().
		extension("The first argument of IGNORE for a series that is created without it."),
	special("ts-ignore-max-val-diff", differenceCodec{}, Value{}).shared().
		extension("The second argument of IGNORE for such a series."),
	memory("ts-max-query-memory", 512<<20, 1<<10, 512<<20).shared().
		extension("The most memory for the result of a time series query by labels on a node."),
	integer("ts-retention-policy", 0, 0, math.MaxInt64).shared().
		extension("The RETENTION of a series that is created without one, in milliseconds; 0 keeps all samples."),
}

func checkChunkSize(v Value) error {
	if v.num%8 != 0 {
		return wording("TSDB: CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]")
	}
	return nil
}

// differenceCodec keeps the bits of a finite float64 of at least 0 in num.
type differenceCodec struct{ rateCodec }

func (differenceCodec) parse(words []string, _ Value) (Value, error) {
	w, err := one(words)
	if err != nil {
		return Value{}, err
	}
	f, err := strconv.ParseFloat(w, 64)
	if err != nil || !(f >= 0 && f <= math.MaxFloat64) {
		return Value{}, wording("argument must be a number of at least 0")
	}
	return Value{num: int64(math.Float64bits(math.Abs(f)))}, nil
}

// CompactionPolicy is the value of ts-compaction-policy.
type CompactionPolicy []CompactionRule

// CompactionRule is one rule of a CompactionPolicy.
type CompactionRule struct {
	Aggregator                     string // in upper case
	Duration, Retention, Alignment int64  // milliseconds
}

// Destination returns the name of the key into which the rule compacts a source.
func (r CompactionRule) Destination(source []byte) []byte {
	name := fmt.Appendf(nil, "%s_%s_%d", source, r.Aggregator, r.Duration)
	if r.Alignment != 0 {
		name = fmt.Appendf(name, "_%d", r.Alignment)
	}
	return name
}

// CompactionPolicy returns ts-compaction-policy, or nil if it has no rules.
func (c *Config) CompactionPolicy() *CompactionPolicy {
	if policy, _ := parseCompactionPolicy(c.String("ts-compaction-policy")); policy != nil {
		return &policy
	}
	return nil
}

func checkCompactionPolicy(v Value) error {
	if _, ok := parseCompactionPolicy(v.str); !ok {
		return wordingf("Invalid compaction policy: %s", v.str)
	}
	return nil
}

const (
	aggregatorNames = "MIN MAX SUM AVG COUNT FIRST LAST RANGE STD.P STD.S VAR.P VAR.S TWA COUNTNAN COUNTALL"
	maxPolicyRules  = 256
)

// parseCompactionPolicy reads rules of the form aggregator:duration:retention[:alignment], separated by semicolons.
func parseCompactionPolicy(text string) (policy CompactionPolicy, ok bool) {
	for rule := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' }) {
		parts := strings.SplitN(rule, ":", 4)
		if len(parts) < 3 || len(policy) == maxPolicyRules {
			return nil, false
		}
		var spans [3]int64
		for i, part := range parts[1:] {
			if spans[i], ok = parseSpan(part); !ok {
				return nil, false
			}
		}
		name := strings.ToUpper(parts[0])
		if spans[0] == 0 || !slices.Contains(strings.Fields(aggregatorNames), name) {
			return nil, false
		}
		policy = append(policy, CompactionRule{Aggregator: name, Duration: spans[0], Retention: spans[1], Alignment: spans[2]})
	}
	return policy, true
}

// parseSpan reads a number with a unit. As in Redis, m is a millisecond and M a minute.
func parseSpan(text string) (milliseconds int64, ok bool) {
	if text == "" {
		return 0, false
	}
	unit := map[byte]int64{'m': 1, 's': 1000, 'M': 60_000, 'h': 3_600_000, 'd': 86_400_000}[text[len(text)-1]]
	n, err := strconv.ParseInt(text[:len(text)-1], 10, 64)
	return n * unit, err == nil && unit != 0 && n >= 0 && n <= math.MaxInt64/unit
}
