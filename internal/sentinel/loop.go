package sentinel

import (
	"os"
	"time"

	"clusternode/internal/redislog"
	"clusternode/internal/sentinel/monitor"
)

const (
	savedMessage = "Sentinel new configuration saved on disk"
	// crashStatus is the exit status after SENTINEL SIMULATE-FAILURE.
	crashStatus = 99
)

func (s *Sentinel) now() monitor.Millis {
	return monitor.Millis(time.Since(s.started).Milliseconds()) + 1
}

// post runs f on the loop, unless the sentinel is closed first.
func (s *Sentinel) post(f func()) {
	select {
	case s.inputs <- f:
	case <-s.ctx.Done():
	}
}

// ask returns the result of f, which runs on the loop. It reports false if the sentinel is closed first.
func ask[T any](s *Sentinel, f func() T) (result T, ok bool) {
	done := make(chan T, 1)
	s.post(func() { done <- f() })
	select {
	case result = <-done:
		return result, true
	case <-s.ctx.Done():
		return result, false
	}
}

func (s *Sentinel) loop() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		var input func()
		select {
		case input = <-s.inputs:
		case <-timer.C:
		case <-s.ctx.Done():
			return
		}
		s.advance()
		if input != nil {
			input()
		}
		// Replies that have arrived count before any timeout, and changes share one save.
		for range len(s.inputs) {
			(<-s.inputs)()
		}
		s.execute()
		for _, reply := range s.replies {
			reply()
		}
		s.replies = nil
		timer.Reset(time.Duration(s.machine.Wake()-s.now()) * time.Millisecond)
	}
}

func (s *Sentinel) advance() {
	now := time.Now()
	drift := now.Round(0).Sub(s.started.Round(0)) - now.Sub(s.started)
	s.machine.Advance(s.now())
	s.machine.ClockJumped(monitor.Millis((drift - s.wallDrift).Milliseconds()))
	s.wallDrift = drift
}

var logLevels = [...]redislog.Level{
	monitor.Debug: redislog.Debug, monitor.Verbose: redislog.Verbose, monitor.Notice: redislog.Notice, monitor.Warning: redislog.Warning,
}

// execute does what the machine asks for until it asks for nothing.
func (s *Sentinel) execute() {
	for r := s.machine.Ready(); !r.Empty(); r = s.machine.Ready() {
		if r.Save {
			s.save()
		}
		for _, e := range r.Events {
			if e.Channel == "" {
				s.opts.Log.Log(logLevels[e.Level], "%s", e.Text)
				continue
			}
			s.opts.Log.Log(logLevels[e.Level], "%s %s", e.Channel, e.Text)
			if e.Level != monitor.Debug {
				s.opts.Publish(e.Channel, e.Text)
			}
		}
		if r.Crash {
			os.Exit(crashStatus)
		}
		s.executeOps(r.Ops)
		for _, host := range r.Resolve {
			s.tasks.Go(func() { s.resolve(host) })
		}
		for _, run := range r.Run {
			s.startScript(run)
		}
		for _, id := range r.Kill {
			s.killScript(id)
		}
	}
}

const notSavedMessage = "WARNING: Sentinel was not able to save the new configuration on disk!!!: %v. It will not vote until it can"

func (s *Sentinel) save() {
	s.snapshotDirectives()
	err := s.opts.Save()
	switch {
	case err == nil:
		s.opts.Log.Notice(savedMessage)
	case s.saveErr == nil:
		s.opts.Log.Warning(notSavedMessage, err)
	}
	s.saveErr = err
	s.machine.Saved(err == nil)
}
