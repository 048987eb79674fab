package gossip

import (
	"math/rand/v2"
	"sync"
	"time"

	"clusternode/internal/sys/chans"
)

const (
	// joinDelay is how long a new link waits before memberlist is told to exchange states over it: most members are heard of
	// in the gossip of others first. The node with the greater id waits twice as long. A memberlist that has nobody yet hears
	// no gossip and does not wait.
	joinDelay = 300 * time.Millisecond
	// joinPace is the least time between the starts of two joins: what it told the other one spreads by gossip, and may make the next join needless.
	joinPace = 250 * time.Millisecond
	// joinPaceNodes is the number of members that adds another joinPace, because a join carries the records of all.
	joinPaceNodes = 10
	// joinRetry is the pause before a member whose join failed is tried again.
	joinRetry = 2 * time.Second
)

// joiner introduces linked members to memberlist. memberlist forgets dead members and does not look for them again; a control
// link to a member that memberlist does not have as alive is the sign that it should.
type joiner struct {
	members *members
	mesh    *mesh
	wake    chan struct{} // one token: look again
	stop    chan struct{}
	once    sync.Once

	joining map[peerName]bool // owned by run: members with a join or its retry pause in progress
	ended   chan peerName     // removes one of them
}

func newJoiner(s *members, m *mesh) *joiner {
	return &joiner{
		members: s, mesh: m, wake: make(chan struct{}, 1), stop: make(chan struct{}),
		joining: make(map[peerName]bool), ended: make(chan peerName),
	}
}

// kick never blocks.
func (j *joiner) kick() {
	chans.Notify(j.wake)
}

func (j *joiner) close() { j.once.Do(func() { close(j.stop) }) }

func (j *joiner) run() {
	timer := time.NewTimer(joinDelay)
	defer timer.Stop()
	var notBefore time.Time // of the pause after a join
	for {
		select {
		case <-j.stop:
			return
		case <-j.mesh.ctx.Done():
			return
		case name := <-j.ended:
			delete(j.joining, name)
		case <-j.wake:
		case <-timer.C:
		}
		now := time.Now()
		if now.Before(notBefore) {
			timer.Reset(notBefore.Sub(now))
			continue
		}
		switch due, wait := j.next(now); {
		case due != nil:
			j.joining[due.peer] = true
			j.mesh.tasks.Go(func() { j.join(due.peer) })
			pace := joinPace * time.Duration(1+len(j.mesh.memberLinks())/joinPaceNodes)
			notBefore = now.Add(pace)
			timer.Reset(pace)
		case wait > 0:
			timer.Reset(wait)
		}
	}
}

// next returns the link to a member whose time has come, or else when to look again; 0 if no member is waiting.
func (j *joiner) next(now time.Time) (due *link, wait time.Duration) {
	for _, l := range j.mesh.memberLinks() {
		if j.joining[l.peer] || j.members.has(l.peer.String()) {
			continue
		}
		delay := joinDelay
		switch {
		case j.members.count.Load() == 0:
			delay = 0
		case l.self.id > l.peer.id:
			delay *= 2
		}
		left := l.created.Add(delay).Sub(now)
		if left <= 0 {
			return l, 0
		}
		if wait == 0 || left < wait {
			wait = left
		}
	}
	return nil, wait
}

// join exchanges states with one member. Each join has its own goroutine, because a frozen member blocks it for seconds.
func (j *joiner) join(name peerName) {
	var pause time.Duration
	if _, err := j.members.list.Join([]string{name.String() + "/" + advertiseAddr}); err != nil || !j.members.has(name.String()) {
		j.mesh.log.debugf("cluster bus: push/pull with %.8s: %v", name.id, err)
		pause = joinRetry + rand.N(joinRetry/4)
	}
	var ended chan<- peerName // nil during the pause
	for paused := time.After(pause); ; {
		select {
		case <-paused:
			ended = j.ended
		case ended <- name:
			return
		case <-j.stop:
			return
		case <-j.mesh.ctx.Done():
			return
		}
	}
}
