package server

import (
	"errors"
	"os"
	"path/filepath"

	"clusternode/keyspace"
	"clusternode/slots"
)

// dumpFiles implements command.Files: the dump file is written and read with the
// world stopped. That takes as long as it takes, as in Redis.
type dumpFiles struct{ s *Server }

// Save implements command.Files.
func (d dumpFiles) Save() error {
	s := d.s
	s.saves.gateSaves.Add(1)
	m := s.newImage()
	m.each, m.size = d.each, func(db int) (int, int) { return s.ks.DBSize(db), s.ks.Expires(db) }
	file := newDumpFile(s)
	file.temp = filepath.Join(file.dir, reloadName(os.Getpid())) // a snapshot may be written, too
	err := file.finish(m.write(file))
	s.fileEnded(&m, err, false)
	return err
}

// each yields all keys.
func (d dumpFiles) each(emit func(*keyspace.Record) error) (err error) {
	ks := d.s.ks
	for db := range ks.Databases() {
		if ks.DBSize(db) == 0 {
			continue
		}
		for slot := range slots.Slot(slots.Count) {
			p := ks.Part(db, slot)
			r := keyspace.Record{DB: db, Slot: slot, Space: p.Space()}
			p.Each(func(e keyspace.Entry) bool {
				r.Key, r.Type, r.Enc, r.Value, r.LRU = e.Key(), e.Type(), e.Encoding(), e.Value(), e.LRU()
				r.HasExpire, r.ExpireAt = e.HasExpire(), 0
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

// Reload implements command.Files.
func (d dumpFiles) Reload(flush, merge bool) error {
	s := d.s
	f, size, err := s.openDump(s.cfg.Path("dbfilename"))
	if err != nil {
		s.log.Warning("Cannot open the RDB: %v", err)
		return err
	}
	defer f.Close()
	o := loadOptions{keepExpired: s.repl.Replica.Load() || s.recovering(), merge: merge}
	if !flush {
		o.target = s.ks
	}
	st, result, err := s.loadRDB(f, size, o)
	if err == nil && len(result.rest) > 0 {
		err = errors.New("unexpected bytes after the end of the RDB")
		if st != nil {
			st.Discard()
		}
	}
	if err == nil && !flush {
		err = s.functions.Load().Conflict(result.libraries, merge)
	}
	if err != nil {
		s.log.Warning("Error reading %s: %v", filepath.Base(f.Name()), err)
		return err
	}
	if st != nil {
		s.ks.Install(st)
		s.setLibraries(result.libraries)
	} else {
		s.functions.Store(s.functions.Load().With(result.libraries...))
	}
	s.log.Notice("DB reloaded by DEBUG RELOAD")
	return nil
}
