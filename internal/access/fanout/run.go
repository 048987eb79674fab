package fanout

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// ErrRetry makes Run repeat a round. Handlers and coordinators wrap it.
var ErrRetry = errors.New("TRYAGAIN The command could not run on all shards")

// ReplyError is a complete error reply, with its code.
type ReplyError string

func (e ReplyError) Error() string { return string(e) }

const errNotLocal = ReplyError("ERR This command needs other nodes, so it cannot run in a transaction or script. " +
	"Send it separately, or to the primary of a pinned database")

// temporary is an ErrRetry with its own reply.
type temporary string

func (e temporary) Error() string      { return string(e) }
func (temporary) Is(target error) bool { return target == ErrRetry }

// orTimeout replaces an ErrRetry that was caused by the deadline, which also ends dials and surveys. Their timers can
// fire before that of ctx. Call it as soon as the error is known.
func orTimeout(ctx context.Context, err error) error {
	if deadline, limited := ctx.Deadline(); limited && errors.Is(err, ErrRetry) && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return err
}

func nodeDown(id, why string) error {
	return temporary("CLUSTERDOWN The command needs node " + id + ", which " + why)
}

func slotUnsettled(s slots.Slot, why string) error {
	return temporary(fmt.Sprintf("TRYAGAIN The command needs slot %d, which %s", s, why))
}

// lastReply converts an ErrRetry after which there is no further round.
func lastReply(err error) error {
	text := err.Error()
	if !strings.HasPrefix(text, "TRYAGAIN ") && !strings.HasPrefix(text, "CLUSTERDOWN ") {
		text = "TRYAGAIN " + text
	}
	return ReplyError(text)
}

// Options describe a command.
type Options struct {
	// Writes allows Request.Delete. Only primaries answer then.
	Writes bool
}

const (
	// defaultPatience is how long rounds are repeated for a command without a deadline.
	defaultPatience = 10 * time.Second
	// maxPause is the longest time between rounds.
	maxPause = 20 * time.Millisecond
)

// Run calls f until a round was consistent, or ctx ends. x belongs to a handler with Spec.Blocks. A round can be
// rejected after f has returned, so f must not write the reply.
//
// The error is that of f or a handler, that of ctx if the first round was too slow, or a ReplyError.
func (n *Node) Run(ctx context.Context, x *core.Ctx, o Options, f func(*Round) error) error {
	var obstacle error
	var giveUp time.Time
	for attempt := 0; ; attempt++ {
		n.rounds.Add(1)
		r := &Round{node: n, ctx: ctx, caller: x, options: o, repeated: attempt > 0}
		switch err := r.run(f); {
		case errors.Is(err, ErrRetry):
			obstacle = err
		case obstacle == nil || !errors.Is(err, context.DeadlineExceeded):
			return err
		}
		if attempt == 0 {
			var limited bool
			if giveUp, limited = ctx.Deadline(); !limited {
				giveUp = time.Now().Add(defaultPatience)
			}
		}
		pause := min(time.Duration(attempt)*time.Millisecond, maxPause)
		if errors.Is(obstacle, errMigrationsTurn) { // the round has waited already
			pause = 0
		}
		if holdsLocks(x) || time.Now().After(giveUp) || n.sleep(ctx, pause) != nil {
			n.failures.Add(1)
			return lastReply(obstacle)
		}
		n.repeats.Add(1)
	}
}

func (n *Node) sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	case <-n.life.Done():
		return nodeDown(n.id(), "is shutting down")
	}
	return ctx.Err()
}

// Call runs a handler on one node, at most once, and for no slots.
func (n *Node) Call(ctx context.Context, x *core.Ctx, nodeID, service string, payload []byte) ([]byte, error) {
	m := &message{op: opCall, node: nodeID, client: clientOf(x), service: service, slots: new(slots.Set), payload: payload}
	var answer []byte
	var err error
	switch {
	case nodeID == n.id():
		answer, err = n.handle(ctx, x, m)
	case holdsLocks(x):
		err = errNotLocal
	default:
		answer, err = n.send(ctx, m)
	}
	if err = orTimeout(ctx, err); errors.Is(err, ErrRetry) {
		return nil, lastReply(err)
	}
	return answer, err
}
