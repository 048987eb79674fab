package config

import "clusternode/internal/sys/cpus"

// processTable: the process itself, its log, and what its clients may do to it.
var processTable = []row{
	yesNo("daemonize", false).fixed(),
	choice("supervised", "no", "upstart", "systemd", "auto", "no").fixed(),
	optional("pidfile").fixed(),
	special("dir", dirCodec{}, Value{}).flag(protected).local(),
	integer("databases", 16, 1, maxInt32).fixed(),
	choice("loglevel", "notice", "debug", "verbose", "notice", "warning", "nothing").shared(),
	text("logfile", "").fixed(),
	special("log-format", logFormats, Value{}).local().
		extension("The [format of log lines](../operate/monitoring.md#logs). `legacy` is Valkey's name for `text`."),
	choice("reported-redis-version", "8.8.0", Version, "8.8.0").shared().
		extension("The [Redis version that clients see](compatibility.md#the-reported-version) in HELLO and INFO."),
	yesNo("syslog-enabled", false).fixed(),
	text("syslog-ident", "redis").fixed(),
	choice("syslog-facility", "local0",
		"user", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7").fixed(),
	yesNo("always-show-logo", false).fixed(),
	yesNo("set-proc-title", true).fixed(),
	text("proc-title-template", "{title} {listen-addr} {server-mode}").checked(titleTemplate).local(),
	text("locale-collate", "").without("strings are compared bytewise").shared(),
	text("ignore-warnings", "").without("there are no kernel warnings to suppress").shared(),
	yesNo("crash-log-enabled", true).shared(),
	yesNo("crash-memcheck-enabled", true).without("crashes are reported by the Go runtime").shared(),
	yesNo("use-exit-on-panic", false).flag(hidden).without("crashes are reported by the Go runtime").shared(),
	yesNo("disable-thp", true).fixed().without("snapshots do not fork, so transparent huge pages are harmless"),
	special("oom-score-adj", enumCodec{names: []string{"no", "yes", "relative", "absolute"},
		same: map[string]string{"relative": "yes"}}, Value{}).local(),
	special("oom-score-adj-values", oomCodec{}, Value{list: []string{"0", "200", "800"}}).flag(manyWords).local(),
	optional("server-cpulist").alias("server_cpulist").fixed(),
	optional("bio-cpulist").alias("bio_cpulist").fixed().without("background threads are scheduled by the Go runtime"),
	optional("aof-rewrite-cpulist").alias("aof_rewrite_cpulist").fixed().without("there are no child processes"),
	optional("bgsave-cpulist").alias("bgsave_cpulist").fixed().without("there are no child processes"),
	integer("shutdown-timeout", 10, 0, maxInt32).shared(),
	special("shutdown-on-sigint", shutdownFlags, Value{}).flag(manyWords).checked(saveOrNot).shared(),
	special("shutdown-on-sigterm", shutdownFlags, Value{}).flag(manyWords).checked(saveOrNot).shared(),
	choice("enable-debug-command", "no", "no", "yes", "local").fixed(),
	choice("enable-module-command", "no", "no", "yes", "local").fixed(),
	choice("enable-protected-configs", "no", "no", "yes", "local").fixed(),
	optional("aclfile").fixed(),
	choice("acl-pubsub-default", "resetchannels", "allchannels", "resetchannels").local(),
	integer("acllog-max-len", 128, 0, maxInt64).shared(),
	integer("busy-reply-threshold", 5000, 0, maxInt64).alias("lua-time-limit").shared(),
	integer("watchdog-period", 0, 0, maxInt32).flag(hidden).without("use a goroutine dump instead").shared(),
}

var logFormats = enumCodec{
	names: []string{"text", "json", "logfmt", "legacy"}, same: map[string]string{"legacy": "text"},
}

var shutdownFlags = enumCodec{names: []string{"default", "save", "nosave", "now", "force", "safe", "failover"}, many: true}

// defaultIOThreads is half of the available CPUs, at least one and at most eight: the
// rest is for the cluster bus, timers and the collector. It differs from
// Redis, whose default is 1.
func defaultIOThreads() int64 { return int64(max(1, min(8, cpus.Available()/2))) }

// EventLoops returns the number of event loops on Linux: io-threads, and as many again for the proxy ports.
func (c *Config) EventLoops() int {
	n := int(c.Int("io-threads"))
	if c.Int("proxy-port") != 0 || c.Int("proxy-tls-port") != 0 {
		return 2 * n
	}
	return n
}
