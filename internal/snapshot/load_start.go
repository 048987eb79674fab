package snapshot

import (
	"errors"
	"io"
	"time"

	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/rdb"
	"clusternode/replication"
)

// OpenFile opens the dump file and says how long it is, -1 for one whose length
// means nothing.
func (s *Service) OpenFile(path string) (f vfs.File, size int64, err error) {
	if f, err = s.fs.Open(path); err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, 0, err
	}
	if !info.Mode().IsRegular() {
		return f, -1, nil
	}
	return f, info.Size(), nil
}

// LoadAtStart loads the RDB file into staged data when the node starts. A replica keeps expired
// keys. A primary starts its backlog and calls expired for each key that it drops, so that
// replicas which resume from the file's offset can be sent a DEL.
func (s *Service) LoadAtStart(f io.Reader, l *Loading, replica bool, expired func(db int, key []byte)) (*keyspace.Staged, LoadResult, error) {
	began := time.Now()
	o := LoadOptions{Loading: l, KeepExpired: replica || s.host.Recovering() || s.cfg.Bool("import-mode")}
	if !replica {
		s.repl.Stream.Begin(s.cfg.Int("repl-backlog-size"))
		o.Expired = expired
	}
	st, result, err := s.Load(f, l.Size, o)
	if err == nil {
		s.log.Notice("DB loaded from disk: %.3f seconds", time.Since(began).Seconds())
	}
	if errors.Is(err, rdb.ErrChecksum) {
		s.log.Warning("Wrong RDB checksum (RDB CRC error).") // scripts look for these words of Redis
	}
	return st, result, err
}

// ResumeReplication makes the node go on in the history that the file is from; the
// world is stopped. A primary begins a history of its own there, and lets replicas
// in that know the one before; a replica asks its primary to go on.
// It reports whether the node is a replica that can ask for a partial resynchronization.
func (s *Service) ResumeReplication(r *LoadResult) (canResume bool) {
	known := replication.ValidID(r.ReplID) && r.ReplOffset >= 0 && r.StreamDB >= 0
	stream := s.repl.Stream
	s.repl.ChangeIdentity(func(id *replication.Identity) {
		switch {
		case s.repl.Replica.Load() && known:
			*id = replication.NewIdentity(r.ReplID)
			stream.Reset(r.ReplOffset)
			stream.SetDB(r.StreamDB)
			canResume = true
		case s.repl.Replica.Load():
		case known:
			id.ID2, id.Second = r.ReplID, r.ReplOffset+1
			stream.SetOffset(r.ReplOffset + stream.Offset())
			stream.MarkSelect()
		default:
			stream.End()
		}
	})
	return canResume
}

const (
	// smallLoad is the number of bytes that Redis loads before it first answers LOADING.
	smallLoad = 2 << 20
	// smallLoadWait bounds the time for which a slow disk leaves clients without an answer.
	smallLoadWait = 10 * time.Second
)

func (s *Service) isSmall(l *Loading) bool {
	return l.Size == 0 || l.Size > 0 && l.Size < smallLoad && s.saves.loadDelay.Load() == 0
}

// AwaitSmallLoad leaves clients in the listen backlog until an empty or small dataset is loaded.
// Scripts that connect to a new node as soon as its port is open do not expect LOADING.
// It returns when loaded is closed or failure returns an error.
func (s *Service) AwaitSmallLoad(loaded <-chan struct{}, failure func() error) {
	l := s.loads.now.Load()
	if l == nil || !s.isSmall(l) {
		return
	}
	for failure() == nil && time.Since(l.Began) < smallLoadWait {
		select {
		case <-loaded:
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}
