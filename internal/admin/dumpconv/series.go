package dumpconv

import (
	"errors"
	"fmt"
	"strconv"

	"clusternode/internal/admin/client"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/rdb"
)

// LinkSeries adds the source and the rules to the payload of a time series from Redis, whose DUMP
// omits them. It computes the open buckets from the samples.
func (f *Converter) LinkSeries(payload []byte, links client.SeriesLinks) ([]byte, error) {
	r, err := rdb.OpenPayload(payload, false)
	if err != nil {
		return nil, err
	}
	v, err := r.Value(f.space, &rdb.DefaultLimits)
	if err != nil {
		return nil, err
	}
	defer func() { v.Free(f.space) }()
	if datatype.Of(v.Type, v.Bytes) != series.Type {
		return nil, errors.New("the value is not a time series")
	}
	if err := v.Edit(f.space, func(b datatype.Body) error { return link(series.Edit(b), links) }); err != nil {
		return nil, err
	}
	return rdb.AppendPayload(nil, f.space, v, rdb.Options{Compress: true}), nil
}

func link(e series.Editor, links client.SeriesLinks) error {
	for _, listed := range links.Rules {
		kind, known := aggregator.Parse([]byte(listed.Aggregator))
		duration, _ := strconv.ParseInt(listed.Duration, 10, 64)
		align, err := strconv.ParseInt(listed.Alignment, 10, 64)
		if err != nil || !known || duration <= 0 || align < 0 {
			return fmt.Errorf("the rule %.100q is not supported", listed)
		}
		rule := series.Rule{Duration: duration, Align: align, Start: series.NoBucket, Kind: kind, State: aggregator.New(kind)}
		fillOpenBucket(e.Series, &rule)
		if err := e.AddRule([]byte(listed.Destination), rule); err != nil {
			return err
		}
	}
	if links.HasSource {
		return e.SetSource([]byte(links.Source))
	}
	return nil
}

func fillOpenBucket(s series.Series, rule *series.Rule) {
	last, ok := s.Last()
	if !ok {
		return
	}
	start, end := aggregator.Bucket(last.Time, rule.Duration, rule.Align)
	rule.Start = start
	rule.State.SetBucket(start, end, false)
	for times, values := range s.Batches(0, start-1, true) {
		rule.State.SetPrevious(times[0], values[0])
		break
	}
	for times, values := range s.Batches(start, last.Time, false) {
		rule.State.AddBatch(times, values)
	}
}
