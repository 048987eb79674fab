package snapshot

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"time"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/search/catalog"
	"clusternode/keyspace"
	"clusternode/rdb"
	"clusternode/slots"
)

// image is what an RDB is made from: the data of one moment, and what is said of
// it.
type image struct {
	s         *Service
	form      Form
	at        Start
	began     time.Time
	changes   int64  // of the data, up to now
	known     bool   // its place in the stream is worth telling
	fileID    string // the replication ID that an RDB records
	fieldTTLs bool   // fields of hashes may have times to live
	extended  bool   // streams may have idempotency state or NACKed entries
	coded     bool   // there are values that only RDB version 14 has
	differs   bool   // the data is known not to be the result of the replication stream
	libraries [][]byte
	indexes   string // the definitions of the search indexes
	indexMem  int64  // see indexMemoryAux

	each func(emit func(*keyspace.Record) error) error
	size func(db int) (keys, expires int)
	// canceled reports whether the snapshot was canceled. It is nil under the gate.
	canceled func() bool
	// pieceEnds is called between two keys when commands of a moderate size were written; nil: nobody.
	pieceEnds func() error
}

// newImage describes the data as it is now; the world is stopped. each and size
// are the caller's affair.
func (s *Service) newImage() image {
	stream := s.repl.Stream
	return image{
		s: s, began: time.Now(), changes: s.host.Changes(),
		at:        Start{Offset: stream.Offset(), ID: s.repl.Identity().ID, DB: max(stream.DB(), 0)},
		known:     s.repl.PositionKnown(),
		fileID:    s.host.PersistedReplicationID(),
		differs:   s.repl.Strayed.Load() || s.repl.Replaced.Load(),
		extended:  s.ks.HasExtendedStreams(),
		coded:     s.ks.HasCodedValues(),
		fieldTTLs: s.ks.HasFieldTTLs(), libraries: s.host.Functions().Code(),
		indexes: s.indexes.Saved(), indexMem: s.indexes.LiveBytes(),
	}
}

// write writes the RDB to out.
func (m *image) write(out io.Writer) error {
	if m.form.Base == BaseCommands || m.form.Base == SlotCommands {
		return m.writeCommands(out)
	}
	s := m.s
	version := m.form.Version
	if version == 0 {
		version = int(s.saves.version.Load())
	}
	w := rdb.NewFileWriter(out, rdb.FileOptions{
		Version: version, FieldTTLs: m.fieldTTLs,
		ExtendedStreams: m.extended, CodedValues: m.coded && !m.form.NoKeys,
		Compress: s.saves.compress.True() && m.form.Base != BaseArchive, Checksum: s.saves.checksum.True(),
	})
	aux := m.facts()
	if m.indexMem > 0 && !m.form.NoKeys && m.form.Base == NoBase && m.form.Slots == nil { // a replica may get it
		aux = append(aux, rdb.Aux{Name: indexMemoryAux, Value: strconv.FormatInt(m.indexMem, 10)})
	}
	if m.indexes != "" && !m.form.NoKeys { // last, because it may be long, and tools read only the start for the others
		aux = append(aux, rdb.Aux{Name: catalog.AuxName, Value: m.indexes})
	}
	if err := w.Header(aux); err != nil {
		return err
	}
	if err := m.writeLibraries(w); err != nil {
		return err
	}
	if !m.form.NoKeys {
		if err := m.writeKeys(w); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	if m.coded && !m.form.NoKeys && version != rdb.Version {
		s.log.Warning("The RDB has version 14 instead of %d, which does not support arrays. Delete the arrays to get version %[1]d", version)
	}
	if n := w.ReducedStreams(); n > 0 {
		s.log.Warning("%d streams were written without their idempotency state, and with their NACKed entries assigned to a consumer: only RDB version 14 supports that state", n)
	}
	if n := w.LostTTLs(); n > 0 {
		s.log.Warning("%d hash field TTLs were omitted from the RDB: RDB version %d does not support them", n, version)
	}
	return nil
}

// writeCommands writes the commands that make the data.
func (m *image) writeCommands(out io.Writer) error {
	w := aof.NewCommandWriter(out)
	if m.form.Base == BaseCommands {
		if err := m.beginFile(w); err != nil {
			return err
		}
	}
	db := -1
	err := m.each(func(r *keyspace.Record) error {
		if r.DB != db {
			db = r.DB
			if err := w.SelectDB(db); err != nil {
				return err
			}
		}
		if m.form.Base == BaseCommands {
			return w.Key(entryOf(r))
		}
		if err := w.SlotKey(r.Slot, entryOf(r)); err != nil || m.pieceEnds == nil || !w.EndPiece(commandPiece) {
			return err
		}
		return m.pieceEnds()
	})
	if err != nil {
		return err
	}
	return w.Close()
}

// commandPiece is a piece of commands, in bytes: some hundred small keys.
const commandPiece = 64 << 10

// beginFile writes what stands in front of the keys.
func (m *image) beginFile(w *aof.CommandWriter) error {
	if m.s.saves.stamps.True() {
		if err := w.Stamp(m.began.Unix()); err != nil {
			return err
		}
	}
	if m.differs {
		if err := w.Command("PING", differsAux); err != nil {
			return err
		}
	}
	for _, code := range m.libraries {
		if err := w.Function(code); err != nil {
			return err
		}
	}
	if m.indexes != "" {
		return w.Command(catalog.Carrier, m.indexes)
	}
	return nil
}

// writeLibraries writes the function libraries.
func (m *image) writeLibraries(w *rdb.FileWriter) error {
	if m.form.NoFunctions {
		return nil
	}
	for _, code := range m.libraries {
		if err := w.Function(code); err != nil {
			return err
		}
	}
	return nil
}

// differsAux tells a replica or a restarted node that the data is not the result of the replication stream. Other servers ignore it.
const differsAux = "clusternode-differs"

// CommandsDiffer reports whether commands begin with the PING that replaces differsAux in an AOF base without an RDB preamble.
func CommandsDiffer(commands []byte) bool {
	return bytes.HasPrefix(commands, fmt.Appendf(nil, "*2\r\n$4\r\nPING\r\n$%d\r\n%s\r\n", len(differsAux), differsAux))
}

// facts are what an RDB says of itself, in Redis' order.
func (m *image) facts() []rdb.Aux {
	aux := []rdb.Aux{
		{Name: "redis-ver", Value: config.Version}, // replicas take 8 or later for the JSON dialect of Redis
		{Name: "redis-bits", Value: "64"},
		{Name: "ctime", Value: strconv.FormatInt(m.began.Unix(), 10)},
		{Name: "used-mem", Value: strconv.FormatInt(m.s.host.UsedMemory(), 10)},
	}
	if m.differs {
		aux = append(aux, rdb.Aux{Name: differsAux, Value: "1"})
	}
	if m.form.Base == BaseRDB {
		return append(aux, rdb.Aux{Name: "aof-base", Value: "1"})
	}
	if m.known && m.form.Slots == nil { // replication cannot continue from a part of the data
		aux = append(aux,
			rdb.Aux{Name: "repl-stream-db", Value: strconv.Itoa(m.at.DB)},
			rdb.Aux{Name: "repl-id", Value: m.fileID},
			rdb.Aux{Name: "repl-offset", Value: strconv.FormatInt(m.at.Offset, 10)})
	}
	return append(aux, rdb.Aux{Name: "aof-base", Value: "0"})
}

// writeKeys writes all keys, in the order in which the snapshot gives them.
func (m *image) writeKeys(w *rdb.FileWriter) error {
	s := m.s
	policy := s.cfg.String("maxmemory-policy")
	k := keyWriter{w: w, size: m.size, db: -1, begun: map[int]bool{}}
	k.now, k.decay = m.began.UnixMilli(), int(s.cfg.Int("lfu-decay-time"))
	pace := pacer{delay: s.saves.saveDelay, canceled: m.canceled}
	return m.each(func(r *keyspace.Record) error {
		pace.wait()
		if r.DB != k.db {
			own := policy
			if slots.TenantOf(r.DB) != 0 {
				own = s.tenantPolicy(r.DB)
			}
			k.idle, k.freq = policyIs(own, "lru"), policyIs(own, "lfu")
		}
		return k.write(r)
	})
}

// keyWriter writes the keys of a snapshot.
type keyWriter struct {
	w          *rdb.FileWriter
	size       func(db int) (keys, expires int)
	db         int          // of the last key
	begun      map[int]bool // databases that there were keys of
	idle, freq bool         // when, and how often, keys were used is written
	now        int64        // unix ms
	decay      int          // minutes
}

func (k *keyWriter) write(r *keyspace.Record) error {
	if r.DB != k.db {
		keys, expires := -1, -1
		if !k.begun[r.DB] {
			k.begun[r.DB] = true
			keys, expires = k.size(r.DB)
		}
		k.db = r.DB
		if err := k.w.SelectDB(r.DB, keys, expires); err != nil {
			return err
		}
	}
	e := entryOf(r)
	switch {
	case k.idle:
		e.Idle = int64(keyspace.LRUIdle(r.LRU, uint32(k.now/1000)&lruBits))
	case k.freq:
		e.Freq = int(keyspace.LFUCounter(r.LRU, uint32(k.now/60000), k.decay))
	}
	return k.w.Key(e)
}

// entryOf is a record as files have it, without what is known of its use.
func entryOf(r *keyspace.Record) rdb.Entry {
	e := rdb.Entry{Key: r.Key, Value: rdb.Value{Type: r.Type, Enc: r.Enc, Bytes: r.Value}, Space: r.Space, Idle: -1, Freq: -1}
	e.Value.AsTable = r.PackedTable
	if r.HasExpire {
		e.ExpireAt = max(r.ExpireAt, 1) // The writers take 0 for no TTL.
	}
	return e
}

// policyIs reports whether maxmemory-policy counts in the given way.
func policyIs(policy, kind string) bool {
	return policy == "allkeys-"+kind || policy == "volatile-"+kind
}

// lruBits are the bits of the clock that keys are stamped with.
const lruBits = 1<<24 - 1
