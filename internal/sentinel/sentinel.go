package sentinel

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/netx"
	"clusternode/internal/redislog"
	"clusternode/internal/sentinel/monitor"
	"clusternode/internal/vfs"
	"clusternode/resp"
)

// Options connect a sentinel to its server. All are required.
type Options struct {
	// Directives are the words after "sentinel" of each configuration line.
	Directives [][]string
	Log        *redislog.Logger
	// Dialer returns a dialer with the current settings.
	Dialer func() netx.Dialer
	// Port is the port that other sentinels connect to.
	Port func() int
	// Password is requirepass, which is sent to other sentinels unless sentinel-pass is set.
	Password func() string
	// Dir is the working directory of scripts.
	Dir func() string
	// LogLevel and SetLogLevel access the loglevel directive.
	LogLevel    func() string
	SetLogLevel func(level string) error
	// Publish delivers an event to local subscribers. It must not wait for a client's command.
	Publish func(channel, message string)
	// Save rewrites and syncs the configuration file, with the lines of Sentinel.Directives.
	Save func() error
}

// Types of the state machine that callers see.
type (
	Caller         = monitor.Caller
	DirectiveError = monitor.DirectiveError
	NodeLogin      = monitor.NodeLogin
	Status         = monitor.Status
	PrimaryStatus  = monitor.PrimaryStatus
)

// Sentinel monitors primaries and fails them over. Its methods are safe for concurrent use.
type Sentinel struct {
	opts    Options
	started time.Time
	ctx     context.Context
	cancel  context.CancelFunc
	tasks   sync.WaitGroup
	inputs  chan func()
	lookups chan struct{} // bounds concurrent DNS lookups
	lines   atomic.Pointer[[]string]
	logins  atomic.Pointer[[]NodeLogin]
	status  atomic.Pointer[Status] // the last one that the loop produced

	// Owned by the loop.
	machine   *monitor.Machine
	conns     map[monitor.ConnID]*conn
	scripts   map[monitor.ScriptID]*os.Process
	replies   []func() // run once the state that they depend on is saved
	saveErr   error
	wallDrift time.Duration
}

// New checks the directives. A bad one gives a *DirectiveError.
func New(o Options) (*Sentinel, error) {
	s := &Sentinel{
		opts: o, started: time.Now(), inputs: make(chan func(), 1024), lookups: make(chan struct{}, maxLookups),
		conns: map[monitor.ConnID]*conn{}, scripts: map[monitor.ScriptID]*os.Process{},
	}
	var id [20]byte
	rand.Read(id[:])
	var err error
	s.machine, err = monitor.New(monitor.Env{
		ID: hex.EncodeToString(id[:]), Started: s.started, Port: o.Port, Password: o.Password,
		Executable: s.executable, LogLevel: o.LogLevel, SetLogLevel: o.SetLogLevel,
	}, o.Directives)
	if err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.snapshotDirectives()
	status := s.machine.Status()
	s.status.Store(&status)
	return s, nil
}

// Start saves the configuration, which gives a new sentinel its permanent ID, and begins to monitor.
// One that has its ID starts on a full disk too. It gives no vote that it cannot save.
func (s *Sentinel) Start() error {
	hasID := slices.ContainsFunc(s.opts.Directives, func(words []string) bool { return len(words) > 0 && strings.EqualFold(words[0], "myid") })
	switch err := s.opts.Save(); {
	case err == nil:
		s.opts.Log.Notice(savedMessage)
	case hasID && vfs.NoRoom(err):
		s.opts.Log.Warning(notSavedMessage, err)
	default:
		return err
	}
	s.resolveConfiguredNames()
	s.machine.Start(s.now())
	s.execute()
	s.tasks.Go(s.loop)
	return nil
}

// Close stops monitoring. Running scripts continue, as in Redis.
func (s *Sentinel) Close() {
	s.cancel()
	s.tasks.Wait()
}

// Directives returns the `sentinel` lines of the configuration file. It never blocks.
func (s *Sentinel) Directives() []string { return *s.lines.Load() }

// NodeLogins returns how the sentinel logs in to the nodes that have a password. It never blocks.
func (s *Sentinel) NodeLogins() []NodeLogin { return *s.logins.Load() }

func (s *Sentinel) snapshotDirectives() {
	var lines []string
	for _, words := range s.machine.Directives() {
		line := "sentinel"
		for _, word := range words {
			if word == "" || strings.ContainsFunc(word, func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\'' || r == '\\' }) {
				word = config.Quote(word)
			}
			line += " " + word
		}
		lines = append(lines, line)
	}
	s.lines.Store(&lines)
	s.logins.Store(new(s.machine.NodeLogins()))
}

// Command executes a SENTINEL command with at least one argument. It may wait for DNS and for the disk.
func (s *Sentinel) Command(w *resp.Writer, from Caller, args [][]byte) {
	words := make([]string, len(args)-1)
	for i, arg := range args[1:] {
		words[i] = string(arg)
	}
	if len(words) == 5 && strings.EqualFold(words[0], "monitor") && net.ParseIP(words[2]) == nil {
		if resolves, _ := ask(s, s.machine.ResolvesHostnames); resolves {
			s.resolve(words[2])
		}
	}
	proto := w.Proto
	done := make(chan []byte, 1)
	s.post(func() {
		answer := s.machine.Command(from, proto, words)
		s.replies = append(s.replies, func() {
			if s.saveErr != nil && answer.IfUnsaved != nil {
				answer.Reply = answer.IfUnsaved
			}
			done <- answer.Reply
		})
	})
	select {
	case reply := <-done:
		if reply[0] == '-' {
			w.Error(strings.TrimSuffix(string(reply[1:]), "\r\n")) // so that it counts in the statistics
		} else {
			w.Buf = append(w.Buf, reply...)
		}
	case <-s.ctx.Done():
		w.Error("ERR Sentinel is shutting down")
	}
}

// Hello passes on a hello message that a client published. It drops the message if the loop is behind,
// because the sender repeats it.
func (s *Sentinel) Hello(from Caller, payload string) {
	select {
	case s.inputs <- func() { s.machine.HelloFrom(from, payload) }:
	default:
	}
}

// statusWait bounds the wait of Status for a loop that is writing the configuration file.
const statusWait = time.Second

// Status returns the current state, or the last known one if the disk is stalled.
func (s *Sentinel) Status() Status {
	ctx, cancel := context.WithTimeout(s.ctx, statusWait)
	defer cancel()
	done := make(chan struct{})
	select {
	case s.inputs <- func() { s.snapshotStatus(); close(done) }:
		select {
		case <-done:
		case <-ctx.Done():
		}
	case <-ctx.Done():
	}
	return *s.status.Load()
}

func (s *Sentinel) snapshotStatus() {
	status := s.machine.Status()
	status.SaveError = s.saveErr
	s.status.Store(&status)
}
