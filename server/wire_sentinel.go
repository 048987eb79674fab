package server

import (
	"errors"
	"sync"
	"time"

	"clusternode/command"
	"clusternode/config"
	"clusternode/internal/netx"
	"clusternode/internal/redislog"
	"clusternode/internal/sentinel"
	"clusternode/metrics"
)

// sentinelDialTimeout bounds a connection attempt. The sentinel's own timers decide what is down.
const sentinelDialTimeout = 15 * time.Second

// openSentinel creates the sentinel of a server in sentinel mode.
func (s *Server) openSentinel() (err error) {
	if !s.cfg.Sentinel() {
		return nil
	}
	s.log.SetRole(redislog.Sentinel)
	if err := s.cfg.CheckSentinelFile(); err != nil {
		return err
	}
	var warnInPlace sync.Once
	o := sentinel.Options{
		Log:         s.log,
		Dialer:      func() netx.Dialer { return s.dialer(sentinelDialTimeout, "tls-replication") },
		Port:        s.sentinelPort,
		Dir:         func() string { return s.cfg.String("dir") },
		Password:    func() string { return s.cfg.String("requirepass") },
		LogLevel:    func() string { return s.cfg.String("loglevel") },
		SetLogLevel: func(level string) error { return s.cfg.Set([]config.Pair{{Name: "loglevel", Value: level}}, true) },
		Publish: func(channel, message string) {
			s.publish(nil, s.hub.Registry, []byte(channel), []byte(message), exclusion{})
		},
		// Save takes only the Config's lock. Nobody calls the sentinel under that lock, except for Directives.
		Save: func() error {
			notAtomic, err := s.cfg.RewriteSentinel(s.sentinel.Directives)
			if notAtomic != nil {
				warnInPlace.Do(func() {
					s.log.Warning("Cannot replace %s atomically (%v), so it is overwritten in place and a crash can damage it. "+
						"Put it in a writable directory; in a container, mount the directory instead of the file.", s.cfg.ConfigFile(), notAtomic)
				})
			}
			return err
		},
	}
	lines := s.cfg.SentinelLines()
	for _, line := range lines {
		o.Directives = append(o.Directives, line.Words)
	}
	s.sentinel, err = sentinel.New(o)
	if bad, ok := errors.AsType[*sentinel.DirectiveError](err); ok {
		return lines[bad.Index].Fault(bad.Reason)
	}
	return err
}

// sentinelPort is the port at which other sentinels reach this one.
func (s *Server) sentinelPort() int {
	if port := s.cfg.Int("tls-port"); port != 0 && s.cfg.Bool("tls-replication") {
		return int(port)
	}
	return s.net.listeners.Port()
}

// startSentinel takes the place of loading data.
func (s *Server) startSentinel() {
	if err := s.sentinel.Start(); err != nil {
		s.fail(err)
		return
	}
	close(s.life.loaded)
}

// sentinelTable builds the command table of a sentinel from the handlers of a node.
func (s *Server) sentinelTable(handlers map[string]command.Handler) *command.Table {
	handlers["sentinel"] = func(x *command.Ctx) { s.sentinel.Command(x.W, x.Args) }
	handlers["publish"] = func(x *command.Ctx) {
		if string(x.Args[1]) != "__sentinel__:hello" {
			x.W.Error("ERR Only HELLO messages are accepted by Sentinel instances.")
			return
		}
		s.sentinel.Hello(string(x.Args[2]))
		x.W.Int(1)
	}
	handlers["role"] = func(x *command.Ctx) {
		primaries := s.sentinel.Status().Primaries
		x.W.Array(2)
		x.W.BulkString("sentinel")
		x.W.Array(len(primaries))
		for _, p := range primaries {
			x.W.BulkString(p.Name)
		}
	}
	return command.NewSentinelTable(handlers)
}

// sentinelFigures is the table of INFO and /metrics in sentinel mode.
var sentinelFigures = metrics.New("redis", serverSection, clientsSection, statsSection, cpuSection,
	section{Title: "Sentinel", Items: []item{metrics.From((*reading).sentinel, sentinel.Metrics...)}},
	pageSection,
	section{Items: []item{
		commandFamily, errorFamily,
		metrics.From((*reading).sentinel, sentinel.ExtraMetrics...),
	}},
)

// sentinel returns the state of the sentinel, which is read once.
func (r *reading) sentinel() *sentinel.Status {
	if r.status == nil {
		r.status = new(r.s.sentinel.Status())
	}
	return r.status
}

// figures returns the table of INFO and /metrics for the server's mode.
func (s *Server) figures() *metrics.Registry[*reading] {
	if s.cfg.Sentinel() {
		return sentinelFigures
	}
	return figures
}
