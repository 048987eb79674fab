package proxy

import (
	"sync/atomic"

	"clusternode/metrics"
)

// totals are the counters of Stats, by their names in INFO.
var totals = []struct {
	name, help string
	of         func(*Stats) *atomic.Int64
}{
	{"proxy_connections_received", "Connections accepted on the proxy ports.", func(s *Stats) *atomic.Int64 { return &s.Accepted }},
	{"proxy_commands", "Commands received from proxy clients.", func(s *Stats) *atomic.Int64 { return &s.Commands }},
	{"proxy_forwarded_requests", "Requests sent to other nodes.", func(s *Stats) *atomic.Int64 { return &s.Forwarded }},
	{"proxy_split_commands", "Commands split by slot or sent to all primaries.", func(s *Stats) *atomic.Int64 { return &s.Split }},
	{"proxy_retries", "Requests repeated because they had not been executed.", func(s *Stats) *atomic.Int64 { return &s.Retries }},
	{"proxy_refused_commands", "Commands refused because they cannot be atomic in their database.", func(s *Stats) *atomic.Int64 { return &s.Refused }},
	{"proxy_failed_commands", "Commands for which no owner was found in time.", func(s *Stats) *atomic.Int64 { return &s.Failed }},
	{"proxy_closed_clients", "Clients closed because a backend connection broke or changed.", func(s *Stats) *atomic.Int64 { return &s.Closed }},
	{"proxy_broken_links", "Links to other nodes that have ended.", func(s *Stats) *atomic.Int64 { return &s.BrokenLinks }},
	{"proxy_net_input_bytes", "Bytes read from proxy clients.", func(s *Stats) *atomic.Int64 { return &s.BytesIn }},
	{"proxy_net_output_bytes", "Bytes written to proxy clients.", func(s *Stats) *atomic.Int64 { return &s.BytesOut }},
}

// Metrics are the fields of INFO proxy and their series. A nil Proxy has none.
func Metrics() []metrics.Item[*Proxy] {
	on := func(p *Proxy) bool { return p != nil }
	items := []metrics.Item[*Proxy]{
		metrics.Gauge("proxy_clients", func(p *Proxy) int64 { return p.Stats.Clients.Load() }).
			As("proxy_clients").Saying("Clients connected to the proxy ports."),
		metrics.Gauge("proxy_backends", func(p *Proxy) int64 { return p.Stats.Backends.Load() }).
			As("proxy_backends").Saying("Connections of proxy clients on other nodes."),
		metrics.Gauge("proxy_links", func(p *Proxy) int64 { return p.Stats.Links.Load() }).
			As("proxy_links").Saying("Links that carry proxy clients to other nodes."),
	}
	for _, t := range totals {
		items = append(items, metrics.Counter(t.name, func(p *Proxy) int64 { return t.of(&p.Stats).Load() }).As(t.name+"_total").Saying(t.help))
	}
	return []metrics.Item[*Proxy]{metrics.If(on, items...)}
}

// ResetStats zeroes the counters, for CONFIG RESETSTAT. p may be nil.
func (p *Proxy) ResetStats() {
	for i := 0; p != nil && i < len(totals); i++ {
		totals[i].of(&p.Stats).Store(0)
	}
}
