package server

import (
	"errors"
	"sync"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/internal/netx"
	"clusternode/internal/redislog"
	"clusternode/internal/sentinel"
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
			s.hub.Announce([]byte(channel), []byte(message))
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
func (s *Server) sentinelTable(handlers map[string]core.Handler) *core.Table {
	handlers["sentinel"] = s.sentinelCommand
	handlers["publish"] = func(x *core.Ctx) {
		if string(x.Args[1]) != "__sentinel__:hello" {
			x.W.Error("ERR Only HELLO messages are accepted by Sentinel instances.")
			return
		}
		s.sentinel.Hello(sentinelCaller(x), string(x.Args[2]))
		x.W.Int(1)
	}
	handlers["role"] = func(x *core.Ctx) {
		primaries := s.sentinel.Status().Primaries
		x.W.Array(2)
		x.W.BulkString("sentinel")
		x.W.Array(len(primaries))
		for _, p := range primaries {
			x.W.BulkString(p.Name)
		}
	}
	t := families.NewSentinelTable(handlers)
	acceptNodePasswords(t.Lookup([]byte("auth")))
	return t
}
