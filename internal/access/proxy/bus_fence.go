package proxy

import "sync"

// BusFence lets backends wait for the messages that other nodes have published so far. Concurrent waits share a round.
type BusFence struct {
	// Round returns when those messages have arrived. It reports false if it has given up on a node.
	Round func() bool

	mu                             sync.Mutex
	wanted, started, ended, passed uint64 // the numbers of rounds
}

// request returns the number of a round that starts after this call.
func (f *BusFence) request() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.wanted == f.ended {
		go f.run()
	}
	f.wanted = f.started + 1
	return f.wanted
}

func (f *BusFence) run() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.ended < f.wanted {
		f.started++
		f.mu.Unlock()
		passed := f.Round()
		f.mu.Lock()
		f.ended = f.started
		if passed {
			f.passed = f.ended
		}
	}
}

func (f *BusFence) result(round uint64) moveResult {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.passed >= round:
		return moveDone
	case f.ended >= round:
		return moveFailed
	}
	return moveLater
}
