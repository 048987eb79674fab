package hotkeys

import (
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// Tracker holds a node's session. The zero value is ready for use.
type Tracker struct {
	active atomic.Pointer[session] // nil, or a session that has not been seen to end
	last   atomic.Pointer[session] // the one whose results are shown
	mu     sync.Mutex              // held while a subcommand changes them
}

// Active reports whether commands must be passed to Record.
func (t *Tracker) Active() bool { return t.active.Load() != nil }

// Record counts a command that took nanos, and whose request and reply had so many bytes together.
func (t *Tracker) Record(keys []core.Key, nanos, bytes int64) {
	if s := t.active.Load(); s.running() {
		s.record(keys, nanos, bytes)
	} else {
		t.active.CompareAndSwap(s, nil)
	}
}

// Status is what INFO hotkeys shows.
type Status struct {
	Exists, Running bool
	Overhead        time.Duration // spent on ranking keys
}

// Status describes the session.
func (t *Tracker) Status() Status {
	s := t.last.Load()
	if s == nil {
		return Status{}
	}
	return Status{Exists: true, Running: s.running(), Overhead: time.Duration(s.overhead.Load())}
}

// Handlers returns the subcommands of HOTKEYS. table returns the slot table, or nil outside cluster mode.
func (t *Tracker) Handlers(table func() *slots.Table) map[string]core.Handler {
	return map[string]core.Handler{
		"hotkeys|start": func(x *core.Ctx) { t.handleStart(x, table()) },
		"hotkeys|get":   func(x *core.Ctx) { t.handleGet(x, table()) },
		"hotkeys|stop":  t.handleStop,
		"hotkeys|reset": t.handleReset,
	}
}

func (t *Tracker) handleStart(x *core.Ctx, table *slots.Table) {
	o, problem := parseOptions(x.Args[2:], table)
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case problem != "":
		x.W.Error(problem)
	case t.last.Load().running():
		x.W.Error("ERR hotkey tracking session already in progress")
	default:
		s := newSession(o)
		t.last.Store(s)
		t.active.Store(s)
		x.W.OK()
	}
}

func (t *Tracker) handleStop(x *core.Ctx) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.active.Swap(nil)
	if s == nil || !s.end() {
		x.W.Null()
		return
	}
	if s.timer != nil {
		s.timer.Stop()
	}
	x.W.OK()
}

func (t *Tracker) handleReset(x *core.Ctx) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last.Load().running() {
		x.W.Error("ERR hotkey tracking session in progress, stop tracking first")
		return
	}
	t.last.Store(nil)
	t.active.Store(nil)
	x.W.OK()
}

func (t *Tracker) handleGet(x *core.Ctx, table *slots.Table) {
	s := t.last.Load()
	if s == nil {
		x.W.Null()
		return
	}
	served := new(slots.Set)
	for slot := range slots.Slot(slots.Count) {
		if table == nil || table.Mine(slot) {
			served.Add(slot)
		}
	}
	s.reply(x.W, served)
}
