package load

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime"
	"time"
)

// Session keeps the connections of a plan open between runs, so that short runs do not measure connecting.
type Session struct{ r runner }

// Open connects to the plan's server.
func Open(p Plan) (*Session, error) {
	p.Stall = cmp.Or(p.Stall, defaultStall)
	s := &Session{runner{plan: p, rng: rand.New(rand.NewPCG(p.Seed, 1)), buf: make([]byte, 256<<10)}}
	if err := s.r.connect(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Run plays the plan with d in place of Plan.For, and waits for all replies. It returns the total of all runs since
// Open or Reset.
func (s *Session) Run(d time.Duration) (Result, error) {
	r := &s.r
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if r.plan.Rate > 0 {
		defer prefer()()
		defer exactTimers()()
	}
	r.plan.For = d
	r.sent = 0
	r.stopped = false
	cpu := threadCPU()
	r.begun = time.Now()
	err := r.loop()
	r.res.Elapsed += time.Since(r.begun)
	r.res.CPU += threadCPU() - cpu
	for _, c := range r.conns {
		r.res.Errors += c.scan.errors
		r.res.Nulls += c.scan.nulls
		r.res.FirstError = cmp.Or(r.res.FirstError, c.scan.first)
		c.scan.errors, c.scan.nulls, c.scan.first = 0, 0, ""
	}
	if err == nil && r.res.Errors > 0 {
		err = fmt.Errorf("%d of %d replies are errors, the first %q", r.res.Errors, r.res.Requests, r.res.FirstError)
	}
	return r.res, err
}

// Send is like Run, with n in place of Plan.Count.
func (s *Session) Send(n int64) (Result, error) {
	s.r.plan.Count = n
	return s.Run(0)
}

// Warm is like Run, but leaves the results unchanged.
func (s *Session) Warm(d time.Duration) error {
	kept := s.r.res
	_, err := s.Run(d)
	s.r.res = kept
	return err
}

// Reset discards the results so far, such as those of a warm-up.
func (s *Session) Reset() { s.r.res = Result{} }

// Close closes the connections.
func (s *Session) Close() { s.r.close() }
