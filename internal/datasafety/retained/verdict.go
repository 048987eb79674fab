package retained

import (
	"errors"
	"path/filepath"
	"slices"
	"time"

	"clusternode/internal/datasafety/lineage"
	"clusternode/internal/observe/health"
)

// patience is how long a set waits in silence for its shard to serve. It is also how long a node takes to notice that
// a primary in its view has failed, so no set of a cluster node expires that soon after a start.
const patience = time.Minute

// Shards returns the primaries that are serving. settled means that they have all slots.
type Shards func() (serving []lineage.Shard, settled bool)

// SetShards gives a cluster node's store its view of the cluster. shards must not wait.
func (s *Store) SetShards(shards Shards) { s.shards.Store(&shards) }

// judge compares set with the shards, and updates its trail. moved means that the trail must be saved.
func (s *Store) judge(set *Set, now time.Time) (f lineage.Finding, settled, moved bool) {
	view := s.shards.Load()
	if view == nil {
		return f, !s.clustered, false
	}
	shards, settled := (*view)()
	if set.Trail == nil {
		f, set.Trail = lineage.Begin(set.End, shards, now)
		return f, settled, set.Trail != nil
	}
	f, moved = set.Trail.Follow(set.End, shards, now)
	return f, settled, moved
}

// Expendable reports whether the set has nothing that anyone needs, as far as is known.
func (set *Set) Expendable() bool { return set.Dismissed || set.Finding.Verdict == lineage.Redundant }

// inDoubt reports whether the set was redundant, but no primary confirms that at present. That lasts at most patience.
func (set *Set) inDoubt() bool {
	return !set.Dismissed && set.Finding.Verdict == lineage.Redundant && !set.unlisted.IsZero()
}

// givesWay reports whether the set may be deleted before its time, without a loss.
func (set *Set) givesWay() bool { return set.Expendable() && !set.inDoubt() }

// ExpireTime returns the Unix time from which the set may be deleted, or -1 if it stays.
func (set *Set) ExpireTime() int64 {
	if set.Kept && (set.Permanent() || !set.Expendable()) {
		return -1
	}
	return set.Expires.Unix()
}

// review returns the set with its present verdict, and whether its time is over. A redundant set is compared again each
// time, because the shards with its slots may lose their data later, or be lost. The caller holds mu.
func (s *Store) review(old *Set) (_ *Set, expired bool) {
	set, now := *old, s.now()
	if old.since.IsZero() {
		set.since = now
	}
	found, settled, moved := s.judge(&set, now)
	listed := found.Verdict != lineage.Unknown
	if listed {
		set.unlisted = time.Time{}
	} else if old.unlisted.IsZero() {
		set.unlisted = now
	}
	shardLost := set.inDoubt() && now.Sub(set.unlisted) >= patience
	if listed || shardLost {
		set.Finding = found
	}
	if moved || set.Finding != old.Finding {
		_ = set.describe(set.Dir) // otherwise the next start asks again
	}
	waited := now.Sub(set.since) >= patience
	awaitsShard := set.End.Offset > 0 && set.Finding.Verdict == lineage.Unknown && !settled && !waited
	set.Warns = !set.Expendable() && (old.Warns || !awaitsShard)
	if set.Warns != old.Warns || set.Expendable() && (old.since.IsZero() || !old.Expendable()) {
		s.announce(&set)
	}
	unneeded := set.Dismissed || found.Verdict == lineage.Redundant || !set.Kept
	expired = !now.Before(set.Expires) && unneeded && settled && (waited || !s.clustered)
	if set == *old {
		return old, expired
	}
	s.replace(old, &set)
	return &set, expired
}

func (s *Store) replace(old, set *Set) {
	sets := slices.Clone(s.Sets())
	sets[slices.Index(sets, old)] = set
	s.sets.Store(&sets)
}

func (s *Store) announce(set *Set) {
	if set.Expendable() {
		s.log.Notice("The earlier data files in %s are not needed: %s", set.Dir, set.whyExpendable())
		return
	}
	until := set.Expires.Format(time.RFC3339)
	if set.Kept || set.Permanent() {
		until = "you delete them"
		if s.clustered {
			until = "you dismiss or delete them"
		}
	}
	s.log.Warning("Earlier data files are retained in %s until %s, because %s. If keys are missing, load them with "+
		"'clusternode cluster restore HOST:PORT --from %[1]s --missing-only', which also brings back keys that were "+
		"deleted since. Add --dry-run to count them first", set.Dir, until, set.Reason)
}

func (set *Set) whyExpendable() string {
	if set.Dismissed {
		return "an operator has dismissed them"
	}
	return "their shard has all of their acknowledged writes"
}

// Health describes the sets that may be the last copy, the oldest first. It does no I/O.
func (s *Store) Health() (sets []health.RetainedSet) {
	for _, set := range s.Sets() {
		if !set.Warns {
			continue
		}
		h := health.RetainedSet{Name: filepath.Base(set.Dir), Reason: set.Reason, Bytes: set.Bytes}
		if !set.Kept && !set.Permanent() {
			h.Expires = set.Expires
		}
		if set.Finding.Verdict == lineage.Ahead {
			h.Shared, h.End = set.Finding.Shared, set.End.Offset
		}
		sets = append(sets, h)
	}
	return sets
}

// Dismiss ends the warning about the set with this directory name. Its files stay for another day, in case that was a
// mistake.
func (s *Store) Dismiss(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := slices.IndexFunc(s.Sets(), func(set *Set) bool { return name == set.Dir || name == filepath.Base(set.Dir) })
	if at < 0 {
		return errors.New("this node has no such retained set. INFO persistence lists them")
	}
	old := s.Sets()[at]
	set := *old
	set.Dismissed, set.Warns, set.Expires = true, false, s.now().Add(lifetime).UTC()
	if err := set.describe(set.Dir); err != nil {
		return err
	}
	s.replace(old, &set)
	s.announce(&set)
	return nil
}
