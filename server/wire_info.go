package server

import (
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/observe/health"
	"clusternode/internal/observe/info"
	"clusternode/internal/observe/meminfo"
	"clusternode/keyspace"
)

// newInfoNode hands the node's services to package info. They must all exist.
func (s *Server) newInfoNode() *info.Node {
	n := &info.Node{
		Version: Version, RunID: s.start.runID, StartTime: s.start.time, EventLoops: len(s.loops) > 0,
		Config: s.cfg, Env: &s.env, Keyspace: s.ks, Scripts: &s.scripting.cache, Search: s.search,
		Counters: &s.counters, Rates: &s.rates, Latency: &s.obs.latency, Hotkeys: &s.obs.hotkeys,
		Listeners: s.net.listeners, ACL: &s.access, Pause: &s.pause.Pause, Proxy: s.net.proxy,
		PubSub: s.hub, Tracking: &s.tracking,
		Snapshots: s.snaps, AOF: &s.aof.AOF, WriteLog: &s.aof.writeLog, Archive: s.repl.archive,
		Repl: &s.repl.State, Primary: s.repl.primary, Link: &s.repl.link, Failover: s.repl.failover,
		LostWrites: s.repl.lost,
		Shared:     s.shared, Migrate: &s.keyMoves, Sentinel: s.sentinel,
	}
	if s.bus != nil {
		n.Cluster = s.bus.Member
	}
	return n
}

// handleInfo implements INFO [section ...].
func (s *Server) handleInfo(x *core.Ctx) {
	sections := make([]string, 0, len(x.Args)-1)
	for _, arg := range x.Args[1:] {
		sections = append(sections, string(arg))
	}
	c := borrowCollector(workerOf(x), connOf(x))
	defer c.release()
	// The default sections need the counters of all loops. Unless these are published, offload before printing.
	if len(sections) == 0 && !c.readPublished() && c.givesUp() {
		return
	}
	request := info.Request{Host: infoHost{c}, Now: x.Now, Standalone: connOf(x).scope.standalone}
	start := len(x.W.Buf)
	x.W.Buf = s.info.AppendInfo(slices.Grow(x.W.Buf, 7<<10), request, sections...)
	x.W.WrapText(start, s.sentinel == nil) // Redis Sentinel sends a bulk string in RESP3 too.
}

// infoHost implements info.Host. The collector has the methods that ask the event loops.
type infoHost struct{ *collector }

func (h infoHost) SynchronousReplica() bool             { return h.s.isSynchronousReplica() }
func (h infoHost) Stall() string                        { return h.s.stall() }
func (h infoHost) UnsavedUsers() []string               { return h.s.access.Unsaved() }
func (h infoHost) Health(isReplica bool) *health.Report { return h.s.health(isReplica) }

func (h infoHost) TimeOverMaxmemory() (total, current time.Duration) { return h.s.timeOverLimit() }

func (h infoHost) Memory(housekeeping *keyspace.HouseStats) meminfo.Usage {
	return h.s.memoryUsage(h.w, housekeeping)
}

func (h infoHost) Shutdown() (inProgress bool, millisLeft int64) {
	return h.s.life.leaving.underWay(), h.s.life.leaving.millisLeft()
}

func (h infoHost) Clients() info.ClientCounts {
	s := h.s
	return info.ClientCounts{
		Blocked:  s.pause.Blocked.Load() + s.clients.blocked.Load() + s.life.leaving.clients.Load(),
		PubSub:   s.hub.Clients(),
		Tracking: s.tracking.Clients(),
	}
}
