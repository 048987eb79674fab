package snapshot

import (
	"errors"
	"os"
	"path/filepath"

	"clusternode/internal/script"
	"clusternode/keyspace"
	"clusternode/slots"
)

// SaveUnderGate writes the RDB file without a snapshot; the caller holds the gate. That takes
// as long as it takes, as in Redis. A snapshot in progress does not replace the file afterwards.
func (s *Service) SaveUnderGate() error { return s.saveUnderGate(false) }

// saveUnderGate is told whether the stream has the effects of all commands that have run.
func (s *Service) saveUnderGate(propagated bool) error {
	if s.awaitsData() {
		s.log.Warning("Cannot save the RDB: %v", errLoading)
		return errLoading
	}
	s.saves.gateSaves.Add(1)
	m := s.newImage()
	m.each, m.size = s.each, func(db int) (int, int) { return s.ks.DBSize(db), s.ks.Expires(db) }
	var at *Start
	if propagated {
		at = &m.at
	}
	file := newDumpFile(s, at)
	file.temp = filepath.Join(file.dir, reloadName(os.Getpid())) // a snapshot may be written, too
	if run := s.snaps.current(); run != nil && run.path() == file.path {
		file.older = run.file
	}
	err := file.finish(m.write(file))
	s.fileEnded(&m, err, false)
	return err
}

// each yields all keys.
func (s *Service) each(emit func(*keyspace.Record) error) (err error) {
	ks := s.ks
	for db := range ks.AllDBs() {
		if ks.DBSize(db) == 0 {
			continue
		}
		for slot := range slots.Slot(slots.Count) {
			if ks.CountKeysIn(db, slot) == 0 { // Part would create the partition
				continue
			}
			p := ks.Part(db, slot)
			r := keyspace.Record{DB: db, Slot: slot, Space: p.Space()}
			p.Each(func(e keyspace.Entry) bool {
				r.Key, r.Type, r.Enc, r.Value, r.LRU = e.Key(), e.Type(), e.Encoding(), e.Value(), e.LRU()
				r.HasExpire, r.ExpireAt, r.PackedTable = e.HasExpire(), 0, e.PackedTable()
				if r.HasExpire {
					r.ExpireAt = e.ExpireAt()
				}
				err = emit(&r)
				return err == nil
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// GateSaves counts the calls of SaveUnderGate. They do not queue behind snapshots, so they can
// replace the file of a FileRequest before its Done has opened it.
func (s *Service) GateSaves() int64 { return s.saves.gateSaves.Load() }

// Reload loads the RDB file for DEBUG RELOAD; the caller holds the gate. With flush the file
// replaces the data, and otherwise it is added. With merge it may replace keys and libraries.
func (s *Service) Reload(flush, merge bool) error {
	if s.awaitsData() {
		s.log.Warning("Cannot reload the RDB: %v", errLoading)
		return errLoading
	}
	f, size, err := s.OpenFile(s.cfg.Path("dbfilename"))
	if err != nil {
		s.log.Warning("Cannot open the RDB: %v", err)
		return err
	}
	defer f.Close()
	// Replicas and the AOF learn of an expired key only when it is removed in the usual way.
	o := LoadOptions{KeepExpired: s.repl.Stream.Active() || s.repl.Replica.Load() || s.host.Recovering() || s.cfg.Bool("import-mode"), Merge: merge}
	if !flush {
		o.Target = s.ks
	}
	st, result, err := s.Load(f, size, o)
	if err == nil && len(result.Rest) > 0 {
		err = errors.New("unexpected bytes after the end of the RDB")
		if st != nil {
			st.Discard()
		}
	}
	if err == nil && !flush {
		err = s.host.Functions().Conflict(result.Libraries, merge)
	}
	if err != nil {
		s.log.Warning("Error reading %s: %v", filepath.Base(f.Name()), err)
		return err
	}
	if st != nil {
		s.ks.Install(st)
		s.host.SetFunctions(new(script.Registry).With(result.Libraries...))
	} else {
		s.host.SetFunctions(s.host.Functions().With(result.Libraries...))
	}
	s.indexes.Loaded(result.Indexes, !flush)
	s.log.Notice("DB reloaded by DEBUG RELOAD")
	return nil
}
