package bylabel

import (
	"cmp"
	"context"
	"time"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/labels"
	"clusternode/internal/datatype/timeseries/ranges"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/resp"
)

const errNoPermission = fanout.ReplyError("NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter")

// shard computes this node's answer to a request.
type shard struct {
	q        *request
	access   access
	reader   *ranges.Reader
	budget   budget
	overflow error // why a part of the answer was dropped

	answer *resp.Writer
	groups *groups // with GROUPBY

	// Buffers for the current series.
	key    core.Key
	labels []series.Label
}

// evaluate replaces the contents of w with the answer.
func (s *Service) evaluate(ctx context.Context, r *fanout.Request, q *request, w *resp.Writer, memory budget) error {
	ctx = fanout.Paced(ctx, r.Caller)
	sh := &shard{q: q, access: access{ctx: ctx, request: r}, reader: ranges.NewReader(&q.options), budget: memory}
	defer sh.reader.Close()
	*w = resp.Writer{Buf: w.Buf[:0], Proto: w.Proto, Limit: sh}
	defer func() { w.Limit = nil }()
	sh.answer = w
	if q.grouped() {
		sh.groups = newGroups(q.reducer, memory)
	}
	if !r.Caller.C.Has(core.ClientInExec) {
		sh.access.executor = s.options.Executor(r.Caller)
	}
	keys, err := s.indexes.Find(ctx, &sh.access, r.DB, r.Slots, q.filter)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if err := sh.visit(key); err != nil {
			return err
		}
	}
	if q.grouped() {
		w.Buf = sh.groups.appendAnswer(w.Buf)
	}
	return nil
}

// visit adds a series to the answer, if it still exists and matches.
func (sh *shard) visit(key labels.Key) error {
	q, r := sh.q, sh.access.request
	sh.key = core.Key{Bytes: append(sh.key.Bytes[:0], key.Name...), Slot: key.Slot}
	in, exists, err := sh.access.open(&sh.key, q.options.Latest)
	if !exists {
		return err
	}
	defer sh.access.Unlock()
	if !q.filter.Matches(in.Series) {
		return nil
	}
	if !r.MayRead(sh.key.Bytes) { // also for TS.QUERYINDEX, whose result reveals labels
		return errNoPermission
	}
	if q.command != queryIndex {
		r.Caller.Read(&sh.key) // records the access
		if q.command != mget && q.options.Cost(in.Series) > int64(time.Millisecond) {
			sh.access.pin()
		}
	}
	if !q.grouped() {
		return sh.addSeries(&in)
	}
	value, ok := in.Series.Label(q.groupBy)
	if !ok {
		return nil
	}
	g, err := sh.groups.join(value, key.Name)
	if err != nil {
		return err
	}
	return sh.reader.Read(&in, g)
}

func (sh *shard) addSeries(in *ranges.Input) error {
	w := sh.answer
	w.Raw(appendLength(appendField(make([]byte, 0, 128), sh.key.Bytes), 0))
	start := len(w.Buf)
	if err := sh.writeSeries(w, in); err != nil {
		return err
	}
	if w.Dropped > 0 || len(w.Buf) > sh.budget.limit {
		return cmp.Or[error](sh.overflow, ranges.ErrTooLarge)
	}
	endField(w.Buf, start)
	return nil
}

// writeSeries writes the part of the reply that follows the key.
func (sh *shard) writeSeries(w *resp.Writer, in *ranges.Input) error {
	q := sh.q
	if q.command == queryIndex {
		return nil
	}
	sh.labels = sh.labels[:0]
	if q.withLabels || q.selected != nil {
		for name, value := range in.Series.Labels() {
			sh.labels = append(sh.labels, series.Label{Name: name, Value: value})
		}
	}
	q.writeLabels(w, sh.labels)
	if q.command == mget {
		ranges.WriteLast(w, in)
		return nil
	}
	if w.Proto >= 3 {
		writeKinds(w, "aggregators", q.options.Aggregators...)
	}
	return sh.reader.Write(w, in)
}
