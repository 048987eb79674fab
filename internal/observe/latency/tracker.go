package latency

import (
	"math"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/overview"
)

// Tracker holds a node's slow log, latency monitor and shared histograms. Call Bind before any
// method other than Handlers. A Tracker must not be copied.
type Tracker struct {
	cfg     *config.Config
	table   *core.Table
	slowlog slowlog
	tenants tenantLogs
	monitor latencyMonitor

	requests, replies        slowlog    // the large ones, for COMMANDLOG
	entryArgs, entryArgBytes config.Var // what an entry keeps of a command

	// slow is the least duration, ns, that the slow log or the latency monitor
	// wants to know of.
	slow atomic.Int64
	// timeEach: the commands of a batch are timed one by one, because an average
	// would hide what slow is to find.
	timeEach atomic.Bool
	tracking config.Var // latency-tracking: histograms by command
	// percentiles are latency-tracking-info-percentiles.
	percentiles atomic.Pointer[[]percentile]
	pooled      poolTimes
}

const never = math.MaxInt64

// percentile is one of those that INFO latencystats prints.
type percentile struct {
	text    string
	percent float64
}

// Bind reads the slow log and latency directives and follows CONFIG SET.
func (t *Tracker) Bind(c *config.Config, table *core.Table) {
	t.cfg, t.table = c, table
	apply := func(f func(), directives ...string) {
		f()
		c.HookAll(func() error { f(); return nil }, directives...)
	}
	t.tracking = c.Var("latency-tracking")
	t.ResetPooled()
	t.bindCommandLogs(c)
	apply(func() {
		t.slowlog.maxLen.Store(c.Int("slowlog-max-len"))
		t.slowlog.threshold.Store(nanos(c.Int("slowlog-log-slower-than"), time.Microsecond, -1))
		t.monitor.threshold.Store(nanos(c.Int("latency-monitor-threshold"), time.Millisecond, 0))
		slower := t.slowlog.threshold.Load()
		if c.Int("slowlog-max-len") == 0 {
			slower = never
		}
		t.slow.Store(min(slower, t.monitor.threshold.Load()))
		t.timeEach.Store(slower < int64(time.Millisecond) || t.monitor.threshold.Load() != never)
	}, "slowlog-max-len", "slowlog-log-slower-than", "latency-monitor-threshold")
	apply(func() {
		var list []percentile
		for _, text := range c.Strings("latency-tracking-info-percentiles") {
			percent, _ := strconv.ParseFloat(text, 64) // the directive's codec wrote it
			list = append(list, percentile{text, percent})
		}
		t.percentiles.Store(&list)
	}, "latency-tracking-info-percentiles")
}

// nanos is n units in nanoseconds; n <= off, and what is too much, is never.
func nanos(n int64, unit time.Duration, off int64) int64 {
	if n <= off || n > never/int64(unit) {
		return never
	}
	return n * int64(unit)
}

// NoteSlow tells the slow log and the latency monitor of a command that took
// as long as one of them waits for.
func (t *Tracker) NoteSlow(spec *core.Spec, args [][]byte, nanos int64, from Origin, c *core.Client) {
	if nanos >= t.slowlog.threshold.Load() && t.slowlog.maxLen.Load() > 0 && !spec.Is(core.SkipSlowlog) && !isDashboardPoll(spec, c.Name) {
		t.addSlow(spec, args, nanos/int64(time.Microsecond), from, c)
	}
	event := eventCommand
	if spec.Is(core.Fast) {
		event = eventFastCommand
	}
	t.Event(event, nanos)
}

// isDashboardPoll recognizes the commands with which the dashboard would push those of applications out of the slow
// log. Any client can take its name, so the list has no command that touches data.
func isDashboardPoll(spec *core.Spec, client string) bool {
	return client == overview.ClientName && slices.Contains([]string{
		"hello", "auth", "select", "info", "slowlog|get", "acl|list", "function|list", "config|get",
		"cluster|nodes", "cluster|info", "cluster|events", "cluster|slot-stats", "cluster|getslotmigrations",
		"ft._list", "ft._dump", "ft.info", "memory|stats",
	}, spec.FullName())
}

// Tracking reports whether latency-tracking is on.
func (t *Tracker) Tracking() bool { return t.tracking.Load() != 0 }

// IsSlow reports whether a command that took nanos must be passed to NoteSlow.
func (t *Tracker) IsSlow(nanos int64) bool { return nanos >= t.slow.Load() }

// TimeEach reports whether the commands of a batch must be timed individually.
func (t *Tracker) TimeEach() bool { return t.timeEach.Load() }

// Handlers returns the handlers of SLOWLOG, COMMANDLOG and LATENCY, except LATENCY HISTOGRAM (see ReplyHistogram).
func (t *Tracker) Handlers() map[string]core.Handler {
	return map[string]core.Handler{
		"slowlog|get":      t.handleSlowlogGet,
		"slowlog|len":      t.handleSlowlogLen,
		"slowlog|reset":    t.handleSlowlogReset,
		"commandlog|get":   t.handleCommandlogGet,
		"commandlog|len":   t.handleCommandlogLen,
		"commandlog|reset": t.handleCommandlogReset,
		"latency|latest":   t.handleLatencyLatest,
		"latency|history":  t.handleLatencyHistory,
		"latency|graph":    t.handleLatencyGraph,
		"latency|doctor":   t.handleLatencyDoctor,
		"latency|reset":    t.handleLatencyReset,
	}
}
