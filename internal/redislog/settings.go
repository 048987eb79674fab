package redislog

import (
	"io"
	"strings"
)

// Settings is what a logger reads of a *config.Config.
type Settings interface {
	String(name string) string
	Path(name string) string
	Bool(name string) bool
	Hook(name string, f func() error)
}

// FromSettings makes the logger that a node's configuration asks for. Without a
// logfile it writes to out; prefix tells several nodes of one process apart.
func FromSettings(cfg Settings, out io.Writer, prefix string) *Logger {
	level, _ := ParseLevel(cfg.String("loglevel")) // Load has checked it
	o := Options{
		Level: level, File: cfg.Path("logfile"), Out: out, Prefix: prefix,
		Format: cfg.String("log-format"), TimeFormat: cfg.String("log-timestamp-format"),
	}
	if cfg.Bool("syslog-enabled") {
		o.Syslog = &SyslogOptions{Ident: cfg.String("syslog-ident"), Facility: strings.ToLower(cfg.String("syslog-facility"))}
	}
	log := New(o)
	cfg.Hook("loglevel", func() error {
		level, _ := ParseLevel(cfg.String("loglevel"))
		log.SetLevel(level)
		return nil
	})
	for _, name := range []string{"log-format", "log-timestamp-format"} {
		cfg.Hook(name, func() error {
			log.SetFormat(cfg.String("log-format"), cfg.String("log-timestamp-format"))
			return nil
		})
	}
	return log
}
