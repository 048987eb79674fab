package snapshot

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/json/dialect"
	"clusternode/internal/encoding/crc64"
	"clusternode/internal/observe/activity"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/search/catalog"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/slots"
)

// LoadTarget is where what is loaded goes: staged data, or what is served, with
// the world stopped.
type LoadTarget interface {
	Part(db int, s slots.Slot) *keyspace.Part
}

// LoadOptions say how an RDB is loaded.
type LoadOptions struct {
	KeepExpired bool                     // a replica: its primary will delete what has expired
	Expired     func(db int, key []byte) // is told of what is dropped; nil: nobody
	Target      LoadTarget               // nil: new staged data
	Merge       bool                     // keys that are there already are replaced
	Loading     *Loading                 // nil: nobody sees how far it is
	LowPriority bool                     // yield the CPU to clients; for a node that is already running
}

// LoadResult is what an RDB says, and had in it.
type LoadResult struct {
	Keys, Expired int
	empty         int             // collections without elements, which are passed over
	ReplID        string          // "": none
	ReplOffset    int64           // -1: none
	StreamDB      int             // -1: none
	Differs       bool            // the data is not the result of the replication stream
	Dialect       dialect.Dialect // of the JSON commands of the server that wrote it
	Libraries     []script.StoredLibrary
	Indexes       string // for SetIndexes
	Rest          []byte // was read behind the end
}

// Load reads an RDB of size bytes, -1 if that is not known. The data that is
// served stays as it is, unless it is the target; nil is returned then. After an
// error the staged data is discarded; the text names the place and the key.
func (s *Service) Load(r io.Reader, size int64, o LoadOptions) (*keyspace.Staged, LoadResult, error) {
	var st *keyspace.Staged
	if o.Target == nil {
		st = s.ks.Stage()
		o.Target = st
	}
	l := newLoader(s, r, size, o)
	var err error
	if o.LowPriority {
		osproc.Aside(func() { err = activity.FileErr(l.run) })
	} else {
		err = activity.FileErr(l.run)
	}
	if file, ok := r.(io.ReaderAt); ok && err == nil && s.VerifiesChecksum() {
		if err = activity.FileErr(func() error { return crc64.CheckRDBEnd(file, l.r.Offset(), size) }); err != nil {
			err = l.explain(err)
		}
	}
	if err != nil {
		if st != nil {
			st.Discard()
		}
		return nil, l.res, err
	}
	s.loads.keys.Store(int64(l.res.Keys))
	s.loads.expired.Store(int64(l.res.Expired))
	if l.res.empty > 0 {
		s.log.Warning("Done loading RDB, keys loaded: %d, keys expired: %d, empty keys skipped: %d.", l.res.Keys, l.res.Expired, l.res.empty)
	} else {
		s.log.Notice("Done loading RDB, keys loaded: %d, keys expired: %d.", l.res.Keys, l.res.Expired)
	}
	return st, l.res, nil
}

// loader reads one RDB. Its goroutine takes the file apart; strings and packed
// values go to inserters in batches, which store them meanwhile; values with trees
// it builds and stores itself. The locks keep them apart, one for the slots of each
// shard.
type loader struct {
	s   *Service
	r   *rdb.FileReader
	o   LoadOptions
	res LoadResult

	limits  *rdb.Limits
	now     int64  // unix ms
	lfu     bool   // access bits count
	clock   uint32 // the access bits of a key of which nothing is said
	inserts *inserters
	pace    pacer
	key     []byte // the last, for errors

	metadata int // keys whose module metadata was skipped

	item  loadItem
	part  *keyspace.Part       // of item, locked while its value is built there; else nil
	space func() *object.Space // build, as a value that is made once
}

func newLoader(s *Service, r io.Reader, size int64, o LoadOptions) *loader {
	l := &loader{s: s, r: rdb.NewFileReader(r), o: o, limits: s.Limits(), now: time.Now().UnixMilli()}
	l.res.ReplOffset, l.res.StreamDB = -1, -1
	if size >= 0 {
		l.r.SetSize(size)
	}
	l.r.SetChecksum(s.VerifiesChecksum())
	l.usePolicyOf(0)
	l.pace.delay = s.saves.loadDelay
	if o.Loading != nil {
		l.pace.canceled = o.Loading.canceled
	}
	l.inserts = newInserters(s, o)
	l.space = l.build
	return l
}

// VerifiesChecksum reports whether the checksum of an RDB is verified when it is read.
func (s *Service) VerifiesChecksum() bool { return s.saves.checksum.True() && !s.debug.AnySum.Load() }

// run reads the file to its end.
func (l *loader) run() error {
	err := l.items()
	if e := l.inserts.end(); err == nil || errors.Is(err, errInserter) {
		err = e
	}
	if l.o.Loading != nil {
		l.o.Loading.loaded.Store(l.r.Offset())
	}
	if err != nil {
		return l.explain(err)
	}
	if l.metadata > 0 {
		l.s.log.Warning("Skipped the metadata that modules had attached to %d keys: modules are not supported", l.metadata)
	}
	l.res.Rest = l.r.Buffered()
	return nil
}

// explain says where reading ended.
func (l *loader) explain(err error) error {
	if l.key == nil || rdb.IsUnsupported(err) { // such an error is not about the last key that was loaded
		return fmt.Errorf("at offset %d: %w", l.r.Offset(), err)
	}
	return fmt.Errorf("at offset %d, key %q: %w", l.r.Offset(), l.key, err)
}

// items reads item by item.
func (l *loader) items() error {
	for n := 0; ; n++ {
		it, err := l.r.Next()
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
		switch it.Kind {
		case rdb.ItemKey:
			err = l.take(&it)
		case rdb.ItemAux:
			l.fact(string(it.Name), string(it.Text))
		case rdb.ItemModuleAux:
			l.moduleRecord(it)
		case rdb.ItemDB:
			if err = l.s.CheckDB(it.DB); err == nil {
				l.usePolicyOf(it.DB)
			}
		case rdb.ItemFunction:
			l.res.Libraries = append(l.res.Libraries, l.s.host.LoadLibrary(it.Text))
		}
		if l.o.LowPriority && n&255 == 0 {
			l.s.YieldToClients()
		}
		if err == nil && n&63 == 0 {
			err = l.progress()
		}
		if err != nil {
			return err
		}
	}
}

// progress shows how far it is, and ends what was canceled.
func (l *loader) progress() error {
	if err := l.inserts.failed(); err != nil {
		return errInserter
	}
	if l.o.Loading == nil {
		return nil
	}
	return l.o.Loading.Advance(l.r.Offset())
}

// CheckDB logs and returns an error if an RDB selects a database that is not configured.
func (s *Service) CheckDB(db int) error {
	if slots.TenantOf(db) != 0 {
		if s.ks.AcceptsTenants() {
			return nil
		}
		return errors.New("the data has keys of tenants, which only a cluster node can load: set cluster-enabled yes, or export one tenant with 'clusternode cluster backup HOST:PORT --to DIR --tenant NAME'")
	}
	if n := s.ks.Databases(); db >= n {
		s.log.Warning("FATAL: Data file was created with a Redis server configured to handle more than %d databases. Exiting", n)
		if s.cfg.Bool("cluster-enabled") {
			return fmt.Errorf("database %d is out of range: set cluster-databases to at least %d", db, db+1)
		}
		return fmt.Errorf("database %d is out of range: only %d databases are configured", db, n)
	}
	return nil
}

// replicationIDLength is the number of hexadecimal digits in a replication ID.
const replicationIDLength = 40

// fact takes what the file says of itself.
func (l *loader) fact(name, text string) {
	l.res.Dialect.NoteAux(name, text)
	switch name {
	case "repl-stream-db":
		l.res.StreamDB = int(wholeNumber(text))
	case "repl-id":
		if len(text) == replicationIDLength {
			l.res.ReplID = text
		}
	case "repl-offset":
		l.res.ReplOffset = wholeNumber(text)
	case differsAux:
		l.res.Differs = true
	case catalog.AuxName:
		l.res.Indexes = text
	case "lua":
		l.s.host.CacheScript([]byte(text))
	case "redis-ver":
		l.s.log.Notice("Loading RDB produced by version %s", text)
	case "aof-base":
		if text == "1" {
			l.s.log.Notice("RDB is base AOF")
		}
	case "ctime":
		l.s.log.Notice("RDB age %d seconds", max(l.now/1000-wholeNumber(text), 0))
	case "used-mem":
		n := wholeNumber(text)
		l.s.log.Notice("RDB memory usage when created %.2f Mb", float64(n)/(1<<20))
		if l.o.Loading != nil {
			l.o.Loading.usedMem.Store(n)
		}
	}
}

// wholeNumber is -1 for what is none.
func wholeNumber(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return -1
	}
	return n
}

// take reads the value of a key and stores it, or passes it on to be stored.
func (l *loader) take(it *rdb.Item) error {
	l.key = append(l.key[:0], it.Name...)
	l.pace.wait()
	if it.Metadata {
		l.metadata++
	}
	if it.HasExpire && it.ExpireAt < l.now && !l.o.KeepExpired {
		l.res.Expired++
		if l.o.Expired != nil {
			l.o.Expired(it.DB, it.Name)
		}
		return nil // Next passes over the value
	}
	l.item = loadItem{db: int32(it.DB), slot: l.s.ks.Pinning().Of(it.DB, it.Name), typ: it.Type, expireAt: it.ExpireAt, hasExpire: it.HasExpire, lru: l.stamp(it)}
	err := l.value()
	if errors.Is(err, rdb.ErrEmpty) {
		if l.res.empty++; l.res.empty <= emptyLogged {
			l.s.log.Notice("rdbLoadObject skipping empty key: %s", redislog.UserData(l.key))
		}
		return nil
	}
	if err == nil {
		l.res.Keys++
	}
	return err
}

// emptyLogged is of how many keys without a value the log hears.
const emptyLogged = 10

// value reads the value of the last key. Its slot is locked when something is built
// in its space; what is in one piece goes to an inserter.
func (l *loader) value() error {
	n := &l.item
	l.part = nil
	v, err := l.r.ValueIn(l.space, l.limits)
	p := l.part
	if p != nil {
		defer l.inserts.unlock(n)
	}
	if err != nil {
		return err
	}
	if n.enc = v.Enc; n.typ == keyspace.TypeString {
		n.enc = core.StringEncoding(v.Bytes)
	}
	if p == nil {
		return l.inserts.put(n, l.key, v.Bytes)
	}
	n.hash = l.s.ks.Hash(l.key)
	err = l.inserts.insert(p, n, l.key, v.Bytes)
	if err != nil && !errors.Is(err, ErrDuplicateKey) {
		v.Free(p.Space())
	}
	return err
}

// build is the space in which the last key's value is built.
func (l *loader) build() *object.Space {
	if l.part == nil {
		l.part = l.inserts.lock(&l.item)
	}
	return l.part.Space()
}

// usePolicyOf prepares stamp for the keys of a database.
func (l *loader) usePolicyOf(db int) {
	if l.lfu = l.s.settings.LFU.Load(); slots.TenantOf(db) != 0 {
		l.lfu = policyIs(l.s.tenantPolicy(db), "lfu")
	}
	l.clock = uint32(l.now/1000) & lruBits
	if l.lfu {
		l.clock = keyspace.NewLFU(uint32(l.now / 60000))
	}
}

// stamp is the access bits of a key.
func (l *loader) stamp(it *rdb.Item) uint32 {
	switch {
	case l.lfu && it.Freq >= 0:
		return uint32(l.now/60000)<<8&0xffff00 | uint32(it.Freq)
	case !l.lfu && it.Idle >= 0:
		return uint32(l.now/1000-min(it.Idle, math.MaxInt32)) & lruBits
	}
	return l.clock
}

// loads are the figures of the last load.
type loads struct {
	now           atomic.Pointer[Loading]
	keys, expired atomic.Int64
}
