package keyspace

import (
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/osproc"
	"clusternode/slots"
)

// HousekeepingOptions configure Start.
type HousekeepingOptions struct {
	// Hz is how often housekeeping runs a second; 0 means 10.
	Hz int
	// Effort is Redis' active-expire-effort, 1 to 10; 0 means 1.
	Effort int
	// Expired, if set, is told of every key that expiry removes, just before
	// it does, under the slot's lock. Evictor.Expire also calls it and the next two,
	// so calls for different slots may be concurrent.
	Expired func(db int, s slots.Slot, key []byte)
	// FieldsExpired, if set, is told of every hash from which expiry has removed
	// fields, under the slot's lock; if gone is set, the key goes with them. fields
	// are their names if NameFields says that they are wanted.
	FieldsExpired func(db int, s slots.Slot, key []byte, fields [][]byte, gone bool)
	NameFields    func() bool
	// HasListeners, if set, reports whether clients are told of expirations in a database. Those
	// are not delayed to form batches. It is called under a slot lock.
	HasListeners func(db int) bool
	// LinkChanged, if set, is told of each key that a value links to, when that value is stored or removed as a whole
	// and WantsLinks reports true. Both are called under the lock of the value's slot.
	LinkChanged func(db int, name []byte)
	WantsLinks  func() bool
	// Held, if set, is told after a run how long it held a slot at most, for
	// "expire", "compress" and "evacuate": what clients may have waited for.
	Held func(work string, longest time.Duration)
}

// Shares of the time between two runs that the kinds of work may take, percent.
// For that of expiration, see expirePace.
const (
	collectShare = 10

	trimPerRun = 64 << 20 // bytes given back to the system
	minSpare   = 1 << 20  // kept for reuse, at least; and one in spareShare
	maxSpare   = 16 << 20
	spareShare = 64
)

// housekeeper is the work that nobody waits for. One goroutine does it, or a
// test that calls ExpireNow, Collect or Evacuate; each kind once at a time.
type housekeeper struct {
	ks      *Keyspace
	told    func(db int, s slots.Slot, key []byte) // Options.Expired; constant after Start
	fields  func(db int, s slots.Slot, key []byte, fields [][]byte, gone bool)
	named   func() bool // Options.NameFields; may be nil
	hz      atomic.Int32
	effort  atomic.Int32
	quit    chan struct{}
	kick    chan struct{} // there is something to collect
	done    sync.WaitGroup
	started atomic.Bool

	expiry  activeExpiry
	resting atomic.Bool  // see housekeeping_idle.go
	pending atomic.Int64 // bytes of trees
	work    houseWork

	turn  sync.Mutex // whoever works; guards the cursors
	evac  evacuation
	parts pruning
	hold  hold

	mu      sync.Mutex // guards the lists: what was discarded
	dbs     []*database
	remains []*remains
	trees   []deadTrees
	kept    []keptTrees
}

func (h *housekeeper) init(ks *Keyspace) {
	h.ks = ks
	ks.SetPace(0, 0)
	h.kick = make(chan struct{}, 1)
	h.expiry.enabled.Store(true)
	for kind := range deadlineKinds {
		h.expiry.queues[kind].due.Store(never)
	}
}

// Start begins housekeeping in a goroutine of its own, until Close. It is
// called once.
func (ks *Keyspace) Start(o HousekeepingOptions) {
	h := &ks.house
	ks.SetPace(o.Hz, o.Effort)
	h.told, h.fields, h.named, h.quit = o.Expired, o.FieldsExpired, o.NameFields, make(chan struct{})
	h.hold.told = o.Held
	h.expiry.hasListeners = o.HasListeners
	ks.links = linkListener{o.WantsLinks, o.LinkChanged}
	h.started.Store(true)
	h.done.Go(func() { activity.Command(h.run) })
}

// SetPace changes what HousekeepingOptions said: the runs a second (1 to 500)
// and the effort of expiry (1 to 10). 0 is the default.
func (ks *Keyspace) SetPace(hz, effort int) {
	if hz <= 0 {
		hz = 10
	}
	ks.house.hz.Store(int32(min(hz, 500)))
	ks.house.effort.Store(int32(min(max(effort, 1), 10)))
}

func (h *housekeeper) stop() {
	if h.started.CompareAndSwap(true, false) {
		close(h.quit)
		h.done.Wait()
	}
}

func (h *housekeeper) run() {
	x := h.ks.NewExecutor("housekeeping")
	defer x.Close()
	t := time.NewTimer(0)
	defer t.Stop()
	for {
		period := time.Second / time.Duration(h.hz.Load())
		ticked := false
		select {
		case <-h.quit:
			return
		case <-h.kick:
			if h.resting.Swap(false) {
				t.Reset(osproc.Aligned(period))
			}
		case <-t.C:
			h.resting.Store(false)
			t.Reset(osproc.Aligned(period))
			h.tick(x, period)
			ticked = true
		}
		h.turn.Lock()
		h.collect(time.Now().Add(period * collectShare / 100))
		h.turn.Unlock()
		h.trim()
		if ticked && h.mayRest() { // resting after a kick would let frequent kicks postpone the next run forever
			t.Reset(osproc.Aligned(restPeriod))
		}
	}
}

func (h *housekeeper) tick(x *Executor, period time.Duration) {
	h.turn.Lock()
	defer h.turn.Unlock()
	h.expire(x, period)
	h.hold.tell("expire")
	h.ks.compression.run(x, period)
	h.hold.tell("compress")
	h.evacuate(x, period)
	h.hold.tell("evacuate")
	h.parts.prune(h.ks, time.Now())
}

// trim gives spare memory back, keeping some in proportion to what is in use.
func (h *housekeeper) trim() {
	h.ks.pool.Decay(time.Now(), h.spare(), trimPerRun)
}

// spare is how many free bytes are kept for reuse.
func (h *housekeeper) spare() int64 {
	return min(max(h.ks.pool.Stats().Used/spareShare, minSpare), maxSpare)
}
