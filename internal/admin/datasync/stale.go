package datasync

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"clusternode/internal/admin/client"
)

// A command of the replication stream that the target cannot apply makes the keys that it writes stale. A command
// that writes a stale key is left out, and one that reads a stale key makes the keys that it writes stale too.
//
// Stale keys are copied from the source, which is ahead of the stream. So a copied key stays stale until the stream
// has reached the offset that the source had after the copy. If a command has written it in between, it is copied again.

// unreplayable says why the target cannot apply a command. Nothing of that command may have been sent.
type unreplayable struct{ error }

// staleKeys has the names of the stale keys. They apply to all databases, which covers MOVE and COPY.
type staleKeys struct {
	copies  map[string]*staleCopy // nil for a key that must be copied
	waiting []string              // the keys that must be copied
	rounds  []*staleCopy          // oldest first
	bytes   int
	due     time.Time // of the next round
	retry   time.Time // after a failed one
}

// staleCopy is a set of keys that were copied together.
type staleCopy struct {
	replicationID string
	offset        int64
	names         []string
}

func (s *staleKeys) has(key []byte) bool {
	_, stale := s.copies[string(key)]
	return stale
}

// add notes a write that the target does not get.
func (s *staleKeys) add(key string) {
	copied, stale := s.copies[key]
	if stale && copied == nil {
		return
	}
	if s.copies == nil {
		s.copies = map[string]*staleCopy{}
	}
	if !stale {
		s.bytes += len(key) + nameOverhead
	}
	s.copies[key], s.waiting = nil, append(s.waiting, key)
}

// copied takes a round with the first of the waiting keys.
func (s *staleKeys) copied(round *staleCopy) {
	for _, key := range round.names {
		s.copies[key] = round
	}
	s.waiting, s.rounds = s.waiting[len(round.names):], append(s.rounds, round)
}

// redo has all stale keys copied again.
func (s *staleKeys) redo() {
	for key := range s.copies {
		s.add(key)
	}
	s.rounds = nil
}

// advance forgets the keys whose copies are exact at an offset of the stream. A copy from before a failover may have
// writes that the new primary lacks.
func (s *staleKeys) advance(replicationID string, offset int64) {
	if slices.ContainsFunc(s.rounds, func(r *staleCopy) bool { return r.replicationID != replicationID }) {
		s.redo()
	}
	for ; len(s.rounds) > 0 && s.rounds[0].offset <= offset; s.rounds = s.rounds[1:] {
		for _, key := range s.rounds[0].names {
			if s.copies[key] == s.rounds[0] {
				delete(s.copies, key)
				s.bytes -= len(key) + nameOverhead
			}
		}
	}
}

// copyStale copies some stale keys if that is due. The target has confirmed the stream up to offset.
func (a *applier) copyStale(offset int64) error {
	s := &a.out.stale
	s.advance(a.Status().ReplicationID, offset)
	if s.bytes > a.source.changeLimit() {
		return Transient(errors.New("too many keys have to be copied again; a higher --rate may help"))
	}
	now := time.Now()
	if len(s.waiting) == 0 || now.Before(s.retry) || a.throttle.delay() > 0 || now.Before(s.due) && !a.throttle.isLifted() {
		return nil
	}
	round := &staleCopy{names: slices.Clone(s.waiting[:min(len(s.waiting), a.throttle.batch())])}
	if len(round.names) == len(s.waiting) {
		s.due = time.Now().Add(roundInterval)
	}
	err := a.withCopier(func(k *copier) error { return k.copyRound(round, offset) })
	if IsTransient(err) && a.ctx.Err() == nil { // The receiver reports an outage, and ends a long one.
		s.retry = time.Now().Add(retryInterval)
		return a.out.wait()
	}
	if err != nil {
		return fmt.Errorf("cannot copy a key again after a command that the target cannot apply: %w", err)
	}
	s.copied(round)
	s.advance(a.Status().ReplicationID, offset)
	return a.out.wait()
}

func (k *copier) copyRound(round *staleCopy, applied int64) error {
	dbs, err := k.databases()
	for i := 0; i < len(dbs) && err == nil; i++ {
		err = k.copyKeys(dbs[i], round.names)
	}
	if err != nil {
		return err
	}
	info, err := k.ask("INFO", "replication")
	if err != nil {
		return err
	}
	round.replicationID, round.offset = client.InfoField(info.Str, "master_replid"), client.InfoNumber(info.Str, "master_repl_offset")
	if client.InfoField(info.Str, "role") != "master" || round.replicationID != k.Status().ReplicationID || round.offset < applied {
		return Transient(fmt.Errorf("%s has failed over", k.conn.Addr))
	}
	return nil
}

// withCopier connects to the primary that sends the stream, unless it has done so before.
func (a *applier) withCopier(f func(*copier) error) error {
	addr := a.Status().Source
	if a.aside != nil && (a.aside.conn.Addr != addr || !a.aside.conn.Idle()) {
		a.closeCopier()
	}
	if a.aside == nil {
		conn, err := a.host.DialReader(a.ctx, addr)
		if err != nil {
			return err
		}
		if a.aside, err = newCopier(a, conn); err != nil {
			return err
		}
	}
	err := f(a.aside)
	if err != nil {
		a.closeCopier()
	}
	return err
}

func (a *applier) closeCopier() {
	if a.aside != nil {
		a.aside.close()
		a.aside = nil
	}
}
