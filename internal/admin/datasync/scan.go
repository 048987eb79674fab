package datasync

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/admin/client"
)

const (
	// roundInterval is the least time between two copies of a key that keeps changing.
	roundInterval = 100 * time.Millisecond
	// largeInterval is the same for a large value.
	largeInterval = time.Minute
)

// scanner copies a shard whose source has no replication stream. It copies every key that SCAN returns, and then the
// keys that the source reports as changed. The result is only approximate, until a comparison has checked it.
type scanner struct {
	*applier
	changes changedKeys
	large   map[changedKey]time.Time // when large values were last copied
	delayed map[changedKey]int64     // the sizes of those that have changed since

	from    *copier  // nil without a connection
	watcher *watcher // nil without a connection or a feed
	checked time.Time

	// The first copy continues here after a lost connection.
	runID  string  // of the node that knows the cursor
	left   []int64 // databases; nil before the first connection
	cursor string
	keys   int64
	copied bool

	progressed time.Time
}

func (a *applier) runScan() error {
	s := &scanner{applier: a, changes: changedKeys{limit: a.source.changeLimit()}, large: map[changedKey]time.Time{}, delayed: map[changedKey]int64{}}
	a.update(func(st *Status) { *st = Status{Source: st.Source, Copies: st.Copies + 1} })
	for failing := (time.Time{}); ; {
		err := s.retry(a.ctx, "source", s.connect)
		if err == nil {
			err = s.run()
		}
		s.disconnect()
		if failing.IsZero() || s.progressed.After(failing) {
			failing = time.Now()
		}
		switch {
		case a.ctx.Err() != nil:
			return context.Cause(a.ctx)
		case !IsTransient(err):
			return err
		case time.Since(failing) > outageLimit:
			return fmt.Errorf("the source has been unreadable for %v: %v", outageLimit, err)
		}
		s.update(func(st *Status) { st.connected = false })
		s.host.Notice(fmt.Sprintf("reconnecting to the source: %v", err))
		s.changes.lose()
		if err := s.idle(retryInterval, false); err != nil {
			return err
		}
	}
}

// connect starts to watch before it reads, so that no change falls between the two.
func (s *scanner) connect() (err error) {
	defer func() {
		if err != nil {
			s.disconnect()
		}
	}()
	s.out.keepAlive()
	conn, node, err := s.host.DialSource(s.ctx)
	if err != nil {
		return err
	}
	if s.from, err = newCopier(s.applier, conn); err != nil {
		return err
	}
	s.from.skipLarge = s.delay
	if s.source.watches() {
		if conn, err = s.host.DialWatcher(s.ctx, node); err != nil {
			return err
		}
		if s.watcher, err = watch(conn, s.source, &s.changes); err != nil {
			return err
		}
	}
	if !s.copied && (s.left == nil || node.RunID == "" || node.RunID != s.runID) {
		if s.left, err = s.from.databases(); err != nil {
			return err
		}
		s.runID, s.cursor, s.keys = node.RunID, "0", 0
	}
	s.update(func(st *Status) { st.Source, st.ReplicationID, st.connected = node.Addr, node.ReplicationID, true })
	return nil
}

func (s *scanner) disconnect() {
	if s.from != nil {
		s.from.close()
	}
	if s.watcher != nil {
		s.watcher.close()
	}
	s.from, s.watcher = nil, nil
}

func (s *scanner) run() error {
	if !s.copied {
		if err := s.copyAll(); err != nil {
			return err
		}
	}
	for {
		next := time.Now().Add(roundInterval)
		if err := s.copyChanges(); err != nil {
			return err
		}
		if !s.caughtUp {
			s.caughtUp = true
			s.host.CaughtUp()
		}
		if err := s.idle(time.Until(next), true); err != nil {
			return err
		}
	}
}

func (s *scanner) copyAll() error {
	if !s.cleared {
		if err := s.clearFirst(); err != nil {
			return err
		}
	}
	for len(s.left) > 0 {
		if err := s.copyPage(s.left[0]); err != nil {
			return err
		}
		if s.cursor == "0" {
			s.left = s.left[1:]
		}
		if err := s.idle(s.throttle.delay(), false); err != nil {
			return err
		}
	}
	if err := s.out.wait(); err != nil {
		return err
	}
	s.copied = true
	s.host.FunctionsChanged()
	s.host.IndexesChanged()
	s.update(func(st *Status) { st.copied, st.Pending = true, int64(s.changes.len()) })
	return nil
}

func (s *scanner) copyPage(db int64) error {
	if pinning := s.target.Layout.Source; pinning.Pins(int(db)) && !s.out.owns(db, nil) {
		s.cursor = "0"
		return nil
	}
	if err := s.from.use(db); err != nil {
		return err
	}
	page, err := s.from.ask("SCAN", s.cursor, "COUNT", strconv.Itoa(s.throttle.batch()))
	if err != nil {
		return err
	}
	if len(page.Elems) != 2 {
		return s.from.unexpected("SCAN")
	}
	keys := client.ElementTexts(page.Elems[1])
	if err := s.from.copyKeys(db, keys); err != nil {
		return err
	}
	s.cursor, s.keys, s.progressed = page.Elems[0].Str, s.keys+int64(len(keys)), time.Now()
	s.update(func(st *Status) { st.Keys, st.Pending = s.keys, int64(s.changes.len()) })
	return nil
}

// inLastPass reports whether the comparison of a cutover, or the one after an interrupt, is running.
func (s *scanner) inLastPass() bool { return s.throttle.isLifted() || s.ending.Load() }

// copyChanges copies the keys that have changed so far. During the last pass it copies none, because the target must
// not change behind the comparison.
func (s *scanner) copyChanges() error {
	if s.inLastPass() {
		s.progressed = time.Now()
		return nil
	}
	for key, at := range s.large {
		if time.Since(at) > largeInterval {
			if s.delayed[key] > 0 {
				s.changes.add(key)
			}
			delete(s.large, key)
			delete(s.delayed, key)
		}
	}
	names, incomplete := s.changes.take()
	if incomplete {
		s.host.ChangesLost()
	}
	var dbs []int64
	var err error
	if len(names) > 0 {
		if dbs, err = s.from.databases(); err != nil {
			return err
		}
	}
	var left int64
	for _, db := range dbs {
		left += int64(len(names[db]) + len(names[AllDatabases]))
	}
	for _, db := range dbs {
		for keys := range slices.Chunk(slices.Concat(names[db], names[AllDatabases]), s.throttle.batch()) {
			s.showPending(left)
			if err := s.idle(s.throttle.delay(), true); err != nil || s.inLastPass() {
				return err
			}
			if err := s.from.copyKeys(db, keys); err != nil {
				return err
			}
			left, s.progressed = left-int64(len(keys)), time.Now()
		}
	}
	if err := s.out.wait(); err != nil {
		return err
	}
	s.progressed = time.Now()
	s.showPending(0)
	return nil
}

func (s *scanner) showPending(inRound int64) {
	var bytes int64
	for _, size := range s.delayed {
		bytes += size
	}
	s.update(func(st *Status) { st.Pending, st.DelayedBytes = inRound+int64(s.changes.len()+len(s.delayed)), bytes })
}

// delay reports whether a large value was copied too recently, and remembers to copy it later.
func (s *scanner) delay(db int64, name string, size int64) bool {
	key := changedKey{db, name}
	_, recent := s.large[key]
	switch {
	case s.inLastPass():
		delete(s.delayed, key)
		return false
	case recent:
		s.delayed[key] = size
	default:
		s.large[key] = time.Now()
	}
	return recent
}

// idle waits, and keeps the connections alive. With serve, it also runs the jobs of the Syncer.
func (s *scanner) idle(wait time.Duration, serve bool) error {
	var jobs <-chan job
	if serve {
		jobs = s.jobs
	}
	for until, last := time.Now().Add(wait), s.inLastPass(); ; {
		s.out.keepAlive()
		if err := s.checkSource(); err != nil {
			return err
		}
		if wait <= 0 && !serve {
			return context.Cause(s.ctx)
		}
		select {
		case j := <-jobs:
			err := j.run(s.from)
			j.done <- err
			if err != nil {
				return err
			}
			s.progressed = time.Now()
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		case <-time.After(min(time.Until(until), roundInterval)):
		}
		if !time.Now().Before(until) || s.inLastPass() != last {
			return nil
		}
	}
}

// checkSource notices a lost connection or a failover while nothing is read.
func (s *scanner) checkSource() error {
	if s.from == nil || time.Since(s.checked) < pingInterval {
		return nil
	}
	s.checked = time.Now()
	if _, err := s.from.ask("PING"); err != nil || s.watcher == nil {
		return err
	}
	return s.watcher.check()
}
