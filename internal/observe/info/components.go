package info

import (
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/observe/health"
	"clusternode/internal/observe/meminfo"
	"clusternode/internal/search"
	"clusternode/internal/sentinel"
	"clusternode/internal/sharedstate/sharing"
	"clusternode/internal/storage/archive"
	"clusternode/metrics"
)

// The sections in this file include the tables that other packages declare for their own metrics.

var memorySection = section{Title: "Memory", Items: []item{metrics.From((*sample).memory, meminfo.Metrics...)}}

func (s *sample) memory() *meminfo.Usage {
	return s.cache.memory.get(func() meminfo.Usage { return s.Host.Memory(s.housekeeping()) })
}

var modulesSection = section{Title: "Modules", Items: []item{(&family{Rows: core.ModuleRows[*sample]}).Constant()}}

var proxySection = section{Title: "Proxy", Shown: metrics.IfFilled, Items: []item{
	metrics.From(func(s *sample) *proxy.Proxy { return s.Proxy }, proxy.Metrics()...),
	// The proxies of other nodes can have clients on a node that has no proxy port itself.
	gauge("proxy_linked_clients", func(s *sample) int64 { return s.Counters.LinkedClients.Load() }).
		When(func(s *sample) bool { return s.Proxy != nil || s.Counters.LinkedClients.Load() > 0 }).
		As("proxy_linked_clients").
		Saying("Connections that other nodes' proxies have on this node, even if it has no proxy port. " +
			"`connected_clients` counts only their links."),
}}

var archiveSection = section{Title: "Archive", Shown: metrics.IfFilled, Items: []item{
	metrics.From((*sample).archive, archive.Metrics()...),
}}

func (s *sample) archive() *archive.Info {
	return s.cache.archive.get(func() archive.Info {
		return archive.Info{Status: s.Archive.Status(), Config: s.Config}
	})
}

var searchSection = section{Title: "Search", Shown: metrics.ByName, Items: []item{
	metrics.From(func(s *sample) *search.Info { return s.Search.Info() }, search.Metrics()...),
}}

var tenantsSection = section{Title: "Tenants", Shown: metrics.ByName, Items: []item{
	metrics.From((*sample).tenants, sharing.TenantMetrics()),
}}

// tenants returns the service that knows the tenants. It is nil outside cluster mode, and for clients of the proxy.
func (s *sample) tenants() *sharing.Service {
	if !s.clustered() || s.anonymous {
		return nil
	}
	return s.Shared
}

// healthSection is INFO health, and healthSeries is the same report for Prometheus.
var (
	healthSection = section{Title: "Health", Shown: metrics.ByName, Items: []item{
		metrics.From((*sample).health, health.Fields()...),
	}}
	healthSeries = section{Items: []item{metrics.From((*sample).health, health.Series()...)}}
)

func (s *sample) health() *health.Report { return s.Host.Health(s.isReplica()) }

var sentinelSection = section{Title: "Sentinel", Items: []item{metrics.From((*sample).sentinel, sentinel.Metrics...)}}

func (s *sample) sentinel() *sentinel.Status { return s.cache.sentinel.get(s.Sentinel.Status) }
