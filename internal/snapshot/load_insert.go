package snapshot

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"clusternode/internal/observe/activity"
	"clusternode/internal/redislog"
	"clusternode/internal/sys/cpus"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/slots"
)

// inserters store the keys of a file that is being read, on goroutines of their
// own, so that taking the file apart and waiting for memory overlap.
type inserters struct {
	s      *Service
	target LoadTarget
	merge  bool
	locks  [slots64]sync.Mutex
	// batches are filled by who reads the file, one for the slots of each shard: the
	// keys of a batch are close to each other in memory, in whatever order they come.
	batches [slots64]*loadBatch
	free    chan *loadBatch
	full    chan *loadBatch // nil: there are no goroutines
	work    sync.WaitGroup
	err     atomic.Pointer[error]
}

// slots64 is how many slots may be used at once: those that are equal modulo it
// share memory.
const slots64 = 64

// Sizes of what goes to an inserter at once. A longer value is stored by who has
// read it.
const (
	batchItems = 256
	batchBytes = 32 << 10
	ownValue   = 16 << 10
)

// maxBatch is how many keys have their memory prefetched together.
const maxBatch = 16

// errInserter says that an inserter has failed, which tells why.
var errInserter = errors.New("a key could not be stored")

// ErrDuplicateKey is returned for a key that was there already; the new value has taken
// the place of the old.
var ErrDuplicateKey = fmt.Errorf("%w: duplicate key", rdb.ErrCorrupt)

// loadBatch is keys and values that wait to be stored.
type loadBatch struct {
	bytes []byte
	items []loadItem
}

// loadItem is one key; its name and value lie in the bytes of its batch.
type loadItem struct {
	db, at        int32
	keyLen, bytes int32
	slot          slots.Slot
	typ           object.Type
	enc           object.Encoding
	hasExpire     bool
	lru           uint32
	expireAt      int64
	hash          uint64
}

// newInserters starts them: as many as there are processors, or one less if the
// node serves clients meanwhile.
func newInserters(s *Service, o LoadOptions) *inserters {
	n := &inserters{s: s, target: o.Target, merge: o.Merge}
	count := min(cpus.Available(), 3)
	if count == 1 || o.Loading != nil && o.Loading.Async {
		count--
	}
	n.free = make(chan *loadBatch, slots64)
	if count < 1 {
		return n
	}
	n.full = make(chan *loadBatch, 2*count)
	for range count {
		n.work.Go(func() {
			if o.LowPriority {
				osproc.StepAside()
			}
			activity.File(func() {
				for b := range n.full {
					n.store(b)
					if o.LowPriority {
						s.YieldToClients()
					}
					n.release(b)
				}
			})
		})
	}
	return n
}

// put takes a copy of a key and its packed value.
func (n *inserters) put(it *loadItem, key, value []byte) error {
	if len(key)+len(value) > ownValue {
		it.hash = n.s.ks.Hash(key)
		return n.storeOne(it, key, value)
	}
	shard := it.slot % slots64
	b := n.batches[shard]
	if b == nil {
		b = n.fresh()
		n.batches[shard] = b
	}
	it.at, it.keyLen, it.bytes = int32(len(b.bytes)), int32(len(key)), int32(len(value))
	b.bytes = append(append(b.bytes, key...), value...)
	b.items = append(b.items, *it)
	if len(b.items) == batchItems || len(b.bytes) >= batchBytes {
		n.batches[shard] = nil
		n.hand(b)
	}
	return nil
}

// fresh is an empty batch.
func (n *inserters) fresh() *loadBatch {
	select {
	case b := <-n.free:
		return b
	default:
		return &loadBatch{}
	}
}

// release keeps an emptied batch for the next.
func (n *inserters) release(b *loadBatch) {
	b.bytes, b.items = b.bytes[:0], b.items[:0]
	select {
	case n.free <- b:
	default: // there are enough
	}
}

// hand gives a batch to an inserter; it waits while they have enough to do.
func (n *inserters) hand(b *loadBatch) {
	if n.full == nil {
		n.store(b)
		n.release(b)
		return
	}
	n.full <- b
}

// lock locks what is the key's and returns its partition.
func (n *inserters) lock(it *loadItem) *keyspace.Part {
	n.locks[it.slot%slots64].Lock()
	return n.target.Part(int(it.db), it.slot)
}

func (n *inserters) unlock(it *loadItem) { n.locks[it.slot%slots64].Unlock() }

// storeOne stores a key with a packed value.
func (n *inserters) storeOne(it *loadItem, key, value []byte) error {
	p := n.lock(it)
	defer n.unlock(it)
	return n.insert(p, it, key, value)
}

// insert stores a key; its lock is held.
func (n *inserters) insert(p *keyspace.Part, it *loadItem, key, value []byte) error {
	before := p.Len()
	e, err := p.Put(it.hash, key, it.typ, it.enc, value, it.expireAt, it.hasExpire, it.lru)
	if err != nil {
		return err
	}
	p.CompressLoaded(it.hash, e)
	if p.Len() == before && !n.merge {
		n.s.log.Warning("RDB has duplicated key '%s' in DB %d", redislog.UserData(key), it.db)
		return fmt.Errorf("%w in database %d", ErrDuplicateKey, it.db)
	}
	if n.merge {
		p.Changed(it.hash, key)
	}
	if p.Observed() {
		p.Report(it.hash, key, keyspace.Unit{})
	}
	return nil
}

// store stores a batch, whose slots share a lock. The waits for the memory of some
// keys overlap, as in a pipeline of commands.
func (n *inserters) store(b *loadBatch) {
	if len(b.items) == 0 {
		return
	}
	mu := &n.locks[b.items[0].slot%slots64]
	mu.Lock()
	defer mu.Unlock()
	var parts [maxBatch]*keyspace.Part
	for from := 0; from < len(b.items) && n.failed() == nil; from += maxBatch {
		items := b.items[from:min(from+maxBatch, len(b.items))]
		for i := range items {
			it := &items[i]
			it.hash = n.s.ks.Hash(b.key(it))
			parts[i] = n.target.Part(int(it.db), it.slot)
			parts[i].WarmPart()
		}
		for i := range items {
			parts[i].WarmTable(items[i].hash)
		}
		for i := range items {
			it := &items[i]
			key := b.key(it)
			value := b.bytes[int(it.at+it.keyLen):int(it.at+it.keyLen+it.bytes)]
			if err := n.insert(parts[i], it, key, value); err != nil {
				n.fail(fmt.Errorf("key %q: %w", key, err))
				break
			}
		}
	}
}

func (b *loadBatch) key(it *loadItem) []byte { return b.bytes[int(it.at):int(it.at+it.keyLen)] }

func (n *inserters) fail(err error) { n.err.CompareAndSwap(nil, &err) }

// failed is why a key could not be stored.
func (n *inserters) failed() error {
	if e := n.err.Load(); e != nil {
		return *e
	}
	return nil
}

// end stores what is left and waits until everything is stored.
func (n *inserters) end() error {
	for _, b := range n.batches {
		if b != nil {
			n.hand(b)
		}
	}
	if n.full != nil {
		close(n.full)
		n.work.Wait()
	}
	return n.failed()
}
