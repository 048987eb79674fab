package core

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/tenant"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
	"clusternode/slots"
)

// Env holds the state and services that all commands of a node share. Its fields are not reassigned
// once the node serves clients.
type Env struct {
	KS       *keyspace.Keyspace
	Table    *Table
	Node     Node
	Config   ConfigStore // may be nil in tests
	Cluster  Cluster     // nil: cluster support is disabled
	Events   Events      // may be nil in tests
	Topics   Topics      // may be nil in tests
	Files    Files       // may be nil in tests
	Sentinel bool        // the server is in sentinel mode
	Settings Settings
	// Attention has a bit for each kind of event that has listeners. See Events.
	Attention atomic.Uint32
	// Usage holds the resource usage of commands by slot. It is nil while slot statistics are off.
	Usage   atomic.Pointer[SlotUsages]
	charges atomic.Pointer[slotCharges]
	Debug   DebugState
	calls   slotCalls
	// ClusterDatabases is cluster-databases in cluster mode, and otherwise 0.
	ClusterDatabases int
	Replicas         StreamReplicas // may be nil in tests
	// Pinning is cluster-pinned-from in cluster mode, and otherwise 0 or a folding (slots.Folded). It gives the slot
	// of every key, and is constant after the start.
	Pinning slots.Pinning
	// Access decides logins and permissions. Every server must set it. For programs written before
	// version 0.4.0, Node takes its place if it implements AccessControl or has no ACL methods at all.
	// In any other case, logins and reads of undeclared keys are denied.
	Access Access
	// Retained ends the warning about a retained set. It is set if Cluster is, and waits for the disk.
	Retained interface{ Dismiss(name string) error }
	// Departure, if not nil, chooses the view for the running CLUSTER SLOTS, SHARDS or NODES in place of Cluster.View.
	Departure interface{ SlotMap(c *Ctx) *cluster.View }
	// Tenants are the cluster's tenants.
	Tenants tenant.Registry
	share   atomic.Pointer[slotShare]
	// ImportWatches notice writes to databases that a tool is filling.
	ImportWatches ImportWatches
}

// OnlyDB0 reports whether the node is in a cluster that has one database, as in Redis.
func OnlyDB0(e *Env) bool { return e.Cluster != nil && e.ClusterDatabases <= 1 }

// Node is the interface from commands to their server. Its methods are safe for concurrent use and
// do not block.
type Node interface {
	// PasswordRequired reports whether clients have to authenticate.
	PasswordRequired() bool
	// Authenticate checks a user's password.
	Authenticate(user, password []byte) bool
	// SetActiveExpire turns the deletion of expired keys in the background on
	// or off (DEBUG SET-ACTIVE-EXPIRE).
	SetActiveExpire(on bool)
	// Replica reports whether the node is a replica now.
	Replica() bool
}

// Settings holds the configuration values that handlers read. The server updates them on CONFIG
// SET.
type Settings struct {
	Notify       atomic.Int64 // notify-keyspace-events, a NotifyClass
	MaxBulk      atomic.Int64 // proto-max-bulk-len, bytes
	LFU          atomic.Bool  // maxmemory-policy is an LFU policy
	LFULogFactor atomic.Int32
	LFUDecay     atomic.Int32 // minutes
	// LazyUserFlush makes ASYNC the default for FLUSHALL and FLUSHDB.
	LazyUserFlush atomic.Bool
	// LazyExpire and LazyServerDel replicate expirations and implicit deletions, respectively, as
	// UNLINK instead of DEL (lazyfree-lazy-expire, lazyfree-lazy-server-del).
	LazyExpire, LazyServerDel atomic.Bool
	// RawStrings disables compression in DUMP (rdbcompression no).
	RawStrings atomic.Bool
	// OldPayloads makes DUMP and MIGRATE use the format of Redis 7.0 (rdb-version 10).
	OldPayloads atomic.Bool
	// ValkeyPayloads makes DUMP and MIGRATE encode hash field TTLs as Valkey 9 does (rdb-version
	// 80).
	ValkeyPayloads atomic.Bool
	// Version is reported-redis-version, or nil for RedisVersion.
	Version atomic.Pointer[string]
	// Zone is availability-zone, or nil if that is empty.
	Zone atomic.Pointer[string]
	// OwnInts stops OBJECT REFCOUNT from reporting integers as shared. It is set while LRU or LFU
	// eviction is on.
	OwnInts atomic.Bool
	// KeepExpired stops reads from deleting expired keys, while the node must not write, as in CLIENT PAUSE.
	KeepExpired atomic.Bool
	// ImportMode disables the expiration and eviction of keys and hash fields (import-mode).
	ImportMode atomic.Bool
	// CompactionPolicy is ts-compaction-policy, or nil if that is empty.
	CompactionPolicy atomic.Pointer[config.CompactionPolicy]
	PackedLimits
}

// PackedLimits holds the size limits of compact encodings, and other numeric directives that data
// types read.
type PackedLimits struct {
	HashMaxListpackEntries, HashMaxListpackValue atomic.Int64 // hash-max-listpack-entries, -value
	ListMaxListpackSize                          atomic.Int64 // list-max-listpack-size
	ListCompressDepth                            atomic.Int64 // list-compress-depth
	SetMaxIntsetEntries                          atomic.Int64 // set-max-intset-entries
	SetMaxListpackEntries, SetMaxListpackValue   atomic.Int64 // set-max-listpack-entries, -value
	ZSetMaxListpackEntries, ZSetMaxListpackValue atomic.Int64 // zset-max-listpack-entries, -value
	HLLSparseMaxBytes                            atomic.Int64 // hll-sparse-max-bytes
	StreamNodeMaxBytes, StreamNodeMaxEntries     atomic.Int64 // stream-node-max-bytes, -entries
	StreamIdmpDuration, StreamIdmpMaxSize        atomic.Int64 // stream-idmp-duration, -maxsize
	ArraySliceSize, ArraySparseKMax              atomic.Int64 // array-slice-size, array-sparse-kmax
	BloomInitialSize, BloomExpansion             atomic.Int64 // bf-initial-size, bf-expansion-factor
	BloomErrorRate                               atomic.Int64 // bf-error-rate, the bits of a float64
	CuckooInitialSize, CuckooExpansion           atomic.Int64 // cf-initial-size, cf-expansion-factor
	CuckooBucketSize, CuckooMaxIterations        atomic.Int64 // cf-bucket-size, cf-max-iterations
	CuckooMaxExpansions                          atomic.Int64 // cf-max-expansions
	SeriesChunkSize, SeriesRetention             atomic.Int64 // ts-chunk-size-bytes, ts-retention-policy
	SeriesDuplicatePolicy, SeriesEncoding        atomic.Int64 // ts-duplicate-policy, ts-encoding: positions among their choices
	SeriesIgnoreTime, SeriesIgnoreValue          atomic.Int64 // ts-ignore-max-time-diff; ts-ignore-max-val-diff, the bits of a float64
	MaxMemory                                    atomic.Int64 // maxmemory, for commands that allocate much more than their arguments
}

// Limits maps each directive's name to its field.
func (p *PackedLimits) Limits() map[string]*atomic.Int64 {
	return map[string]*atomic.Int64{
		"hash-max-listpack-entries": &p.HashMaxListpackEntries, "hash-max-listpack-value": &p.HashMaxListpackValue,
		"list-max-listpack-size": &p.ListMaxListpackSize, "set-max-intset-entries": &p.SetMaxIntsetEntries,
		"list-compress-depth":      &p.ListCompressDepth,
		"set-max-listpack-entries": &p.SetMaxListpackEntries, "set-max-listpack-value": &p.SetMaxListpackValue,
		"zset-max-listpack-entries": &p.ZSetMaxListpackEntries, "zset-max-listpack-value": &p.ZSetMaxListpackValue,
		"hll-sparse-max-bytes": &p.HLLSparseMaxBytes, "stream-node-max-bytes": &p.StreamNodeMaxBytes,
		"stream-node-max-entries": &p.StreamNodeMaxEntries,
		"stream-idmp-duration":    &p.StreamIdmpDuration, "stream-idmp-maxsize": &p.StreamIdmpMaxSize,
		"array-slice-size": &p.ArraySliceSize, "array-sparse-kmax": &p.ArraySparseKMax,
		"bf-initial-size": &p.BloomInitialSize, "bf-expansion-factor": &p.BloomExpansion, "bf-error-rate": &p.BloomErrorRate,
		"cf-initial-size": &p.CuckooInitialSize, "cf-expansion-factor": &p.CuckooExpansion, "cf-bucket-size": &p.CuckooBucketSize,
		"cf-max-iterations": &p.CuckooMaxIterations, "cf-max-expansions": &p.CuckooMaxExpansions,
		"ts-chunk-size-bytes": &p.SeriesChunkSize, "ts-retention-policy": &p.SeriesRetention,
		"ts-duplicate-policy": &p.SeriesDuplicatePolicy, "ts-encoding": &p.SeriesEncoding,
		"ts-ignore-max-time-diff": &p.SeriesIgnoreTime, "ts-ignore-max-val-diff": &p.SeriesIgnoreValue,
		"maxmemory": &p.MaxMemory,
	}
}

// Stats holds the keyspace counters of one worker. Only that worker writes them, while it has
// entered the keyspace. Another goroutine must hold the gate, the global lock, to read them.
type Stats struct {
	Hits, Misses int64
	Expired      int64 // keys deleted because they were found expired
	Dirty        int64 // changes
	Restored     int64 // payloads that RESTORE accepted
	_            [3]int64
}

// Key is an argument that names a key.
type Key struct {
	Bytes []byte
	Slot  slots.Slot
	// WholeDB marks a Key that has no name and represents a whole pinned database. Such a database
	// keeps all its keys in one slot.
	WholeDB bool
	Hash    uint64
	DB      int
	Part    *keyspace.Part
}

// Ctx is the context of a running command. Each of the server's workers owns one and reuses it.
type Ctx struct {
	Args   [][]byte
	W      *resp.Writer
	C      *Client
	Env    *Env
	KS     *keyspace.Keyspace
	Spec   *Spec
	Stats  *Stats
	Locker keyspace.Locker
	Rand   *rand.Rand
	Owner  any   // the worker that owns this Ctx
	Now    int64 // unix milliseconds, one reading per command, EXEC or script

	// Keys are the command's keys in argument order. The dispatcher resolves them with Bind, and
	// they are valid until the handler returns.
	Keys []Key
	pos  []KeyPos

	// Ready lists the changed keys on which clients are blocked. The worker serves those clients
	// and clears the list.
	Ready    []ReadyKey
	readySet map[ReadyKey]bool // see addReady
	// Wait is set by Block. The worker checks it when the handler returns.
	Wait Wait
	// GaveUp is set by GiveUp and cleared by the worker.
	GaveUp bool
	// Backlog is set if the client writes faster than an index or an in-sync replica follows. The
	// worker clears it, and makes the client's next command wait for it.
	Backlog keyspace.Backlog

	// Effects collects the commands that represent this command's writes in the replication stream.
	Effects Effects

	num [32]byte // buffer for formatting a number

	cells    [maxCells]keyspace.Cell // see collection.go
	opened   int
	scratch  []byte
	setMaker object.SetBuilder // reused by SADD, so that creating a set produces no garbage
	links    linkState
	reader   keyspace.Reader // see compressed.go
}

// OnLoop reports whether a handler with Spec.Tries is running on an event loop, where it must not
// wait.
func (c *Ctx) OnLoop() bool { return c.Locker == nil }

// GiveUp discards the handler's reply and makes the command run again on a worker goroutine. Call
// it only if OnLoop is true and the handler has changed nothing.
func (c *Ctx) GiveUp() { c.GaveUp = true }

// Bind sets the current command and fills c.Keys with its keys in database db. It returns false if
// the keys cannot be determined from args. Call BindParts to resolve their partitions.
func (c *Ctx) Bind(s *Spec, args [][]byte, db int) bool {
	c.Spec, c.Args, c.Keys = s, args, c.Keys[:0]
	if s.step > 0 { // the common case: one range of keys
		last := s.last
		if last < 0 {
			last += len(args)
		}
		if last-s.first > cap(c.Keys) { // append would copy a long list many times
			c.Keys = slices.Grow(c.Keys, max(0, min(last, len(args))-s.first)/s.step+1)
		}
		for i := s.first; i <= last && i < len(args); i += s.step {
			c.addKey(args[i], db)
		}
		return true
	}
	if s.Keys == nil && s.FindKeys == nil {
		c.bindDatabase(db)
		return true
	}
	var ok bool
	if c.pos, ok = s.KeyPositions(args, c.pos[:0]); len(c.pos) > cap(c.Keys) {
		c.Keys = slices.Grow(c.Keys, len(c.pos)) // append would copy a long list many times
	}
	for _, p := range c.pos {
		if p.Flags&KeyNotKey == 0 {
			c.addKey(args[p.Arg], db)
		}
	}
	c.bindDatabase(db)
	return ok
}

func (c *Ctx) addKey(key []byte, db int) {
	slot := c.Env.pinningFor(c.Spec, c.C).Of(db, key)
	c.KS.WarmSlot(db, slot)
	c.Keys = append(c.Keys, Key{})
	k := &c.Keys[len(c.Keys)-1] // fill in place: copying a struct that was just written is slow
	k.Bytes, k.Slot, k.Hash, k.DB = key, slot, c.KS.Hash(key), db
}

// OneKey returns the key of a call whose keys are a range of exactly one argument. For any other
// call, ok is false.
func (s *Spec) OneKey(args [][]byte) (key []byte, ok bool) {
	if s.step == 0 || s.first >= len(args) {
		return nil, false
	}
	// DEL and similar commands often name only one key. Shard channels are not keys.
	if s.first != s.last && (s.last != -1 || s.first+1 != len(args) || s.Is(PubSub)) {
		return nil, false
	}
	return args[s.first], true
}

// BindKey is Bind for a command with one key that the caller has resolved.
//
// Deprecated: Use Bind.
func (c *Ctx) BindKey(s *Spec, args [][]byte, k Key) {
	c.Spec, c.Args = s, args
	c.Keys = append(c.Keys[:0], k)
}

// BindParts resolves the partitions of c.Keys. The worker must have entered the keyspace, which
// prevents a concurrent SWAPDB.
func (c *Ctx) BindParts() {
	for i := range c.Keys {
		k := &c.Keys[i]
		k.Part = c.KS.Part(k.DB, k.Slot)
	}
}

// In returns the same key in another database. It needs no further lock, because a slot lock covers
// all databases.
func (c *Ctx) In(k *Key, db int) Key {
	o := *k
	o.DB, o.Part = db, c.KS.Part(db, k.Slot)
	return o
}

// Read looks up a key for reading, and treats an expired key as missing. It counts a hit or a miss,
// and records the access for LRU or LFU. For a compressed value, it returns a plain copy.
func (c *Ctx) Read(k *Key) keyspace.Entry {
	e := c.Peek(k)
	if e.Exists() {
		if e.Compressed() {
			return readCompressed(c, k, e)
		}
		Touch(c, e)
	}
	return e
}

// Peek is like Read, but does not record the access. Commands such as TTL, TYPE and OBJECT use it.
func (c *Ctx) Peek(k *Key) keyspace.Entry {
	e := PeekQuietly(c, k)
	if !e.Exists() {
		c.Notify(NotifyKeyMiss, "keymiss", k)
	}
	return e
}

// PeekQuietly is like Peek, but sends no keymiss notification.
func PeekQuietly(c *Ctx, k *Key) keyspace.Entry {
	e := LiveEntry(c, k)
	if e.Exists() {
		c.Stats.Hits++
	} else {
		c.Stats.Misses++
	}
	return e
}

// Write looks up a key for modification. The entry may be changed in place, even during a snapshot.
// Like Read, it handles expiration and records the access, but it counts no hit or miss.
// It ends the process where keyspace.Part.Own does, so the built-in commands use TryWrite.
func (c *Ctx) Write(k *Key) keyspace.Entry {
	e := LiveEntry(c, k)
	if e.Exists() {
		e = k.Part.Own(k.Hash, k.Bytes, e)
		Touch(c, e)
	}
	return e
}

// LiveEntry returns a key's entry, or the zero Entry if the key is missing or expired. It deletes an
// expired key where removeExpired allows that.
func LiveEntry(c *Ctx, k *Key) keyspace.Entry {
	e := k.Part.Find(k.Hash, k.Bytes)
	if e.Exists() && IsExpired(c, e) {
		c.removeExpired(k)
		return keyspace.Entry{}
	}
	return e
}

// IsExpired reports whether an entry has expired from this client's point of view. For the node's
// primary and for the source of an import, a key exists until they delete it.
func IsExpired(c *Ctx, e keyspace.Entry) bool {
	return e.HasExpire() && e.ExpireAt() < c.Now && !c.seesExpired()
}

// FromPrimary reports whether the command comes from the node's primary or from the source of a
// slot migration. Such a command has already run there, and must have the same result here.
func FromPrimary(c *Ctx) bool { return c.C.Flags&(ClientPrimary|ClientImports) != 0 }

// ForeignSort is the spelling of a SORT that Redis or Valkey has replicated. Such a mark is stored in AOF files, as for
// the JSON commands.
const ForeignSort = "sOrT"

// Touch records an access for LRU or LFU, unless the client has CLIENT NO-TOUCH on.
func Touch(c *Ctx, e keyspace.Entry) {
	if c.C.Flags&ClientNoTouch == 0 {
		RecordAccess(c, e)
	}
}

// RecordAccess records an access for LRU or LFU.
func RecordAccess(c *Ctx, e keyspace.Entry) {
	if UsesLFU(c) {
		c.touchLFU(e)
		return
	}
	e.TouchLRU(c.LRUClock())
}

// LRUClock returns the current time in seconds, truncated to the 24 bits that an entry stores.
func (c *Ctx) LRUClock() uint32 { return uint32(c.Now/1000) & (1<<24 - 1) }

// Remove deletes a key, calls Changed if it existed, and reports whether it did. The caller must
// have looked the key up first, which deletes it if it has expired.
func (c *Ctx) Remove(k *Key) bool {
	if !k.Part.Remove(k.Hash, k.Bytes) {
		return false
	}
	c.Changed(k)
	return true
}

// touchLFU records an access in the entry's logarithmic (Morris) counter.
func (c *Ctx) touchLFU(e keyspace.Entry) {
	e.TouchLFU(uint32(c.Now/60000), c.Rand.Float64(), int(c.Env.Settings.LFULogFactor.Load()), int(c.Env.Settings.LFUDecay.Load()))
}

// NewLRU returns the LRU or LFU bits for a new key.
func (c *Ctx) NewLRU() uint32 {
	if UsesLFU(c) {
		return keyspace.NewLFU(uint32(c.Now / 60000))
	}
	return c.LRUClock()
}

// LRUForOverwrite returns the LRU or LFU bits for a value that overwrites k. The LFU counter belongs to the
// key, so it is kept.
func LRUForOverwrite(c *Ctx, k *Key) uint32 {
	if !UsesLFU(c) {
		return c.LRUClock()
	}
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() {
		Touch(c, e)
		return e.LRU()
	}
	return c.NewLRU()
}

// PutString stores a string at k, with the encoding that Redis would report. If hasExpire is false,
// it removes any TTL. If memory runs out, it replies with the OOM error and returns false.
func (c *Ctx) PutString(k *Key, value []byte, expireAt int64, hasExpire bool) bool {
	old := BeforeOverwrite(c, k)
	if Put(c, k, keyspace.TypeString, StringEncoding(value), value, expireAt, hasExpire, LRUForOverwrite(c, k)) != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	AfterOverwrite(c, k, old)
	return true
}

// StringAt reports whether e is a string or a missing key. Otherwise it replies with WRONGTYPE.
func (c *Ctx) StringAt(e keyspace.Entry) (ok bool) {
	if e.Exists() && e.Type() != keyspace.TypeString {
		c.W.Error(resp.ErrWrongType)
		return false
	}
	return true
}

// keptKeys is the largest capacity of Ctx.Keys and Ctx.pos that Forget keeps for reuse.
const keptKeys = 4096

// Forget drops the references to the last command, so that an idle worker does not keep a large
// request or error text alive.
func (c *Ctx) Forget() {
	clear(c.Keys)
	c.Args, c.Keys, c.W.LastError = nil, c.Keys[:0], ""
	if cap(c.Keys) > keptKeys || cap(c.pos) > keptKeys {
		c.Keys, c.pos = nil, nil
	}
}
