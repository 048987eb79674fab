// Package metrics is the registry behind INFO and the Prometheus endpoint. Each metric is declared
// once, with its INFO name, kind, unit, read function and Prometheus name, and both outputs are
// generated from that declaration.
//
// The declarations are not in this package. To add a metric, see internal/observe/info, or the table of
// the component that it describes, such as internal/access/proxy/metrics.go.
//
// # Terms
//
//   - Source, or look: the sample of a server's state from which the metrics are read. It is the
//     type parameter S.
//   - Figure: one metric. It is a number or a string, with one INFO line and at most one series.
//   - Family: metrics that have one [Row] for each command, database, error or similar. A [Spread]
//     is a distribution of values.
//   - Section: the metrics under one INFO heading, in output order. A section without a title
//     appears only in Prometheus.
//   - Series: a Prometheus metric name, without the namespace.
//
// # Output
//
//	Section{figures} -> New -> Registry -> Info(names) -> "# Clients\r\nconnected_clients:1\r\n..."
//	                              |
//	                              +-----> Handler -> GET /metrics -> "redis_connected_clients 1"
//
// Series have the names that redis_exporter uses, so dashboards and alerts written for it work
// unchanged. Where its type or unit differs from INFO's, the declaration says so: [Figure.AsGauge]
// exports a counter as a gauge, and [Figure.Times] scales a value, for example from microseconds to
// seconds.
//
// # Invariants
//
// Text values, row names and labels may come from clients and are escaped on output. If several
// rows have the same labels, Prometheus gets the first.
//
// A [Registry] is immutable, and [New] panics on a duplicate name. Each source belongs to the call
// that created it. Read functions are called in declaration order, on one goroutine. The exception
// is a [Figure.Constant], which the first INFO reads in advance.
//
// # Where to start
//
// Start with figure.go, then registry.go, which selects and prints the INFO sections.
//
//   - family.go has families, value.go formats values, and page.go serves Prometheus.
//   - from.go embeds a component's metrics in a larger table, and groups metrics under a condition.
//   - layout.go prints a list of metrics with their fixed text prepared in advance.
//   - meter.go, peak.go and recent.go compute rates and maxima from samples. [Meter] and [Peak] are
//     safe for concurrent use, but [RecentPeaks] is not.
package metrics
