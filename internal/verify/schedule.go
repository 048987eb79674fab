package verify

import (
	"math/rand/v2"
	"time"

	"clusternode/internal/sys/chans"
	"clusternode/internal/verify/digest"
)

const (
	intervalDirective = "repl-verify-interval"
	// The schedule advances in steps. The first verification, and the retry of one that failed, take place at the next step.
	stepsPerInterval = 10
	overdueIntervals = 3
)

func (s *Service) interval() time.Duration {
	return time.Duration(s.o.Config.Int(intervalDirective)) * time.Second
}

func (s *Service) reschedule() error {
	s.mu.Lock()
	s.expected = time.Now()
	s.mu.Unlock()
	chans.Notify(s.reconfigured)
	return nil
}

// Run verifies the replicas of a primary on the schedule, until stop is closed.
func (s *Service) Run(stop <-chan struct{}) {
	for stepsLeft := 0; ; stepsLeft-- {
		var step <-chan time.Time
		if interval := s.interval(); interval > 0 {
			step = time.After(interval / stepsPerInterval)
		}
		select {
		case <-stop:
			return
		case <-s.reconfigured:
			stepsLeft = 0
		case <-step:
			stepsLeft = s.step(stepsLeft)
		}
	}
}

// step returns the number of steps until the next verification.
func (s *Service) step(stepsLeft int) int {
	if s.o.Repl.Replica.Load() {
		return 0
	}
	s.mu.Lock()
	s.expected = time.Now() // in case it is demoted
	s.mu.Unlock()
	if !s.takeRetry() && stepsLeft > 0 {
		return stepsLeft
	}
	begin := message{Request: digest.Request{ID: rand.Uint64()}, Scheduled: true}
	if s.o.Leading() && s.lead(begin).State == digest.Done {
		return stepsPerInterval
	}
	return 0
}

func (s *Service) takeRetry() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	retry := s.retry
	s.retry = false
	return retry
}
