package bylabel

import (
	"math"

	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/labels"
	"clusternode/internal/datatype/timeseries/ranges"
	"clusternode/internal/encoding/argscan"
)

// The commands.
const (
	queryIndex = "ts.queryindex"
	mget       = "ts.mget"
	mrange     = "ts.mrange"
	mrevrange  = "ts.mrevrange"
)

const maxSelectedLabels = 50

// request is a parsed command. It refers to the arguments.
type request struct {
	command    string
	filter     labels.Filter
	options    ranges.Options // TS.MGET uses only Latest
	withLabels bool
	selected   [][]byte

	groupBy    []byte
	reducer    aggregator.Kind // 0 without GROUPBY
	descending bool
	count      int64 // the most rows of a group
}

func (q *request) grouped() bool { return q.reducer != 0 }

// parse reads the arguments after the command's name.
func parse(command string, args [][]byte) (q *request, err error) {
	q = &request{command: command}
	switch command {
	case queryIndex:
		q.filter, err = labels.ParseFilter(args)
	case mget:
		err = q.parseGet(args)
	case mrange, mrevrange:
		err = q.parseRange(args)
	default:
		err = errMalformed
	}
	return q, err
}

// cut splits arguments at a keyword.
func cut(args [][]byte, keyword string) (before, after [][]byte, found bool) {
	if at := argscan.Find(args, keyword); at >= 0 {
		return args[:at], args[at+1:], true
	}
	return args, nil, false
}

func (q *request) parseGet(args [][]byte) (err error) {
	options, filter, found := cut(args, "filter")
	if !found {
		return ranges.ErrArity
	}
	q.options.Latest = argscan.Find(options, "latest") >= 0
	if err := q.parseLabels(options); err != nil {
		return err
	}
	q.filter, err = labels.ParseFilter(filter)
	return err
}

func (q *request) parseRange(args [][]byte) (err error) {
	if len(args) < 2 {
		return ranges.ErrArity
	}
	options, rest, found := cut(args[2:], "filter")
	if q.options, err = ranges.Parse(args[0], args[1], options, q.command == mrevrange); err != nil {
		return err
	}
	if !found {
		return ranges.Error("missing FILTER argument")
	}
	if err := q.parseLabels(options); err != nil {
		return err
	}
	if argscan.Find(options, "groupby") >= 0 {
		return ranges.Error("GROUPBY should always come after filter")
	}
	filter, grouping, grouped := cut(rest, "groupby")
	if len(filter) == 0 {
		return ranges.Error("missing labels for filter argument")
	}
	if q.filter, err = labels.ParseFilter(filter); err != nil || !grouped {
		return err
	}
	if len(grouping) != 3 || !sketch.Is(grouping[1], "reduce") {
		return ranges.ErrArity
	}
	q.groupBy = grouping[0]
	if q.reducer, _ = aggregator.Parse(grouping[2]); !q.reducer.Reduces() {
		return ranges.Error("Invalid reducer type")
	}
	if q.options.Width() > 1 {
		return ranges.Error("GROUPBY is not allowed when multiple aggregators are specified")
	}
	q.descending, q.count = q.options.Reverse, q.options.Count
	if q.descending && q.options.Aggregators != nil { // Redis aggregates the members of a group in ascending order
		q.options.Reverse, q.options.Count = false, math.MaxInt64
	}
	return nil
}

// selectionEnds are the words that end the list of SELECTED_LABELS.
var selectionEnds = []string{"aggregation", "count", "filter_by_ts", "filter_by_value", "groupby", "limit", "reduce"}

func (q *request) parseLabels(options [][]byte) error {
	q.withLabels = argscan.Find(options, "withlabels") >= 0
	_, names, found := cut(options, "selected_labels")
	for _, keyword := range selectionEnds {
		names, _, _ = cut(names, keyword)
	}
	switch {
	case !found:
	case q.withLabels:
		return ranges.Error("cannot accept WITHLABELS and SELECT_LABELS together")
	case len(names) == 0:
		return ranges.Error("SELECT_LABELS should have at least 1 parameter")
	case len(names) > maxSelectedLabels:
		return ranges.Error("reached max size for SELECT_LABELS")
	}
	q.selected = names
	return nil
}
