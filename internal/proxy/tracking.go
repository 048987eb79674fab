package proxy

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	"clusternode/command"
)

// tracker is a client's CLIENT TRACKING. Every backend tracks what the client reads there.
type tracker struct {
	command.ClientTracking           // with all prefixes, ascending
	name                   []byte    // of CLIENT, which may be renamed
	node                   string    // of the client that it redirects to
	caching                bool      // CLIENT CACHING applies to the current command
	retryAt                time.Time // when BCAST next tries the primaries that it could not reach

	// See invalidations.go.
	epoch   uint64 // of the routes that the client's cache is valid for
	held    []byte // the key lists of the invalidations that wait for replies
	stale   bool   // everything must be invalidated after the replies that are in flight
	flushed bool   // everything has also been invalidated before them
}

func (t *tracker) on() bool         { return t.Mode&command.TrackingOn != 0 }
func (t *tracker) broadcasts() bool { return t.Mode&command.TrackingBcast != 0 }

// parse reads CLIENT TRACKING without checking that the client of REDIRECT exists.
func (t *tracker) parse(c call) (command.ClientTracking, string) {
	return command.ParseClientTracking(c.args, t.Mode, t.Prefixes, func(int64) bool { return true })
}

// track is CLIENT TRACKING.
func (s *session) track(c call) error {
	if denial := s.login.Denial(c.spec, c.args, s.state.db, false); denial != "" {
		return s.fail(denial)
	}
	problem, err := s.checkRedirect(c)
	if err != nil {
		return err
	}
	want, invalid := s.tracker.parse(c)
	if problem = cmp.Or(problem, invalid); problem != "" {
		return s.fail(problem)
	}
	wasOn := s.tracker.on()
	err = s.setTracking(c, want, nil)
	if unusable, ok := errors.AsType[*unusableError](err); ok {
		s.w.Error(unusable.reply)
		if wasOn {
			s.invalidateAll()
		}
		return s.setTracking(c, command.ClientTracking{}, nil)
	}
	if err == nil {
		s.w.OK()
	}
	return err
}

// checkRedirect returns the error reply if CLIENT TRACKING names a client that cannot be found.
func (s *session) checkRedirect(c call) (problem string, err error) {
	missing := false
	_, problem = command.ParseClientTracking(c.args, 0, nil, func(id int64) bool {
		node := NodeOfClient(s.routes.view, id)
		if missing = node == ""; missing { // the ID of an ordinary client means another client on each node
			return false
		}
		var b *backend
		var reply []byte
		if b, err = s.connect(node); err == nil && !b.legacy {
			if err = s.sendAlone(b, false, []byte("@proxy redirect "+strconv.FormatInt(id, 10)+"\r\n")); err == nil {
				_, _, err = s.receive(b, &reply)
			}
		}
		missing = string(reply) != ":1\r\n"
		return !missing
	})
	if unusable, ok := errors.AsType[*unusableError](err); ok {
		return unusable.reply, nil
	}
	if !missing {
		problem = ""
	}
	return problem, err
}

// setTracking applies a valid CLIENT TRACKING. done is the backend that has executed it in a transaction, or nil.
func (s *session) setTracking(c call, want command.ClientTracking, done *backend) error {
	t := &s.tracker
	begins := !t.on()
	if begins || want.Mode == 0 {
		*t = tracker{epoch: s.routes.epoch, held: t.held}
	}
	if want.Mode&command.TrackingBcast != 0 && len(want.Prefixes) == 0 {
		t.Prefixes = append(t.Prefixes, "")
	}
	t.Prefixes = slices.Compact(slices.Sorted(slices.Values(append(t.Prefixes, want.Prefixes...))))
	t.Mode, t.Redirect = want.Mode, want.Redirect
	t.name, t.node = slices.Clone(c.args[0]), NodeOfClient(s.routes.view, want.Redirect)
	s.state.serial++ // the other backends begin to track before their next request
	for _, b := range append([]*backend{s.local}, s.remotes...) {
		if b == done {
			b.tracks = t.on()
			continue
		}
		if !b.local && !b.tracks {
			continue
		}
		if err := s.sendTracking(b, want.Prefixes); err != nil && b.local {
			return err
		} else if err != nil {
			s.drop(b)
		}
	}
	err := errors.Join(s.updateSubscribed(), s.trackPrimaries())
	t.stale = t.stale && !begins // nothing is cached yet
	return err
}

// sendTracking gives a backend the client's mode, and adds prefixes.
func (s *session) sendTracking(b *backend, prefixes []string) error {
	t := &s.tracker
	mode := t.Mode
	if b.legacy {
		if t.Redirect != 0 {
			return needsUpgrade(b, "CLIENT TRACKING with REDIRECT")
		}
		if t.on() && !s.pinned(s.state.db) {
			return needsUpgrade(b, "CLIENT TRACKING in a sharded database")
		}
		mode &^= command.TrackingOptIn | command.TrackingOptOut // it cannot be sent CLIENT CACHING, so it tracks more
	}
	args := [][]byte{t.name, []byte("tracking")}
	for _, flag := range command.TrackingFlags(mode, false) {
		args = append(args, []byte(flag))
	}
	if t.Redirect != 0 {
		args = append(args, []byte("redirect"), strconv.AppendInt(nil, t.Redirect, 10))
	}
	for _, prefix := range prefixes {
		args = append(args, []byte("prefix"), []byte(prefix))
	}
	if err := s.sendAlone(b, false, encode(args...)); err != nil {
		return err
	}
	var reply []byte
	switch refusal, refused, err := s.receive(b, &reply); {
	case err != nil:
		return err
	case refused:
		return errors.Join(&unusableError{reply: refusal}, s.resume(b))
	case errorText(reply) != "":
		return &unusableError{errorText(reply), true}
	}
	b.tracks = t.on()
	return nil
}

// replayTracking makes a remote backend track, if the client does.
func (s *session) replayTracking(b *backend) error {
	t := &s.tracker
	if !t.on() || b.tracks {
		return nil
	}
	prefixes := t.Prefixes
	if len(prefixes) > 1 && prefixes[0] == "" { // it overlaps the others, so only a command without PREFIX adds it
		if err := s.sendTracking(b, prefixes[1:]); err != nil {
			return err
		}
		prefixes = nil
	}
	err := s.sendTracking(b, prefixes)
	if err == nil && t.broadcasts() {
		t.stale, t.flushed = true, true // the node's earlier changes are not known
	}
	return err
}

// trackRetry is the pause before BCAST tries an unreachable primary again.
const trackRetry = 500 * time.Millisecond

// broadcasters returns the primaries that can have the client's keys.
func (s *session) broadcasters(r *routes) []string {
	if !s.inPinnedTenant() {
		return r.survey().primaries
	}
	if owner := r.owner(s.defaultSlot()); owner != "" {
		return []string{owner}
	}
	return nil
}

// trackPrimaries connects to the broadcasters in BCAST mode. Nothing may be in flight.
func (s *session) trackPrimaries() error {
	t := &s.tracker
	if !t.broadcasts() || !t.retryAt.IsZero() && time.Now().Before(t.retryAt) {
		return nil
	}
	defer func(was time.Time) { s.batch.giveUp = was }(s.batch.giveUp)
	t.retryAt = time.Time{}
	s.useRoutes()
	for _, node := range s.broadcasters(s.routes) {
		if b := s.find(node); b != nil && b.tracks || s.routes.view.Failed(node) {
			continue
		}
		_, err := s.connect(node)
		if unusable, ok := errors.AsType[*unusableError](err); ok && !unusable.final {
			t.retryAt = time.Now().Add(trackRetry)
			time.AfterFunc(trackRetry, s.wake)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// setCaching is CLIENT CACHING.
func (s *session) setCaching(c call) {
	if problem := command.ParseClientCaching(c.args, s.tracker.Mode); problem != "" {
		s.w.Error(problem)
		return
	}
	s.tracker.caching = true
	s.w.OK()
}

// endCaching follows the reply of a command. As in Redis, CLIENT CACHING lasts through CLIENT commands and a transaction.
func (s *session) endCaching(name []byte) {
	if spec := s.p.o.Env.Table.Lookup(name); !s.tx.open && (spec == nil || spec.Name != "client") {
		s.tracker.caching = false
	}
}

// sendCaching tells a backend whether CLIENT CACHING applies to the next request. That has no reply, so it can precede
// each part and each attempt of a command.
func (s *session) sendCaching(b *backend) {
	if b.caching = s.tracker.caching && !b.legacy; b.caching {
		b.unsent = append(b.unsent, "@proxy caching on\r\n"...)
	} else if !b.legacy {
		b.unsent = append(b.unsent, "@proxy caching off\r\n"...)
	}
}
