package keyspace

import (
	"errors"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/storage/compression"
	"clusternode/object"
	"clusternode/slots"
)

// ErrOOM is returned when there is no memory for an entry. Nothing was changed.
var ErrOOM = object.ErrOOM

// ErrTooLong is returned for a key or value above MaxKey or MaxValue.
var ErrTooLong = errors.New("keyspace: key or value too long")

// DefaultDatabases is the number of databases if Options do not say.
const DefaultDatabases = 16

// Options configure a keyspace. The zero value is usable.
type Options struct {
	Databases int // 0: DefaultDatabases
	// Limit is the most bytes of pages and large blocks; 0 is what the system
	// gives. Beyond it writes fail with ErrOOM.
	Limit int64
	// Poison makes use of freed memory visible: for tests.
	Poison bool
	// Pinning makes it a fatal error to store a key outside the slot of its pinned database, or outside
	// the slots of a folding.
	Pinning slots.Pinning
	// Tenants tells the loaders of files to accept the databases of tenants.
	Tenants bool
	// Prune lets housekeeping and Evacuate free empty partitions; see Keyspace.Part.
	Prune bool
}

// Keyspace is all the data of a node. See the package comment for its locks.
type Keyspace struct {
	gate  gate
	locks lockTable
	pool  *arena.Pool // constant

	dbs    dbTable
	mu     sync.Mutex
	staged []*Staged // what is being loaded, guarded by mu

	waitedKeys  atomic.Int64 // keys that somebody waits for
	removalKeys atomic.Int64 // keys whose removal somebody waits for
	house       housekeeper
	links       linkListener
	poison      bool                      // Options.Poison
	snapshot    atomic.Pointer[Snapshot]  // the one that is open; changed under the gate
	hidden      atomic.Pointer[slots.Set] // see Hide; constant, nil: none
	expected    atomic.Pointer[slotSizes] // see ExpectKeys; nil until first used
	pinning     slots.Pinning
	tenants     bool // Options.Tenants

	observers map[int][]Observer // by database number; guarded by mu
	indexes   indexMemory

	compression Compression
}

// shards is the number of arenas of a database; slots share them.
const shards = 64

// database is one of the numbered databases.
type database struct {
	ks       *Keyspace
	index    int // changed by SwapDB, under the gate
	captured int // its place in the open snapshot, from 1 on; 0: none. Changed under the gate
	// observers are those of its number while it is served. They change under ks.mu.
	observers sharedList[Observer]
	// See database_parts.go. Shards and partitions are created under ks.mu.
	dense   []Part // nil: the database is sparse
	shards  [shards]atomic.Pointer[shard]
	created atomic.Uint64 // a bit for each shard that exists
	fixed   atomic.Int64  // see MemoryStats.PartitionBytes

	nonEmpty slotBits // slots with keys
	volatile slotBits // slots with keys that have a time to live
	watched  slotBits // slots with watchers, or keys that somebody waits for

	marks *[markKinds]slotMarks // separate, so that a database fits a smaller size class of the Go heap

	// See settle.go and listing.go.
	settled  atomic.Uint64        // incremented before a slot loses its mark in shard.changed
	listings sharedList[*listing] // they change under ks.mu

	released  atomic.Bool  // its arenas are empty
	guests    atomic.Int32 // see Guest; changed by executors that have entered
	abandoned bool         // the last of them gives it back; set under the gate

	pending atomic.Int64 // its part of PendingFree
	expiry  databaseExpiry

	compressed atomic.Pointer[compression.Group] // nil until compression first looks at a value
}

// New makes an empty keyspace.
func New(o Options) (*Keyspace, error) {
	if o.Databases <= 0 {
		o.Databases = DefaultDatabases
	}
	ks := &Keyspace{
		poison:  o.Poison,
		pinning: o.Pinning,
		tenants: o.Tenants,
		dbs:     dbTable{ordinary: make([]atomic.Pointer[database], o.Databases)},
		pool:    arena.NewPool(arena.PoolOptions{Limit: o.Limit, Poison: o.Poison}),
	}
	ks.gate.init()
	ks.house.init(ks)
	ks.compression.ks = ks
	ks.house.parts.enabled = o.Prune
	return ks, nil
}

// Close stops housekeeping and gives all memory back. Nobody may use the
// keyspace any more. It waits for a snapshot that is open, which it closes.
func (ks *Keyspace) Close() {
	if s := ks.snapshot.Load(); s != nil {
		s.Close()
		<-s.Done()
	}
	ks.house.stop()
	ks.compression.library.Close()
	ks.pool.Close()
}

// Databases is the number of ordinary databases. AllDBs also finds those of tenants.
func (ks *Keyspace) Databases() int { return len(ks.dbs.ordinary) }

// Pinning is Options.Pinning.
func (ks *Keyspace) Pinning() slots.Pinning { return ks.pinning }

// hashSeed is per process: nobody outside can choose keys that collide.
var hashSeed = maphash.MakeSeed()

// Hash is the hash that all methods with a hash argument want.
func (ks *Keyspace) Hash(key []byte) uint64 { return maphash.Bytes(hashSeed, key) }

func hashKey(key []byte) uint64    { return maphash.Bytes(hashSeed, key) }
func hashString(key string) uint64 { return maphash.String(hashSeed, key) }

func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// Part is the partition of slot s in database db, which is made when it is
// first used. The caller has entered, and locks the slot before it uses the
// partition. With Options.Prune, the result is invalid once the caller has left the keyspace.
func (ks *Keyspace) Part(db int, s slots.Slot) *Part {
	var d *database
	if uint(db) < uint(len(ks.dbs.ordinary)) { // get is too large to be inlined
		d = ks.dbs.ordinary[db].Load()
	} else {
		d = ks.dbs.tenantDB(db)
	}
	if d == nil {
		d = ks.makeDB(db)
	}
	return d.part(s)
}

func (ks *Keyspace) makeDB(db int) *database {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if d := ks.dbs.get(db); d != nil {
		return d
	}
	d := ks.newDatabaseLocked(db)
	d.setObservers(ks.observers[db])
	d.setServed(true)
	ks.dbs.setLocked(db, d)
	return d
}

func (d *database) keys() (n int64) {
	for _, sh := range d.allShards() {
		n += sh.keys.Load()
	}
	return n
}

func (d *database) expires() (n int64) {
	for _, sh := range d.allShards() {
		n += sh.expires.Load()
	}
	return n
}

// DBSize is the number of keys of a database.
func (ks *Keyspace) DBSize(db int) int {
	if d := ks.dbs.get(db); d != nil {
		return int(d.keys())
	}
	return 0
}

// Expires is the number of keys of a database that have a time to live.
func (ks *Keyspace) Expires(db int) int {
	if d := ks.dbs.get(db); d != nil {
		return int(d.expires())
	}
	return 0
}

// AvgTTL is the average time to live of those keys, milliseconds, as active
// expiry has seen it lately; 0 is unknown.
func (ks *Keyspace) AvgTTL(db int) int64 {
	if d := ks.dbs.get(db); d != nil && d.expires() > 0 {
		return d.expiry.avgTTL.Load()
	}
	return 0
}

// CountKeys is the number of keys of the slot in database 0.
func (ks *Keyspace) CountKeys(s slots.Slot) int { return ks.CountKeysIn(0, s) }

// CountKeysIn is CountKeys for any database.
func (ks *Keyspace) CountKeysIn(db int, s slots.Slot) int {
	if d := ks.dbs.get(db); d != nil {
		return d.keysIn(s)
	}
	return 0
}
