package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/savings"
	"clusternode/internal/admin/topology"
	"clusternode/object"
	"clusternode/rdb"
	"clusternode/resp"
	"clusternode/slots"
)

const (
	// batchBytes is about how much goes to a node at once. While a node works on that, as much again is collected.
	batchBytes = 256 << 10
	// restoreLimit bounds the wait for the replies to a batch.
	restoreLimit = time.Minute
)

// restorer reads dump files and deals their keys out to the primaries. Each primary has a goroutine that sends.
type restorer struct {
	s        *restoreRun
	ctx      context.Context // ends with the first error that another pass cannot resolve
	fail     context.CancelCauseFunc
	found    *surveyed
	progress *meter
	senders  []*sender
	owners   [slots.Count]*sender
	*ledger

	// exchange handles a batch on one primary: sendBatch, predictBatch or checkBatch.
	exchange   func(to *sender, b *batch, unsure map[string]bool, moved *batch) error
	namesOnly  bool      // exchange needs no values
	repeated   bool      // an earlier pass may have written some of the keys
	unfinished slots.Set // the slots to read; afterwards, those that need another pass
}

// sender is the way to a primary.
type sender struct {
	to       *topology.Node
	using    sync.Mutex // guards its connection, through which other senders forward
	versions []int      // of payloads that it takes
	probeErr error      // why versions is only a guess
	index    int        // in restorer.senders
	queue    chan *batch
	state    topology.PrimaryState
	modules  map[string]bool // see acceptsModule; guarded by using
	failed   error           // why it drops its batches
}

// now returns the primary's time in Unix milliseconds.
func (s *sender) now() int64 { return time.Now().Add(s.state.ClockAhead).UnixMilli() }

// batchKey describes one command of a batch.
type batchKey struct {
	from, to               int // where the name is in the buffer
	payloadFrom, payloadTo int // relative to from
	slot                   slots.Slot
	expireAt               int64 // or 0
	goneAt                 int64 // when the key or its last hash field expires, or 0
	memory                 int64 // estimated in a dry run
}

func (k batchKey) expired(now int64) bool { return k.goneAt != 0 && k.goneAt <= now }

// batch are commands that go out together.
type batch struct {
	w    resp.Writer
	keys []batchKey
	ends []int         // of the commands in w.Buf
	db   int           // of all keys
	done chan struct{} // closed when they have been answered
}

var batches = sync.Pool{New: func() any { return new(batch) }}

func newBatch() *batch {
	b := batches.Get().(*batch)
	b.w.Buf, b.keys, b.ends = b.w.Buf[:0], b.keys[:0], b.ends[:0]
	b.done = make(chan struct{})
	return b
}

func (b *batch) key(i int) string { return string(b.w.Buf[b.keys[i].from:b.keys[i].to]) }

func (b *batch) payload(i int) []byte {
	k := b.keys[i]
	return b.w.Buf[k.from:][k.payloadFrom:k.payloadTo]
}

func (b *batch) long() bool { return len(b.w.Buf) > 2*batchBytes }

func (s *restoreRun) newRestorer(found *surveyed, l *ledger, set slots.Set) *restorer {
	return &restorer{s: s, found: found, ledger: l, unfinished: set}
}

// payloadVersions returns the versions that a primary accepts, or all if it cannot or need not be asked.
func (r *restorer) payloadVersions(n *topology.Node) ([]int, error) {
	probeEvicts := r.s.DryRun && r.s.target.state(n).Overfull()
	if r.namesOnly || probeEvicts {
		return dumpconv.Versions, nil
	}
	return acceptedVersions(n)
}

// connect creates the senders.
func (r *restorer) connect() error {
	var some *sender // that has slots
	for _, n := range r.s.target.view.Primaries() {
		versions, err := r.payloadVersions(n)
		to := &sender{to: n, versions: versions, index: len(r.senders), queue: make(chan *batch), state: r.s.target.state(n), modules: map[string]bool{}}
		if isOutOfMemory(err) { // This primary may get no keys.
			to.versions = dumpconv.Versions
			to.probeErr = err
		} else if err != nil {
			return err
		}
		r.senders = append(r.senders, to)
		for slot := range n.Slots.All() {
			r.owners[slot] = to
			some = to
		}
	}
	if some == nil {
		return errSlotsMoved
	}
	for slot, to := range &r.owners { // A slot that has just moved is found by redirection.
		r.owners[slot] = cmp.Or(to, some)
	}
	return nil
}

// all passes the keys of the unfinished slots to exchange.
func (r *restorer) all(dumps []dump) error {
	if err := r.connect(); err != nil || r.unfinished.Empty() {
		return err
	}
	if r.began.IsZero() {
		r.began = time.Now()
	}
	r.ctx, r.fail = context.WithCancelCause(r.s.Ctx)
	defer r.fail(nil)
	r.progress = r.s.Progress.start(r.found.keys[keyWanted] - r.total(written) - r.total(existing) - r.total(lapsed))
	defer r.progress.end()
	var sending sync.WaitGroup
	for _, to := range r.senders {
		sending.Go(func() { r.send(to) })
	}
	err := r.readAll(dumps)
	for _, to := range r.senders {
		close(to.queue)
	}
	sending.Wait()
	switch {
	case r.s.Ctx.Err() != nil:
		return errInterrupted
	case r.ctx.Err() != nil: // reading ended because sending had failed
		return context.Cause(r.ctx)
	case err != nil:
		return err
	}
	for slot, to := range &r.owners {
		if to.failed == nil {
			r.unfinished.Remove(slots.Slot(slot))
		}
		err = cmp.Or(err, to.failed)
	}
	return err
}

// readAll reads the sources of an archive in parallel. A file is ordered by slot, so it keeps only one primary busy.
func (r *restorer) readAll(dumps []dump) error {
	readers := int64(8)
	if bound := r.s.dataMemory; bound > 0 {
		each := ValueCopies * (r.found.largest + int64(len(r.senders))*batchBytes)
		readers = min(readers, max(bound/each, 1))
	}
	var reading errgroup.Group
	reading.SetLimit(int(readers))
	for len(dumps) > 0 {
		n := 1
		for n < len(dumps) && dumps[n].source == dumps[0].source {
			n++
		}
		own := dumps[:n]
		dumps = dumps[n:]
		reading.Go(func() error {
			d := &dealer{restorer: r, converter: dumpconv.NewConverter(), decoder: savings.NewDecoder()}
			defer d.converter.Close()
			defer d.decoder.Close()
			for range r.senders {
				d.next = append(d.next, newBatch())
			}
			return d.read(own)
		})
	}
	return reading.Wait()
}

// dealer is the state of one goroutine that reads.
type dealer struct {
	*restorer
	converter *dumpconv.Converter
	decoder   *savings.Decoder // for a dry run
	next      []*batch         // by sender
}

func (r *dealer) read(dumps []dump) error {
	var payload []byte
	for _, d := range dumps {
		age := max(r.began.Sub(d.time).Milliseconds(), 0)
		err := r.s.read(d, false, func(in *rdb.FileReader, it rdb.Item) (err error) {
			var wanted bool
			if it.DB, wanted = r.found.wants(&d, it); !wanted {
				return nil
			}
			slot := r.found.pinning.Of(it.DB, it.Name)
			if !r.unfinished.Has(slot) {
				return nil
			}
			payload, err = in.Payload(payload[:0], dumpconv.DefaultMaxPayload)
			if errors.Is(err, rdb.ErrTooLong) {
				r.refuse(slot, string(it.Name))
				return nil
			}
			if err == nil && r.s.ShiftTTLs {
				it.ExpireAt = min(it.ExpireAt, math.MaxInt64-age) + age
				if it.Type == object.TypeHash {
					payload, err = r.converter.ShiftFields(payload, age)
				}
			}
			if err != nil {
				return fmt.Errorf("%s: %w", d.name, err)
			}
			return r.add(it, slot, payload)
		})
		if err != nil {
			return err
		}
	}
	for _, to := range r.senders {
		if err := r.hand(to); err != nil {
			return err
		}
	}
	return nil
}

func (r *restorer) refuse(slot slots.Slot, key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.slots[slot].refused = append(r.slots[slot].refused, key)
}

// add puts a key into the batch of its owner.
func (r *dealer) add(it rdb.Item, slot slots.Slot, payload []byte) (err error) {
	to := r.owners[slot]
	payload, reduced := r.converter.Fit(payload, to.versions)
	k, accepted := batchKey{slot: slot}, payload != nil
	if accepted && r.s.DryRun {
		if k.memory, accepted, err = r.predictValue(to, it.DB, it.Name, payload, it.HasExpire); err != nil {
			return err
		}
	}
	if !accepted {
		r.refuse(slot, string(it.Name))
		return nil
	}
	if reduced {
		r.mu.Lock()
		r.slots[slot].reduced = append(r.slots[slot].reduced, string(it.Name))
		r.mu.Unlock()
	}
	if it.MayLink && !r.namesOnly {
		r.noteLinks(it, payload, !to.to.Standalone() && !r.found.pinning.Pins(it.DB))
	}
	if r.next[to.index].db != it.DB {
		if err := r.hand(to); err != nil {
			return err
		}
	}
	b := r.next[to.index]
	b.db = it.DB
	if it.HasExpire {
		k.expireAt = it.ExpireAt
	}
	k.goneAt = k.expireAt
	if it.Type == object.TypeHash {
		if last := dumpconv.LastFieldExpiration(payload); last != 0 {
			k.goneAt = min(cmp.Or(k.expireAt, last), last)
		}
	}
	if r.namesOnly || r.s.DryRun {
		payload = nil
	}
	options := dumpconv.Options{Replace: r.s.Replace, Idle: it.Idle, Freq: int64(it.Freq)}
	w := &b.w
	w.Array(4 + options.Len())
	w.BulkString("RESTORE")
	w.Bulk(it.Name)
	k.to = len(w.Buf) - len("\r\n")
	k.from = k.to - len(it.Name)
	w.BulkInt(k.expireAt)
	w.Bulk(payload)
	k.payloadTo = len(w.Buf) - len("\r\n") - k.from
	k.payloadFrom = k.payloadTo - len(payload)
	options.Write(w.BulkString, w.BulkInt)
	b.keys, b.ends = append(b.keys, k), append(b.ends, len(w.Buf))
	if len(w.Buf) < batchBytes {
		return nil
	}
	return r.hand(to)
}

// hand gives a batch to its sender, when that has done the one before. A long value is waited for, so that there is one at a time.
func (r *dealer) hand(to *sender) error {
	b := r.next[to.index]
	if len(b.keys) == 0 {
		return nil
	}
	r.next[to.index] = newBatch()
	long := b.long() // The sender recycles a short one.
	select {
	case to.queue <- b:
	case <-r.ctx.Done():
		return context.Cause(r.ctx)
	}
	if long {
		<-b.done
	}
	return nil
}

// send sends what is handed to it, until there is an error. If that may be a failover, the other senders finish their slots.
func (r *restorer) send(to *sender) {
	for b := range to.queue {
		if r.ctx.Err() == nil && to.failed == nil {
			to.failed = r.deliver(to, b, map[string]bool{}, 0)
			if isRefusal(to.failed) {
				r.fail(to.failed)
			}
		}
		if close(b.done); !b.long() {
			batches.Put(b)
		}
	}
}

// sendBatch sends again the commands that got a temporary error or no reply. The keys did not exist before the
// restore, so BUSYKEY for a command whose first reply was lost means that it has run. With MissingOnly, such a key counts
// as existing. It adds the commands for other primaries to moved.
func (r *restorer) sendBatch(to *sender, b *batch, unsure map[string]bool, moved *batch) error {
	conn := to.to.Conn
	mayExist := r.s.keepsKeys() || r.repeated
	survivors := new(batch)
	err := conn.Retry(func() error {
		replies, err := conn.Send(restoreLimit, b.w.Buf, len(b.keys))
		rest, done, now := &batch{db: b.db}, 0, to.now()
		var failed error
		r.mu.Lock()
		for i, k := range b.keys {
			account := &r.slots[k.slot]
			// A primary that is demoted while it waits for its replicas answers UNBLOCKED, but has run the command.
			if unanswered := i >= len(replies) || strings.HasPrefix(replies[i].Str, "UNBLOCKED"); unanswered && !unsure[b.key(i)] {
				unsure[b.key(i)] = true
				account.unanswered++
			}
			if i >= len(replies) {
				rest.add(b, i)
				continue
			}
			v := replies[i]
			busy := strings.HasPrefix(v.Str, "BUSYKEY")
			switch {
			case !v.IsError() && k.expired(now):
				account.keys[lapsed]++
				done++
			case !v.IsError(), busy && !mayExist && unsure[b.key(i)]:
				account.keys[written]++
				done++
			case busy && mayExist:
				if unsure[b.key(i)] && !r.s.keepsKeys() {
					account.writtenBefore++
				}
				if account.writtenBefore > 0 {
					survivors.add(b, i)
				}
				r.noteKept(b.db, b.key(i))
				account.keys[existing]++
				done++
			case dumpconv.IsVersionRefused(v) && to.probeErr != nil: // The value could have been converted.
				failed = cmp.Or(failed, to.probeErr)
			case strings.HasPrefix(v.Str, "ERR Bad data format"), dumpconv.IsVersionRefused(v):
				account.refused = append(account.refused, b.key(i))
			case client.IsTemporaryReply(v.Str):
				rest.add(b, i)
				err = cmp.Or(err, conn.Refused(v.Str))
			case strings.HasPrefix(v.Str, "MOVED "):
				moved.add(b, i)
			case failed == nil: // the others have been done, too
				failed = fmt.Errorf("%q: %w", b.key(i), conn.Refused(v.Str))
			}
		}
		r.mu.Unlock()
		b = rest
		r.progress.add(done, "to "+to.to.Addr)
		return cmp.Or(failed, err)
	})
	if err != nil {
		return err
	}
	return r.compareSurvivors(conn, survivors)
}

// add copies a command of another batch.
func (b *batch) add(from *batch, i int) {
	start := 0
	if i > 0 {
		start = from.ends[i-1]
	}
	shift := len(b.w.Buf) - start
	b.w.Buf = append(b.w.Buf, from.w.Buf[start:from.ends[i]]...)
	k := from.keys[i]
	k.from += shift
	k.to += shift
	b.keys = append(b.keys, k)
	b.ends = append(b.ends, len(b.w.Buf))
}
