package server

import (
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/errtext"
	"clusternode/internal/redislog"
	"clusternode/replication"
)

// A node that follows a primary has a follower: a goroutine that connects,
// receives what it lacks and applies what comes then (link_follow.go). Whom to
// follow changes under the gate, and so does everything that a follower changes:
// one that was told to stop (over) touches nothing any more, even if it needs a
// while to notice.

// linkState is how far the link to the primary is.
type linkState int32

const (
	linkNone linkState = iota // nobody is followed
	linkConnect
	linkConnecting
	linkHandshake
	linkSync
	linkConnected
)

// String is the word of ROLE.
func (t linkState) String() string {
	return [...]string{"none", "connect", "connecting", "handshake", "sync", "connected"}[t]
}

// primaryLink is the node's link to its primary.
type primaryLink struct {
	retryEvery time.Duration // between two attempts; constant
	// replica-ignore-disk-write-errors and propagation-error-behavior; constant.
	ignoresDisk, minds config.Var
	// roleWatchers are constant after Start.
	roleWatchers []func(replica bool)

	// resumes: data, identity and the stream's offset fit together, so that a
	// primary may be asked to go on from there. Changed under the gate.
	resumes atomic.Bool

	mu sync.Mutex
	// guarded by mu; changed under the gate
	follows  bool
	host     string
	port     int
	peer     string    // IP address of the last connection
	follower *follower // nil before the start's load has ended

	state     atomic.Int32 // a linkState
	heard     atomic.Int64 // when the data was last current, ns since s.start; see data_age.go
	downSince atomic.Int64 // unix seconds; 0: it was never up
	unapplied atomic.Int64 // bytes that came and are not applied yet
	sync      syncProgress
}

// syncProgress is how far a full resynchronization is.
type syncProgress struct {
	size  atomic.Int64 // of the payload, bytes; -1 unknown
	read  atomic.Int64
	heard atomic.Int64 // ns since s.start
}

func (l *primaryLink) set(t linkState) { l.state.Store(int32(t)) }

func (l *primaryLink) get() linkState { return linkState(l.state.Load()) }

// mindsNothing is propagation-error-behavior ignore.
const mindsNothing = 0

// bindLink connects the link with its directives, and makes the node a replica if
// its configuration says so.
func (s *Server) bindLink() {
	s.link.retryEvery = time.Second // as Redis
	s.link.ignoresDisk, s.link.minds = s.cfg.Var("replica-ignore-disk-write-errors"), s.cfg.Var("propagation-error-behavior")
	s.apply(func() error { s.judgeData(); return nil }, "replica-read-only", "replica-serve-stale-data")
	if at := s.cfg.Strings("replicaof"); len(at) == 2 {
		s.link.follows, s.link.host = true, at[0]
		s.link.port, _ = strconv.Atoi(at[1]) // the directive's codec wrote it
		s.becomeReplica()
		s.link.set(linkConnect)
		s.judgeData()
	}
}

// becomeReplica marks the node as a replica.
func (s *Server) becomeReplica() {
	s.repl.Replica.Store(true)
	s.judgeExpiry()
	s.log.SetRole(redislog.Replica)
	s.reportRole()
}

// judgeData decides what the node refuses for being a replica.
func (s *Server) judgeData() {
	replica := s.repl.Replica.Load()
	s.deny(denyWrites, replica && s.cfg.Bool("replica-read-only"))
	s.deny(denyStale, replica && !s.linkUp() && !s.cfg.Bool("replica-serve-stale-data"))
	s.primary.CountGoodReplicas()
}

// linkUp reports whether the primary's stream flows.
func (s *Server) linkUp() bool { return s.link.get() == linkConnected }

// followed is whom the node follows.
func (s *Server) followed() (host string, port int, ok bool) {
	l := &s.link
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.host, l.port, l.follows
}

// followsClient reports whether a client that wants to become a replica is the node's
// own primary. Two nodes that were told to follow each other may both find the other's
// link up for a moment, and would be content with that for ever.
func (s *Server) followsClient(c *conn) bool {
	l := &s.link
	l.mu.Lock()
	defer l.mu.Unlock()
	ip, _, _ := net.SplitHostPort(c.addr)
	return l.follows && c.talk != nil && c.talk.Port == l.port && (ip == l.peer || c.talk.IP != "" && c.talk.IP == l.host)
}

// startFollowing begins to follow the configured primary, when the start's load
// has ended.
func (s *Server) startFollowing() {
	s.ks.Gate(func() {
		if host, port, ok := s.followed(); ok && s.link.follower == nil {
			s.newFollower(host, port)
		}
	})
}

// stopFollowing ends the link for good.
func (s *Server) stopFollowing() {
	l := &s.link
	l.mu.Lock()
	f := l.follower
	l.mu.Unlock()
	if f != nil {
		f.halt()
	}
}

// follow makes the node a replica of a primary. If it is that already, nothing
// happens. why is for the log.
func (s *Server) follow(host string, port int, why string) {
	s.ks.Gate(func() {
		if s.followLocked(host, port) && why != "" {
			s.log.Notice("REPLICAOF %s:%d enabled (%s)", host, port, why)
		}
	})
}

// followLocked is follow for a caller that has stopped the world. It reports
// whether something changed.
func (s *Server) followLocked(host string, port int) bool {
	if h, p, ok := s.followed(); ok && p == port && strings.EqualFold(h, host) {
		return false
	}
	was := s.repl.Replica.Load()
	s.leaveFollower()
	s.unblockAll()
	s.becomeReplica()
	if !was {
		s.log.Notice("Before turning into a replica, using my own master parameters to synthesize a cached master: I may be able to synchronize with the new master with just a partial transfer.")
		s.link.resumes.Store(true)
		s.keepBacklog()
	}
	s.noteFollowed(host, strconv.Itoa(port))
	s.link.downSince.Store(0)
	s.newFollower(host, port)
	s.judgeData()
	return true
}

// followNobody makes the node a primary, which goes on with its data under a
// history of its own. why is for the log.
func (s *Server) followNobody(why string) {
	s.ks.Gate(func() {
		if s.followNobodyLocked() && why != "" {
			s.log.Notice("MASTER MODE enabled (%s)", why)
		}
	})
}

// followNobodyLocked is followNobody for a caller that has stopped the world. It
// reports whether something changed.
func (s *Server) followNobodyLocked() bool {
	if !s.repl.Replica.Load() {
		return false
	}
	s.leaveFollower()
	l := &s.link
	l.mu.Lock()
	l.follows, l.host, l.port, l.follower = false, "", 0, nil
	l.mu.Unlock()
	l.set(linkNone)
	l.downSince.Store(0)
	if l.resumes.Swap(false) {
		s.log.Notice("Discarding previously cached master state.")
	}
	s.noteFollowed("no", "one")
	s.primary.ShiftID("the node is no longer a replica")
	if s.repl.Strayed.Swap(false) {
		s.rewriteStrayed()
	}
	s.primary.DisconnectReplicas("the node became a primary")
	s.repl.Replica.Store(false)
	s.aof.hollow.Store(false)
	s.judgeExpiry()
	s.log.SetRole(redislog.Primary)
	s.reportRole()
	s.judgeData()
	return true
}

// noteFollowed keeps whom the node follows for CONFIG REWRITE. In a cluster that is
// not the configuration's affair.
func (s *Server) noteFollowed(words ...string) {
	if s.bus == nil {
		s.cfg.Note("replicaof", words...)
	}
}

// newFollower starts a follower; the world is stopped, or the node not started.
func (s *Server) newFollower(host string, port int) {
	l := &s.link
	f := newFollower(s, host, port)
	l.mu.Lock()
	if l.follower != nil {
		f.prev = l.follower.done
	}
	l.follows, l.host, l.port, l.follower = true, host, port, f
	l.mu.Unlock()
	l.set(linkConnect)
	select {
	case <-s.life.stopping: // stopFollowing may have come too early for this one
		f.halt()
	default:
	}
	s.tasks.Go(f.run)
}

// leaveFollower ends the follower of now; the world is stopped.
func (s *Server) leaveFollower() {
	l := &s.link
	l.mu.Lock()
	f := l.follower
	l.mu.Unlock()
	if f == nil {
		return
	}
	f.over.Store(true)
	f.halt()
	if s.linkUp() {
		s.logLost()
	}
}

// keepBacklog begins the backlog if there is none: whoever follows a primary keeps
// one, so that its siblings can go on from it when it takes over.
func (s *Server) keepBacklog() {
	if !s.repl.Stream.Backlog().On {
		s.repl.Stream.Begin(s.cfg.Int("repl-backlog-size"))
	}
}

// setIdentity changes it; the world is stopped.
func (s *Server) setIdentity(id replication.Identity) {
	s.repl.SetIdentity(id)
	s.aof.rename(id.ID, s.repl.Stream.Offset())
}

// errDemoted is for clients whose command was under way when the node became a replica.
const errDemoted = errtext.Demoted

// unblockAll ends the waits of all clients when a primary becomes a replica: what
// they wait for may never come here.
func (s *Server) unblockAll() {
	reply := errorReply(errDemoted)
	for db := range s.ks.Databases() {
		for _, slot := range s.ks.WaitedSlots(db) {
			for _, o := range s.ks.BlockedIn(db, slot, nil) {
				s.endWaitAndClose(o.(*blocking), reply)
			}
		}
	}
	s.endAckWaits(reply)
}

// logLost tells that the link is gone, and that it may be taken up again.
func (s *Server) logLost() {
	s.log.Notice("Connection with master lost.")
	s.log.Notice("Caching the disconnected master state.")
}

// linkDown notes that the primary's stream does not flow.
func (s *Server) linkDown(t linkState) {
	if s.linkUp() {
		s.link.downSince.Store(time.Now().Unix())
	}
	s.link.set(t)
	s.judgeData()
}
