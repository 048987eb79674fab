package timeseries

import (
	"bytes"
	"math"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/internal/encoding/argscan"
	"clusternode/resp"
)

const (
	errParse     = errPrefix + "Couldn't parse "
	errTimestamp = errPrefix + "invalid timestamp"
)

// policyNames are indexed by series.Policy. After the first, they have the order of ts-duplicate-policy.
var policyNames = []string{"", "block", "last", "first", "min", "max", "sum"}

func encodingName(s series.Settings) string {
	if s.Uncompressed {
		return "uncompressed"
	}
	return "compressed"
}

// defaults returns the node's settings for a new series. As in Redis, ts-encoding is not among them.
func defaults(c *core.Ctx) series.Settings {
	s := &c.Env.Settings
	return series.Settings{
		Retention:   s.SeriesRetention.Load(),
		ChunkSize:   int(s.SeriesChunkSize.Load()),
		Policy:      series.PolicyBlock + series.Policy(s.SeriesDuplicatePolicy.Load()),
		IgnoreTime:  s.SeriesIgnoreTime.Load(),
		IgnoreValue: math.Float64frombits(uint64(s.SeriesIgnoreValue.Load())),
	}
}

// words are the optional arguments of a command. As in Redis, unknown words are skipped, and the first occurrence of a
// keyword counts, even among the labels. The commands of a Redis primary would otherwise have another result here.
type words [][]byte

// at returns a word, or nil if there are too few.
func (w words) at(i int) []byte {
	if i < len(w) {
		return w[i]
	}
	return nil
}

// options are the settings and labels of a series.
type options struct {
	series.Settings
	labels    []series.Label
	hasLabels bool
}

// parseOptions applies the options to base. It checks them in the same order as Redis.
func parseOptions(c *core.Ctx, w words, base series.Settings) (o options, err error) {
	o.Settings = base
	if err = o.parseLabels(w); err != nil {
		return o, err
	}
	if err = o.parseSizes(w); err != nil {
		return o, err
	}
	if err = o.parseEncoding(c, w); err != nil {
		return o, err
	}
	if o.Policy, err = parsePolicy(w, "DUPLICATE_POLICY", o.Policy); err != nil {
		return o, err
	}
	err = o.parseIgnore(w)
	return o, err
}

func (o *options) parseLabels(w words) error {
	for w, o.hasLabels = argscan.After(w, "LABELS"); len(w) >= 2; w = w[2:] {
		if len(w[0]) == 0 || len(w[1]) == 0 || bytes.ContainsAny(w[1], "(),") {
			return errParse + "LABELS"
		}
		o.labels = append(o.labels, series.Label{Name: w[0], Value: w[1]})
	}
	return nil
}

func (o *options) parseSizes(w words) error {
	if rest, found := argscan.After(w, "RETENTION"); found {
		n, ok := resp.ParseInt(rest.at(0))
		if !ok {
			return errParse + "RETENTION"
		}
		if n < 0 {
			return errtext.Wording("TSDB: Couldn't parse RETENTION")
		}
		o.Retention = n
	}
	if rest, found := argscan.After(w, "CHUNK_SIZE"); found {
		n, ok := resp.ParseInt(rest.at(0))
		if !ok {
			return errParse + "CHUNK_SIZE"
		}
		if n < series.MinChunkSize || n > series.MaxChunkSize || n%8 != 0 {
			return errPrefix + "CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]"
		}
		o.ChunkSize = int(n)
	}
	return nil
}

func (o *options) parseEncoding(c *core.Ctx, w words) error {
	switch rest, found := argscan.After(w, "ENCODING"); {
	case !found:
		_, o.Uncompressed = argscan.After(w, "UNCOMPRESSED") // the older syntax
	case len(rest) == 0:
		return sketch.WrongArity(c)
	case sketch.Is(rest[0], "UNCOMPRESSED"):
		o.Uncompressed = true
	case !sketch.Is(rest[0], "COMPRESSED"):
		return errPrefix + "unknown ENCODING parameter"
	}
	return nil
}

func (o *options) parseIgnore(w words) error {
	rest, found := argscan.After(w, "IGNORE")
	if !found {
		return nil
	}
	var timeOK, valueOK bool
	o.IgnoreTime, timeOK = resp.ParseInt(rest.at(0))
	o.IgnoreValue, valueOK = sketch.ParseFloat(rest.at(1))
	switch {
	case !timeOK || !valueOK:
		return errParse + "IGNORE"
	case o.IgnoreTime < 0 || o.IgnoreValue < 0:
		return errPrefix + "IGNORE arguments cannot be negative"
	}
	return nil
}

func parsePolicy(w words, keyword string, otherwise series.Policy) (series.Policy, error) {
	rest, found := argscan.After(w, keyword)
	if !found {
		return otherwise, nil
	}
	if len(rest) == 0 {
		return 0, errParse + "DUPLICATE_POLICY"
	}
	i := slices.IndexFunc(policyNames, func(name string) bool { return sketch.Is(rest[0], name) })
	if i <= 0 {
		return 0, errPrefix + "Unknown DUPLICATE_POLICY"
	}
	return series.Policy(i), nil
}

func isAutomatic(timestamp []byte) bool { return string(timestamp) == "*" }

func parseTimestamp(arg []byte, now int64) (int64, error) {
	if isAutomatic(arg) {
		return now, nil
	}
	t, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return 0, errTimestamp
	case t < 0:
		return 0, errTimestamp + ", must be a nonnegative integer"
	}
	return t, nil
}

func parseSample(timestamp, value []byte, now int64) (s series.Sample, err error) {
	var ok bool
	if s.Value, ok = parseValue(value); !ok {
		return s, errPrefix + "invalid value"
	}
	s.Time, err = parseTimestamp(timestamp, now)
	return s, err
}

// quietNaN has the bits that Redis stores for NaN.
const quietNaN = 0x7ff8 << 48

// parseValue accepts NaN, and finite numbers in the syntax of JSON.
func parseValue(arg []byte) (float64, bool) {
	number, negative := bytes.CutPrefix(arg, []byte("-"))
	isDigit := func(i int) bool { return i < len(number) && number[i]-'0' <= 9 }
	digits := 0
	for isDigit(digits) {
		digits++
	}
	if digits == 0 {
		return math.Float64frombits(quietNaN), sketch.Is(number, "nan") || sketch.Is(arg, "+nan")
	}
	if digits > 1 && number[0] == '0' {
		return 0, false
	}
	if digits < len(number) {
		fraction := number[digits] == '.' && isDigit(digits+1)
		if exponent := number[digits]|0x20 == 'e'; !fraction && !exponent {
			return 0, false
		}
	}
	f, ok := sketch.ParseFloat(number)
	if negative {
		f = -f
	}
	return f, ok
}
