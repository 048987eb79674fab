package datasync

import (
	"cmp"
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
	limit   int // of bytes
	spilled spilledKeys
	lost    bool // copies of spilled keys are no longer valid, and their names are gone

	writes  int64     // that were left out
	failing time.Time // since when the rounds fail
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
	return stale || s.spilled.mayHave(key)
}

func (s *staleKeys) any() bool { return len(s.copies) > 0 || s.spilled.filter != nil }

// pending returns the number of keys that must be copied. A spilled one may be counted several times.
func (s *staleKeys) pending() int64 { return int64(len(s.waiting)) + s.spilled.waiting.Len() }

// add notes a write that the target does not get.
func (s *staleKeys) add(key string) {
	s.writes++
	copied, stale := s.copies[key]
	if stale && copied == nil {
		return
	}
	if !stale && s.bytes > s.limit {
		s.spilled.add(key)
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
	s.rounds, s.lost = nil, s.lost || s.spilled.copied != nil
}

// advance forgets the keys whose copies are exact at an offset of the stream. A copy from before a failover may have
// writes that the new primary lacks.
func (s *staleKeys) advance(replicationID string, offset int64) {
	outdated := func(r *staleCopy) bool { return r != nil && r.replicationID != replicationID }
	if slices.ContainsFunc(s.rounds, outdated) || outdated(s.spilled.copied) {
		s.redo()
	}
	if last := s.spilled.copied; last != nil && last.offset <= offset && s.spilled.waiting.Len() == 0 {
		s.spilled.filter, s.spilled.copied = nil, nil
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
	if !s.any() {
		return nil
	}
	st, now := a.Status(), time.Now()
	s.advance(st.ReplicationID, offset)
	if s.lost {
		return Transient(errors.New("the source has failed over or was flushed while many keys were being copied again"))
	}
	var err error
	switch {
	case now.Before(s.retry), a.throttle.delay() > 0:
		return nil
	case s.spilled.waiting.Len() > 0 && st.Received-offset < confirmBytes: // A backlog would only add to them.
		err = a.withCopier(func(k *copier) error { return k.copySpilled(offset) })
	case len(s.waiting) > 0 && (now.After(s.due) || a.throttle.isLifted()):
		err = a.withCopier(func(k *copier) error { return k.copyWaiting(offset) })
	default:
		return nil
	}
	switch {
	case err == nil:
		s.failing = time.Time{}
		s.advance(a.Status().ReplicationID, offset)
	case a.ctx.Err() != nil:
	case !IsTransient(err), !s.failing.IsZero() && time.Since(s.failing) > outageLimit:
		return fmt.Errorf("a command that the target cannot apply has changed keys, and sync cannot read them from the source: %v", err)
	default:
		if s.failing.IsZero() {
			s.failing = now
			a.host.Notice(fmt.Sprintf("waiting to copy keys again: %v", err))
		}
		s.retry = time.Now().Add(retryInterval)
	}
	return a.out.wait()
}

func (k *copier) copyWaiting(applied int64) error {
	s := &k.out.stale
	round := &staleCopy{names: slices.Clone(s.waiting[:min(len(s.waiting), k.throttle.batch())])}
	if len(round.names) == len(s.waiting) {
		s.due = time.Now().Add(roundInterval)
	}
	err := k.copyRound(round, applied)
	if err == nil {
		s.copied(round)
	}
	return err
}

// copySpilled copies all of them. The stream waits in its spool meanwhile.
func (k *copier) copySpilled(applied int64) error {
	s, left := &k.out.stale, k.out.stale.pending()
	var last staleCopy
	err := s.spilled.waiting.Pages(k.throttle.batch(), func(names []string) error {
		k.update(func(st *Status) { st.Pending = left })
		round := staleCopy{names: names}
		if err := cmp.Or(k.pace(), k.copyRound(&round, applied)); err != nil {
			return err
		}
		if last.replicationID != "" && last.replicationID != round.replicationID {
			return Transient(errors.New("the source has failed over"))
		}
		last.replicationID, last.offset, left = round.replicationID, round.offset, left-int64(len(names))
		return nil
	})
	if err == nil {
		s.spilled.waiting.Close()
		s.spilled.copied = &last
	}
	return err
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
