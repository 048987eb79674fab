package proxy

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	clientcmd "clusternode/internal/command/client"
)

// trackerHost is what a tracker needs from its session.
type trackerHost interface {
	requester
	drop(b *backend)
	useRoutes()
	trackingChanged() error
	redirectInvalidation(node string, target int64, keys []byte)
	wakeAfter(d time.Duration)
}

// tracker is a client's CLIENT TRACKING. Every backend tracks what the client reads there.
type tracker struct {
	host   trackerHost
	router *router
	output *output

	clientcmd.ClientTracking           // with all prefixes, ascending
	name                     []byte    // of CLIENT, which may be renamed
	node                     string    // of the client that it redirects to
	caching                  bool      // CLIENT CACHING applies to the current command
	retryAt                  time.Time // when BCAST next tries the primaries that it could not reach

	// See invalidations.go.
	epoch   uint64 // of the routes that the client's cache is valid for
	held    []byte // the key lists of the invalidations that wait for replies
	stale   bool   // everything must be invalidated after the replies that are in flight
	flushed bool   // everything has also been invalidated before them
}

func (t *tracker) on() bool         { return t.Mode&clientcmd.TrackingOn != 0 }
func (t *tracker) broadcasts() bool { return t.Mode&clientcmd.TrackingBcast != 0 }

// parse reads CLIENT TRACKING without checking that the client of REDIRECT exists.
func (t *tracker) parse(c call) (clientcmd.ClientTracking, string) {
	return clientcmd.ParseClientTracking(c.args, t.Mode, t.Prefixes, func(int64) bool { return true })
}

// execute is CLIENT TRACKING.
func (t *tracker) execute(c call) error {
	problem, err := t.checkRedirect(c)
	if err != nil {
		return err
	}
	want, invalid := t.parse(c)
	if problem = cmp.Or(problem, invalid); problem != "" {
		t.output.w.Error(problem)
		return nil
	}
	wasOn := t.on()
	err = t.set(c, want, nil)
	if unusable, ok := errors.AsType[*unusableError](err); ok {
		t.output.w.Error(unusable.reply)
		if wasOn {
			t.invalidateAll()
		}
		return t.set(c, clientcmd.ClientTracking{}, nil)
	}
	if err == nil {
		t.output.w.OK()
	}
	return err
}

// checkRedirect returns the error reply if CLIENT TRACKING names a client that cannot be found.
func (t *tracker) checkRedirect(c call) (problem string, err error) {
	missing := false
	_, problem = clientcmd.ParseClientTracking(c.args, 0, nil, func(id int64) bool {
		node := NodeOfClient(t.router.routes.view, id)
		missing = node == ""
		if missing { // the ID of an ordinary client means another client on each node
			return false
		}
		var b *backend
		var reply []byte
		if b, err = t.host.connect(node); err == nil && !b.legacy {
			_, _, err = t.host.ask(b, false, []byte("@proxy redirect "+strconv.FormatInt(id, 10)+"\r\n"), &reply)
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

// set applies a valid CLIENT TRACKING. done is the backend that has executed it in a transaction, or nil.
func (t *tracker) set(c call, want clientcmd.ClientTracking, done *backend) error {
	begins := !t.on()
	if begins || want.Mode == 0 {
		*t = tracker{host: t.host, router: t.router, output: t.output, epoch: t.router.routes.epoch, held: t.held}
	}
	if want.Mode&clientcmd.TrackingBcast != 0 && len(want.Prefixes) == 0 {
		t.Prefixes = append(t.Prefixes, "")
	}
	t.Prefixes = slices.Compact(slices.Sorted(slices.Values(append(t.Prefixes, want.Prefixes...))))
	t.Mode, t.Redirect = want.Mode, want.Redirect
	t.name, t.node = slices.Clone(c.args[0]), NodeOfClient(t.router.routes.view, want.Redirect)
	for _, b := range t.router.backends() {
		if b == done {
			b.tracks = t.on()
			continue
		}
		if !b.local && !b.tracks {
			continue
		}
		if err := t.send(b, want.Prefixes); err != nil && b.local {
			return err
		} else if err != nil {
			t.host.drop(b)
		}
	}
	err := errors.Join(t.host.trackingChanged(), t.trackPrimaries())
	t.stale = t.stale && !begins // nothing is cached yet
	return err
}

// send gives a backend the client's mode, and adds prefixes.
func (t *tracker) send(b *backend, prefixes []string) error {
	mode := t.Mode
	if b.legacy {
		if t.Redirect != 0 {
			return needsUpgrade(b, "CLIENT TRACKING with REDIRECT")
		}
		if t.on() && !t.router.pinned(t.router.db) {
			return needsUpgrade(b, "CLIENT TRACKING in a sharded database")
		}
		mode &^= clientcmd.TrackingOptIn | clientcmd.TrackingOptOut // it cannot be sent CLIENT CACHING, so it tracks more
	}
	args := [][]byte{t.name, []byte("tracking")}
	for _, flag := range clientcmd.TrackingFlags(mode, false) {
		args = append(args, []byte(flag))
	}
	if t.Redirect != 0 {
		args = append(args, []byte("redirect"), strconv.AppendInt(nil, t.Redirect, 10))
	}
	for _, prefix := range prefixes {
		args = append(args, []byte("prefix"), []byte(prefix))
	}
	var reply []byte
	switch refusal, refused, err := t.host.ask(b, false, encode(args...), &reply); {
	case err != nil:
		return err
	case refused:
		return errors.Join(&unusableError{reply: refusal}, t.host.resume(b))
	case errorText(reply) != "":
		return &unusableError{errorText(reply), true}
	}
	b.tracks = t.on()
	return nil
}

// replay makes a remote backend track, if the client does.
func (t *tracker) replay(b *backend) error {
	if !t.on() || b.tracks {
		return nil
	}
	prefixes := t.Prefixes
	if len(prefixes) > 1 && prefixes[0] == "" { // it overlaps the others, so only a command without PREFIX adds it
		if err := t.send(b, prefixes[1:]); err != nil {
			return err
		}
		prefixes = nil
	}
	err := t.send(b, prefixes)
	if err == nil && t.broadcasts() {
		t.stale, t.flushed = true, true // the node's earlier changes are not known
	}
	return err
}

// trackRetry is the pause before BCAST tries an unreachable primary again.
const trackRetry = 500 * time.Millisecond

// broadcasters returns the primaries that can have the client's keys.
func (t *tracker) broadcasters(r *routes) []string {
	if !t.router.inPinnedTenant() {
		return r.survey().primaries
	}
	if owner := r.owner(t.router.defaultSlot()); owner != "" {
		return []string{owner}
	}
	return nil
}

// missesBroadcasts reports whether a BCAST client does not track one of the running primaries.
func (t *tracker) missesBroadcasts(r *routes) bool {
	return t.stale && t.broadcasts() && slices.ContainsFunc(t.broadcasters(r), func(node string) bool {
		b := t.router.find(node)
		return (b == nil || !b.tracks) && !r.view.Failed(node)
	})
}

// trackPrimaries connects to the broadcasters in BCAST mode. Nothing may be in flight.
func (t *tracker) trackPrimaries() error {
	if !t.broadcasts() || !t.retryAt.IsZero() && time.Now().Before(t.retryAt) {
		return nil
	}
	defer func(was time.Time) { t.router.retryUntil = was }(t.router.retryUntil)
	t.retryAt = time.Time{}
	t.host.useRoutes()
	for _, node := range t.broadcasters(t.router.routes) {
		if b := t.router.find(node); b != nil && b.tracks || t.router.routes.view.Failed(node) {
			continue
		}
		_, err := t.host.connect(node)
		if unusable, ok := errors.AsType[*unusableError](err); ok && !unusable.final {
			t.retryAt = time.Now().Add(trackRetry)
			t.host.wakeAfter(trackRetry)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// setCaching is CLIENT CACHING.
func (t *tracker) setCaching(c call) {
	if problem := clientcmd.ParseClientCaching(c.args, t.Mode); problem != "" {
		t.output.w.Error(problem)
		return
	}
	t.caching = true
	t.output.w.OK()
}

// endCaching follows the reply of a command outside MULTI. As in Redis, CLIENT CACHING lasts through CLIENT commands.
func (t *tracker) endCaching(name []byte) {
	if spec := t.router.env.Table.Lookup(name); spec == nil || spec.Name != "client" {
		t.caching = false
	}
}

// sendCaching tells a backend whether CLIENT CACHING applies to the next request. That has no reply, so it can precede
// each part and each attempt of a command.
func (t *tracker) sendCaching(b *backend) {
	b.caching = t.caching && !b.legacy
	if b.caching {
		b.unsent = append(b.unsent, "@proxy caching on\r\n"...)
	} else if !b.legacy {
		b.unsent = append(b.unsent, "@proxy caching off\r\n"...)
	}
}
