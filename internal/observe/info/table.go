package info

import (
	"clusternode/internal/sentinel"
	"clusternode/metrics"
)

// nodeTable has all metrics of a data node, in the order in which INFO prints them.
var nodeTable = metrics.New("redis",
	serverSection,
	clientsSection,
	memorySection,
	persistenceSection,
	statsSection,
	replicationSection,
	cpuSection,
	hotkeysSection,
	modulesSection,
	section{Title: "Commandstats", Shown: metrics.ByAll, Items: []item{commandFamily}},
	section{Title: "Errorstats", Items: []item{errorFamily}},
	section{Title: "Latencystats", Shown: metrics.ByAll, Items: []item{latencyFamily}},
	clusterSection,
	proxySection,
	archiveSection,
	searchSection,
	tenantsSection,
	keyspaceSection,
	healthSection,
	healthSeries,
	unsavedSection,
	prometheusSection,
)

// sentinelTable has all metrics of a sentinel. The sections without a title appear only in Prometheus.
var sentinelTable = metrics.New("redis",
	serverSection,
	clientsSection,
	statsSection,
	cpuSection,
	sentinelSection,
	prometheusSection,
	section{Items: []item{commandFamily, errorFamily, metrics.From((*sample).sentinel, sentinel.ExtraMetrics...)}},
)

// The types of package metrics, for a table that is read from a sample.
type (
	item    = metrics.Item[*sample]
	field   = metrics.Figure[*sample]
	section = metrics.Section[*sample]
	family  = metrics.Family[*sample]
)

// gauge declares an integer that goes up and down.
func gauge(name string, read func(s *sample) int64) *field { return metrics.Gauge(name, read) }

// counter declares an integer that only grows, until CONFIG RESETSTAT.
func counter(name string, read func(s *sample) int64) *field { return metrics.Counter(name, read) }

// text declares a string, which has no Prometheus series.
func text(name string, read func(s *sample) string) *field { return metrics.Label(name, read) }

// decimal declares a gauge that INFO prints with a fixed number of decimals.
func decimal(name string, decimals int, read func(s *sample) float64) *field {
	return metrics.Of(name, metrics.Level, func(s *sample) metrics.Value { return metrics.Float(read(s), decimals) })
}

// flag declares a gauge that is 1 or 0.
func flag(name string, read func(s *sample) bool) *field {
	return metrics.Of(name, metrics.Level, func(s *sample) metrics.Value { return metrics.Flag(read(s)) })
}

// status declares a field that is "ok" or "err" in INFO, and 1 or 0 in Prometheus.
func status(name string, ok func(s *sample) bool) *field {
	return metrics.Of(name, metrics.Word, func(s *sample) metrics.Value { return metrics.Status(ok(s)) })
}

// setting declares a gauge that shows the value of an integer directive.
func setting(name, directive string) *field {
	return gauge(name, func(s *sample) int64 { return s.Config.Int(directive) })
}

// constant declares a gauge that is always n, usually for a Redis feature that this server lacks.
func constant(name string, n int64) *field {
	return gauge(name, func(*sample) int64 { return n }).Constant()
}

// zeroCounter declares a Redis counter of something that this server never does.
func zeroCounter(name string) *field {
	return counter(name, func(*sample) int64 { return 0 }).Constant()
}

// percent returns part as a percentage of whole, or 0 if whole is not positive.
func percent(part, whole int64) float64 {
	if whole <= 0 {
		return 0
	}
	return 100 * (float64(part) / float64(whole))
}
