package snapshot

import (
	"errors"

	"clusternode/internal/observe/activity"
	"clusternode/internal/script"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
)

// ErrBusy means that a scan could not begin or finish, because a snapshot has precedence.
var ErrBusy = errors.New("a snapshot is in progress")

// Scan reads the keys of one point in time without encoding them. Any request for a snapshot cancels it, so it does not
// count for Running, INFO or the replies of BGSAVE.
type Scan struct {
	Functions *script.Registry // at the same point in time

	s    *Service
	snap *keyspace.Snapshot
	turn turn
}

// BeginScan begins a scan now, or returns ErrBusy. The caller holds the gate, and must call Run afterwards.
func (s *Service) BeginScan() (*Scan, error) {
	t, dir := &s.snaps, s.cfg.String("dir")
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.working || t.stopped || t.postponed.Load() || ended(s.stopping) {
		return nil, ErrBusy
	}
	snap, err := s.ks.Snapshot(keyspace.SnapshotOptions{Dir: dir})
	if err != nil {
		return nil, ErrBusy
	}
	t.last = snap.Done()
	t.scan = &Scan{Functions: s.host.Functions(), s: s, snap: snap, turn: s.newTurn(snap)}
	t.scan.turn.buffered = func() int64 { return 0 } // no writes wait for a scan
	return t.scan, nil
}

// Run calls emit with each key, paced like a snapshot, and returns when the keyspace can take another snapshot.
func (c *Scan) Run(emit func(*keyspace.Record) error) (err error) {
	pace := pacer{delay: c.s.saves.saveDelay, canceled: c.turn.canceled.Load}
	each := func(r *keyspace.Record) error {
		pace.wait()
		return emit(r)
	}
	osproc.Aside(func() { activity.File(func() { err = c.turn.each(each) }) })
	t := &c.s.snaps
	t.mu.Lock()
	if t.scan == c {
		t.cancelScanLocked()
	}
	t.mu.Unlock()
	<-c.snap.Done()
	if errors.Is(err, keyspace.ErrSnapshotClosed) {
		return ErrBusy
	}
	return err
}

// Cancel makes Run return ErrBusy. It does not wait.
func (c *Scan) Cancel() { c.turn.cancel() }

// CancelScan cancels the scan in progress, if there is one.
func (s *Service) CancelScan() {
	s.snaps.mu.Lock()
	defer s.snaps.mu.Unlock()
	s.snaps.cancelScanLocked()
}

func (t *snapshots) cancelScanLocked() {
	if t.scan != nil {
		t.scan.Cancel()
		t.scan = nil
	}
}

// HasLibraries reports whether a snapshot would have a function library.
func (s *Service) HasLibraries() (has bool) {
	s.ks.Gate(func() { has = len(s.host.Functions().Libraries()) > 0 })
	return has
}
