package monitor

import (
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/overview"
)

// historyLength is the number of samples in the charts.
const historyLength = 300

// counters are totals from INFO, or their growth per second.
type counters struct{ calls, microseconds, hits, misses, proxied float64 }

func (c *counters) add(o counters) {
	*c = counters{c.calls + o.calls, c.microseconds + o.microseconds, c.hits + o.hits, c.misses + o.misses, c.proxied + o.proxied}
}

// unmeasured are the commands of monitoring and replication. They would dominate the charts of an idle cluster.
var unmeasured = []string{"info", "cluster", "slowlog", "acl", "config", "function", "auth", "replconf", "psync", "ft.info", "ft._list", "ft._dump"}

func parseCounters(info string) counters {
	c := counters{hits: float64(client.InfoNumber(info, "keyspace_hits")), misses: float64(client.InfoNumber(info, "keyspace_misses"))}
	c.proxied = float64(client.InfoNumber(info, "proxy_commands"))
	for row := range strings.Lines(info) {
		stats, ok := strings.CutPrefix(row, "cmdstat_")
		if !ok {
			continue
		}
		name, stats, _ := strings.Cut(stats, ":")
		if name, _, _ = strings.Cut(name, "|"); !slices.Contains(unmeasured, name) {
			c.add(counters{calls: float64(client.InfoPart(stats, "calls")), microseconds: float64(client.InfoPart(stats, "usec"))})
		}
	}
	return c
}

// rates follows the counters of a node.
type rates struct {
	perSecond counters
	totals    counters
	at        time.Time
	run       string
}

func (r *rates) add(info string, at time.Time) {
	was := *r
	*r = rates{totals: parseCounters(info), at: at, run: client.InfoField(info, "run_id")}
	seconds := at.Sub(was.at).Seconds()
	grew := func(now, before float64) float64 { return (now - before) / seconds }
	c := counters{
		grew(r.totals.calls, was.totals.calls), grew(r.totals.microseconds, was.totals.microseconds),
		grew(r.totals.hits, was.totals.hits), grew(r.totals.misses, was.totals.misses), grew(r.totals.proxied, was.totals.proxied),
	}
	if r.run == "" || r.run != was.run || seconds <= 0 || min(c.calls, c.microseconds, c.hits, c.misses, c.proxied) < 0 { // restarted, or CONFIG RESETSTAT
		c = counters{calls: float64(client.InfoNumber(info, "instantaneous_ops_per_sec"))}
	}
	r.perSecond = c
}

// addSample extends the charts by the nodes that have replied.
func (m *dashboard) addSample(now time.Time) {
	var primaries, replicas, all counters
	s := overview.Sample{Time: now.UnixMilli()}
	var memory int64
	var timed float64
	for _, p := range m.all() {
		if p.last == nil || p.last.info == "" {
			continue
		}
		if !m.current(p, now) { // its data counts until another node has its slots
			if p.listed != nil && !p.listed.Slots.Empty() {
				memory += client.InfoNumber(p.last.info, "used_memory")
			}
			continue
		}
		c := p.rates.perSecond
		if all.add(c); p.last.own.Replica() {
			replicas.add(c)
			s.ReplicaCommands = &replicas.calls
			continue
		}
		if primaries.add(c); c.microseconds > 0 {
			timed += c.calls
		}
		memory += client.InfoNumber(p.last.info, "used_memory")
		s.Commands, s.Memory = &primaries.calls, &memory
	}
	if timed > 0 {
		s.Latency = new(primaries.microseconds / timed)
	}
	if lookups := all.hits + all.misses; lookups > 0 {
		s.HitRate = new(all.hits / lookups)
	}
	// Published states share the old samples, so they are not moved.
	m.history = append(m.history[max(len(m.history)+1-historyLength, 0):], s)
}
