package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/config"
	"clusternode/internal/datasafety/damage/rejoin"
	"clusternode/internal/redislog"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/cpus"
	"clusternode/internal/sys/daemon"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/sys/preempt"
	"clusternode/server"
)

// runNode serves one node until it is told to stop; it returns the exit status.
// cfg has the defaults.
func runNode(cfg *config.Config, args []string) int {
	child := daemon.FromParent()
	var stdin bytes.Buffer
	workDir, _ := os.Getwd() // reload does without it
	warnings, err := cfg.Load(args, io.TeeReader(os.Stdin, &stdin))
	if err == nil {
		err = enterDir(cfg)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return failed(child, err)
	}
	super, superErr := daemon.Supervise(cfg.String("supervised"))
	if cfg.Bool("daemonize") && child == nil && !super.Active() {
		if err := daemon.Spawn(stdin.Bytes()); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		return 0
	}
	log := redislog.FromSettings(cfg, os.Stdout, "")
	n := &node{cfg: cfg, log: log, super: super, child: child, signals: make(chan os.Signal, 1)}
	defer func() { n.log.Close() }()
	program := "Redis"
	if cfg.Sentinel() {
		program = "Sentinel"
		log.SetRole(redislog.Sentinel)
		if err := cfg.CheckSentinelFile(); err != nil {
			log.Warning("%v", err)
			return failed(child, err)
		}
	}
	if superErr != nil {
		log.Warning("%v", superErr)
	}
	defer n.removePIDFile()
	n.greet(args, warnings)
	idle := time.Second
	if cfg.Bool("cluster-enabled") { // the bus wakes the process that often anyway
		idle = osproc.WakeupPeriod
	}
	go preempt.Adapt(idle)
	err = n.serveOrRejoin(func() error { return n.reload(workDir, args, stdin.Bytes()) })
	var line *config.FileError
	switch {
	case errors.As(err, &line): // as what Load finds
		fmt.Fprintln(os.Stderr, err)
	case err != nil:
		n.log.Warning("%v", err)
	}
	if err != nil {
		return failed(child, err)
	}
	n.log.Warning("%s is now ready to exit, bye bye...", program)
	return 0
}

// failed tells a waiting foreground process why there is no server.
func failed(child *daemon.Child, err error) int {
	if child != nil {
		_ = child.Failed(err) // nobody waits: nobody to tell
	}
	return 1
}

// enterDir makes dir the working directory, as Redis does.
func enterDir(cfg *config.Config) error {
	dir := cfg.String("dir")
	if err := os.Chdir(dir); err != nil {
		return fmt.Errorf("can't chdir to '%s': %w", dir, err)
	}
	return nil
}

// node is the process of one server.
type node struct {
	cfg   *config.Config
	log   *redislog.Logger
	super *daemon.Supervisor
	child *daemon.Child
	// signals has SIGINT and SIGTERM.
	signals chan os.Signal
	// signaled: one has arrived.
	signaled bool
	oom      oomScore
	// announced: the foreground process has been let go.
	announced bool
	// The path of the pid file, once it has been written.
	pidFile string
	// How signals end it.
	onInt, onTerm atomic.Pointer[server.ShutdownFlags]
}

// greet logs what Redis logs before it serves.
func (n *node) greet(args, warnings []string) {
	n.log.Notice("oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo")
	commit, modified := buildRevision()
	n.log.Notice("Redis version=%s, bits=%d, commit=%s, modified=%d, pid=%d, just started", config.Version, 32<<(^uint(0)>>63), commit, modified, os.Getpid())
	n.log.Notice("This is clusternode %s, compatible with Redis %s", server.Version, config.Version)
	if len(args) == 0 {
		n.log.Warning("Warning: no config file specified, using the default config. In order to specify a config file use %s /path/to/redis.conf", filepath.Base(os.Args[0]))
	} else {
		n.log.Notice("Configuration loaded")
	}
	if notice := n.super.Notice(); notice != "" {
		n.log.Notice("%s", notice)
	}
	for _, w := range warnings {
		n.log.Warning("%s", w)
	}
	mode, role := "standalone", redislog.Primary
	if n.cfg.Bool("cluster-enabled") {
		mode = "cluster"
	} else if n.cfg.Sentinel() {
		mode, role = "sentinel", redislog.Sentinel
	}
	n.log.SetRole(role)
	port := cmp.Or(n.cfg.Int("port"), n.cfg.Int("tls-port"))
	if n.cfg.Bool("always-show-logo") {
		n.log.Raw(logo(mode, port))
		return
	}
	n.log.Notice("Running mode=%s, port=%d.", mode, port)
}

// logo is what always-show-logo asks for; tools look for its "PID: n" line.
func logo(mode string, port int64) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n        o---o---o\n       /    |    \\      clusternode %s, Redis %s (%d bit)\n", server.Version, config.Version, 32<<(^uint(0)>>63))
	fmt.Fprintf(&b, "      o-----o-----o     Running in %s mode\n", mode)
	fmt.Fprintf(&b, "       \\    |    /      Port: %d\n", port)
	fmt.Fprintf(&b, "        o---o---o       PID: %d\n\n", os.Getpid())
	return b.String()
}

// serve runs the server between its first and its last log line.
func (n *node) serve() error {
	if procs, raised := cpus.Reserve(n.cfg.EventLoops()); raised {
		n.log.Notice("GOMAXPROCS has been raised to %d, the minimum for io-threads %d.", procs, n.cfg.Int("io-threads"))
	}
	signal.Notify(n.signals, syscall.SIGINT, syscall.SIGTERM)
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE)
	n.applyEnds()
	n.applyTitle()
	n.applyCrashLog()
	n.cfg.Hook("dir", func() error {
		if err := os.Chdir(n.cfg.String("dir")); err != nil {
			return config.Reason(err)
		}
		return nil
	})
	if err := rejoin.CheckConf(n.cfg); err != nil {
		return err
	}
	s, err := server.New(server.Options{Config: n.cfg, Log: n.log})
	if err != nil {
		return err
	}
	n.applyOOM(s)
	n.writePIDFile()
	s.Start() // after the pid file, which must exist once the node has logged that it is ready
	n.announceReady()
	return n.await(s)
}

func (n *node) writePIDFile() {
	pidFile := daemon.PIDFile(n.cfg.Path("pidfile"), n.child != nil) // absolute: CONFIG SET dir may come
	if pidFile == "" || n.pidFile != "" {
		return
	}
	if err := daemon.WritePID(pidFile); err != nil {
		n.log.Warning("Failed to write PID file: %v", err)
		return
	}
	n.pidFile = pidFile
}

// removePIDFile must follow the last log line: scripts take a missing pid file to mean that the node writes no more.
func (n *node) removePIDFile() {
	if n.pidFile != "" {
		_ = daemon.RemovePID(n.pidFile) // left over: the next start replaces it
	}
}

// await returns when the node has ended, because somebody wanted it or with the
// error that ended it.
func (n *node) await(s *server.Server) error {
	loaded := s.Loaded()
	asked := make(chan struct{}, 1) // has room: no signal's shutdown is under way
	for {
		select {
		case sig := <-n.signals:
			n.signaled = true
			select {
			case asked <- struct{}{}:
				go func() {
					n.endOn(sig, s)
					<-asked
				}()
			default:
				if sig == syscall.SIGINT {
					n.log.Warning("You insist... exiting now.")
					// The final save may be under way. If this fails, the next start removes the file.
					_ = os.Remove(filepath.Join(n.cfg.String("dir"), snapshot.TempName(os.Getpid())))
					return errInsisted
				}
			}
		case <-loaded:
			loaded = nil
			n.tellSupervisor(n.super.Ready())
		case <-s.Done():
			if !n.rejoins(s.Err()) {
				n.tellSupervisor(n.super.Stopping())
			}
			return s.Err()
		}
	}
}

// errInsisted ends a node whose end was waited for and not come.
var errInsisted = errors.New("shutdown interrupted by a second SIGINT")

// endOn ends the node as the signal's directive says.
func (n *node) endOn(sig os.Signal, s *server.Server) {
	n.log.Warning("Received %s scheduling shutdown...", signalName(sig))
	select {
	case <-s.Loaded():
	default:
		n.log.Warning("Received shutdown signal during loading, scheduling shutdown.")
		s.Close()
		return
	}
	how := &n.onTerm
	if sig == syscall.SIGINT {
		how = &n.onInt
	}
	_ = s.Shutdown(*how.Load()) // it has logged why it goes on
}

// applyEnds puts shutdown-on-sigint and -sigterm into effect, now and at CONFIG SET.
func (n *node) applyEnds() {
	for directive, how := range map[string]*atomic.Pointer[server.ShutdownFlags]{"shutdown-on-sigint": &n.onInt, "shutdown-on-sigterm": &n.onTerm} {
		apply := func() error {
			f := shutdownFlags(n.cfg.String(directive))
			how.Store(&f)
			return nil
		}
		_ = apply() // it cannot fail
		n.cfg.Hook(directive, apply)
	}
}

// applyCrashLog puts crash-log-enabled into effect, now and at CONFIG SET. The message of a panic may quote
// user data, which nothing can remove from the report.
func (n *node) applyCrashLog() {
	apply := func() error {
		n.log.LogCrashes(n.cfg.Bool("crash-log-enabled") && !n.cfg.Bool("hide-user-data-from-log"))
		return nil
	}
	_ = apply() // it cannot fail
	n.cfg.HookAll(apply, "crash-log-enabled", "hide-user-data-from-log")
}

// shutdownFlags reads the words of shutdown-on-sigint and -sigterm.
func shutdownFlags(words string) (f server.ShutdownFlags) {
	for word := range strings.FieldsSeq(words) {
		f.Set(word) // "default" is none of them
	}
	return f
}

func signalName(sig os.Signal) string {
	if sig == syscall.SIGINT {
		return "SIGINT"
	}
	return "SIGTERM"
}

// announceReady lets a foreground process go: the node listens.
func (n *node) announceReady() {
	if n.child != nil && !n.announced {
		n.announced = true
		if err := n.child.Ready(); err != nil {
			n.log.Verbose("Cannot notify the parent process: %v", err)
		}
	}
}

func (n *node) tellSupervisor(err error) {
	if err != nil {
		n.log.Warning("Can't notify the supervisor: %v", err)
	}
}
