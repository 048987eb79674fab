package member

import (
	"strings"

	"clusternode/internal/region"
	"clusternode/metrics"
)

// RegionMetrics returns the fields of INFO cluster about the regions. There are none unless a node has a region or the
// cluster has an active one. Package internal/admin/topology reads them.
func RegionMetrics() []metrics.Item[*Voting] {
	used := func(s *Voting) bool { return s != nil && len(s.view.Regions().Members) > 0 }
	text := func(name string, read func(*region.Status) string) metrics.Item[*Voting] {
		value := func(s *Voting) string { return read(s.view.Regions()) }
		return metrics.Label(name, value).When(func(s *Voting) bool { return used(s) && value(s) != "" })
	}
	measured := func(s *Voting) bool { return used(s) && s.view.Regions().Lag.Load() != region.UnknownLag }
	return []metrics.Item[*Voting]{
		text("cluster_region", func(r *region.Status) string { return r.Self.Region }),
		text("cluster_region_state", func(r *region.Status) string { return r.State }),
		text("cluster_region_active", func(r *region.Status) string { return r.Active }),
		text("cluster_region_next", func(r *region.Status) string { return r.Next }),
		text("cluster_region_leaving", func(r *region.Status) string { return r.Leaving }),
		text("cluster_region_promoted", func(r *region.Status) string { return r.Promoted }),
		text("cluster_region_detached", func(r *region.Status) string { return strings.Join(r.Detached, ",") }),
		text("cluster_region_waiting_for", func(r *region.Status) string { return r.WaitsFor }),
		text("cluster_region_deletion_waiting_for", func(r *region.Status) string { return r.DeletionWaitsFor }),
		metrics.Gauge("cluster_region_promotions", func(s *Voting) int64 { return s.view.Regions().Promotion.Count() }).When(used),
		metrics.Gauge("cluster_region_lag_ms", func(s *Voting) int64 { return s.view.Regions().Lag.Load().Milliseconds() }).When(measured),
	}
}
