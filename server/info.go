package server

import (
	"slices"

	"clusternode/command"
	"clusternode/gossip/member"
	"clusternode/internal/access/proxy"
	"clusternode/internal/search"
	"clusternode/internal/sharedstate/sharing"
	"clusternode/metrics"
)

// Version is the release of this project.
const Version = "0.6.0"

// figures is the table of everything that this server tells about itself, in
// the order in which INFO prints it. INFO and the Prometheus page (see
// wire_web.go) are printed from it.
var figures = metrics.New("redis",
	serverSection,
	clientsSection,
	memorySection,
	persistenceSection,
	statsSection,
	replicationSection,
	cpuSection,
	hotkeysSection,
	section{Title: "Modules", Items: []item{(&family{Rows: command.ModuleRows[*reading]}).Constant()}},
	metrics.Section[*reading]{Title: "Commandstats", Shown: metrics.ByAll, Items: []metrics.Item[*reading]{commandFamily}},
	metrics.Section[*reading]{Title: "Errorstats", Items: []metrics.Item[*reading]{errorFamily}},
	metrics.Section[*reading]{Title: "Latencystats", Shown: metrics.ByAll, Items: []metrics.Item[*reading]{latencyFamily}},
	metrics.Section[*reading]{Title: "Cluster", Items: []metrics.Item[*reading]{
		metrics.Of("cluster_enabled", metrics.Level, func(r *reading) metrics.Value { return metrics.Flag(r.clustered()) }).As("cluster_enabled"),
		level("cluster_pinned_from", func(r *reading) int64 { return int64(r.s.env.Pinning) }).When(func(r *reading) bool { return r.s.env.Pinning > 0 && !r.standalone() }),
		level("cluster_pinned_databases", func(r *reading) int64 { return int64(r.s.env.ClusterDatabases - int(r.s.env.Pinning)) }).When(func(r *reading) bool { return r.s.env.Pinning > 0 }),
		metrics.If((*reading).clustered, metrics.From((*reading).voting, slices.Concat(member.AddressMetrics(),
			member.VotingMetrics(), member.AutopilotMetrics(), member.RegionMetrics())...)),
		metrics.If((*reading).hasBus, metrics.From(func(r *reading) *sharing.Status { return r.s.shared.Status() }, sharing.Metrics()...)),
	}},
	section{Title: "Proxy", Shown: metrics.IfFilled, Items: []item{metrics.From(func(r *reading) *proxy.Proxy { return r.s.net.proxy }, proxy.Metrics()...), linkedClients}},
	archiveSection,
	section{Title: "Search", Shown: metrics.ByName, Items: []item{metrics.From(func(r *reading) *search.Info { return r.s.search.Info() }, search.Metrics()...)}},
	section{Title: "Tenants", Shown: metrics.ByName, Items: []item{metrics.From(func(r *reading) *sharing.Service {
		if !r.clustered() { // also for every client of the proxy
			return nil
		}
		return r.s.shared
	}, sharing.TenantMetrics())}},
	metrics.Section[*reading]{Title: "Keyspace", Items: []metrics.Item[*reading]{keyspaceFamily}},
	healthSection,
	healthSeries,
	pageSection,
)

func (r *reading) hasBus() bool           { return r.s.bus != nil }
func (r *reading) voting() *member.Voting { return r.s.bus.Voting() }

// handleInfo replies INFO [section ...].
func (s *Server) handleInfo(x *command.Ctx) {
	names := make([]string, 0, len(x.Args)-1)
	for _, a := range x.Args[1:] {
		names = append(names, string(a))
	}
	r := s.readingOf(x)
	defer r.release()
	if len(names) == 0 && !r.readPublished() && r.givesUp() { // the default sections need all loops
		return
	}
	at := len(x.W.Buf)
	x.W.Buf = s.figures().Info(slices.Grow(x.W.Buf, 7<<10), r, names...)
	x.W.WrapText(at, s.sentinel == nil) // Redis Sentinel sends a bulk string in RESP3 too.
}

// Short forms for the tables of figures.
type (
	item    = metrics.Item[*reading]
	figure  = metrics.Figure[*reading]
	section = metrics.Section[*reading]
	family  = metrics.Family[*reading]
)

// level is a whole number that goes up and down.
func level(name string, read func(r *reading) int64) *figure { return metrics.Gauge(name, read) }

// count is a whole number that only grows.
func count(name string, read func(r *reading) int64) *figure { return metrics.Counter(name, read) }

// label is a text.
func label(name string, read func(r *reading) string) *figure { return metrics.Label(name, read) }

// fixed is a number with decimals that goes up and down.
func fixed(name string, decimals int, read func(r *reading) float64) *figure {
	return metrics.Of(name, metrics.Level, func(r *reading) metrics.Value { return metrics.Float(read(r), decimals) })
}

// yes is 1 or 0.
func yes(name string, read func(r *reading) bool) *figure {
	return level(name, func(r *reading) int64 {
		if read(r) {
			return 1
		}
		return 0
	})
}

// setting is a directive with a whole number.
func setting(name, directive string) *figure {
	return level(name, func(r *reading) int64 { return r.s.cfg.Int(directive) })
}

// none is a level of something that this server does not have (yet), always n.
func none(name string, n int64) *figure {
	return level(name, func(*reading) int64 { return n }).Constant()
}

// unbuilt is a counter of something that this server does not do (yet).
func unbuilt(name string) *figure { return count(name, func(*reading) int64 { return 0 }).Constant() }

// ratio is a/b, 0 for an empty b.
func ratio(a, b int64) float64 {
	if b <= 0 {
		return 0
	}
	return float64(a) / float64(b)
}
