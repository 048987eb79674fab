package search

import (
	"context"
	"maps"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/bylabel"
)

// wireSeries adds the queries of time series by labels. They are canceled like other queries, and their
// index has the same memory limits.
func (s *Service) wireSeries() {
	o := &s.options
	s.series = bylabel.New(bylabel.Options{
		Config: o.Config, KS: o.KS, Fanout: o.Fanout, Executor: o.KeyspaceExecutor, Overfull: s.overfull,
		Context: func(x *core.Ctx) (context.Context, context.CancelFunc) { return s.Executor.SeriesContext(x) },
	})
	maps.Copy(s.handlers, s.series.Handlers())
}
