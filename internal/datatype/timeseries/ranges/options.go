package ranges

import (
	"bytes"
	"errors"
	"math"
	"slices"

	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/encoding/argscan"
	"clusternode/resp"
)

const maxAggregators = 16

// Error is an error reply without its prefix.
type Error string

func (e Error) Error() string { return "ERR TSDB: " + string(e) }

// ErrArity stands for the error about a command's number of arguments.
var ErrArity = errors.New("ERR wrong number of arguments")

// Options describe a range query.
type Options struct {
	From, To    int64 // inclusive
	Reverse     bool
	Latest      bool
	Count       int64             // the most rows
	Aggregators []aggregator.Kind // nil for raw samples

	timestamps []int64 // ascending; nil for all
	byValue    bool
	low, high  float64

	duration, alignment int64
	shift               int64 // from the start of a bucket to its reported timestamp
	empty               bool
}

// Width is the number of values in a row.
func (o *Options) Width() int { return max(len(o.Aggregators), 1) }

// Parse reads a query. Like Redis, it looks for the first occurrence of each keyword, and skips other words.
func Parse(from, to []byte, args [][]byte, reverse bool) (Options, error) {
	o := Options{To: math.MaxInt64, Count: math.MaxInt64, Reverse: reverse, Latest: argscan.Find(args, "latest") >= 0}
	hasFrom, hasTo := string(from) != "-", string(to) != "+"
	var ok bool
	if hasFrom {
		if o.From, ok = parseTimestamp(from); !ok {
			return o, Error("wrong fromTimestamp")
		}
	}
	if hasTo {
		if o.To, ok = parseTimestamp(to); !ok {
			return o, Error("wrong toTimestamp")
		}
	}
	if err := o.parseCount(args); err != nil {
		return o, err
	}
	if err := o.parseAggregation(args); err != nil {
		return o, err
	}
	if err := o.parseAlignment(args, hasFrom, hasTo); err != nil {
		return o, err
	}
	if err := o.parseValueFilter(args); err != nil {
		return o, err
	}
	err := o.parseTimestampFilter(args)
	return o, err
}

func parseTimestamp(arg []byte) (int64, bool) {
	t, ok := resp.ParseInt(arg)
	return t, ok && t >= 0
}

func (o *Options) parseCount(args [][]byte) error {
	rest, ok := argscan.After(args, "count")
	if at := argscan.Find(args, "aggregation"); ok && at >= 0 && len(rest) == len(args)-at-2 { // the aggregator of that name
		rest, ok = argscan.After(rest, "count")
	}
	if !ok {
		return nil
	}
	if len(rest) == 0 {
		return Error("COUNT argument is missing")
	}
	if o.Count, ok = resp.ParseInt(rest[0]); !ok {
		return Error("Couldn't parse COUNT")
	}
	if o.Count < 1 {
		return Error("Invalid COUNT value")
	}
	return nil
}

func (o *Options) parseAggregation(args [][]byte) error {
	at := argscan.Find(args, "aggregation")
	if at < 0 {
		return nil
	}
	ok := at+2 < len(args)
	if ok {
		o.duration, ok = resp.ParseInt(args[at+2])
	}
	if !ok {
		return Error("Couldn't parse AGGREGATION")
	}
	if err := o.parseAggregators(args[at+1]); err != nil {
		return err
	}
	if o.duration <= 0 {
		return Error("bucketDuration must be greater than zero")
	}
	if i := argscan.Find(args, "empty"); i >= 0 {
		if i != at+3 && i != at+5 {
			return Error("EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag")
		}
		o.empty = true
	}
	switch i := argscan.Find(args, "buckettimestamp"); {
	case i < 0:
	case i != at+3 && i != at+4:
		return Error("BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag")
	case i+1 == len(args):
		return ErrArity
	case isEnd(args[i+1]):
		o.shift = o.duration
	case string(args[i+1]) == "~" || sketch.Is(args[i+1], "mid"):
		o.shift = o.duration / 2
	case !isStart(args[i+1]):
		return Error("unknown BUCKETTIMESTAMP parameter")
	}
	return nil
}

func isStart(arg []byte) bool { return string(arg) == "-" || sketch.Is(arg, "start") }
func isEnd(arg []byte) bool   { return string(arg) == "+" || sketch.Is(arg, "end") }

func (o *Options) parseAggregators(list []byte) error {
	for name := range bytes.SplitSeq(list, []byte(",")) {
		kind, known := aggregator.Parse(name)
		switch {
		case len(name) == 0 && len(list) > 0:
			return Error("Empty aggregation type in list")
		case len(o.Aggregators) == maxAggregators:
			return Error("Too many aggregation types")
		case !known:
			return Error("Unknown aggregation type")
		}
		o.Aggregators = append(o.Aggregators, kind)
	}
	return nil
}

func (o *Options) parseAlignment(args [][]byte, hasFrom, hasTo bool) error {
	rest, ok := argscan.After(args, "align")
	switch {
	case !ok:
		return nil
	case len(rest) == 0:
		return ErrArity
	case isStart(rest[0]):
		o.alignment = o.From
	case isEnd(rest[0]):
		o.alignment = o.To
	default:
		o.alignment, ok = parseTimestamp(rest[0])
	}
	switch {
	case !ok:
		return Error("unknown ALIGN parameter")
	case o.Aggregators == nil:
		return Error("ALIGN parameter can only be used with AGGREGATION")
	case isStart(rest[0]) && !hasFrom:
		return Error("start alignment can only be used with explicit start timestamp")
	case isEnd(rest[0]) && !hasTo:
		return Error("end alignment can only be used with explicit end timestamp")
	}
	return nil
}

func (o *Options) parseValueFilter(args [][]byte) error {
	rest, ok := argscan.After(args, "filter_by_value")
	if !ok {
		return nil
	}
	if len(rest) < 2 {
		return Error("FILTER_BY_VALUE one or more arguments are missing")
	}
	if o.low, ok = sketch.ParseFloat(rest[0]); !ok {
		return Error("Couldn't parse MIN")
	}
	if o.high, ok = sketch.ParseFloat(rest[1]); !ok {
		return Error("Couldn't parse MAX")
	}
	o.byValue = true
	return nil
}

func (o *Options) parseTimestampFilter(args [][]byte) error {
	rest, found := argscan.After(args, "filter_by_ts")
	if !found {
		return nil
	}
	for _, arg := range rest {
		t, ok := parseTimestamp(arg)
		if !ok {
			break
		}
		o.timestamps = append(o.timestamps, t)
	}
	if o.timestamps == nil {
		return Error("FILTER_BY_TS one or more arguments are missing")
	}
	slices.Sort(o.timestamps)
	return nil
}
