package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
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
	ctx      context.Context // ends with the first error
	fail     context.CancelCauseFunc
	found    *surveyed
	progress *meter
	senders  []*sender
	owners   [slots.Count]*sender
	existing atomic.Int64 // keys that MissingOnly has skipped; the progress includes them

	mu        sync.Mutex // guards what follows
	refused   []string   // keys
	reduced   []string   // keys, see dumpconv.Converter.Fit
	unlinked  []string   // keys, see RestoreResult.Unlinked
	libraries []string   // names
	linked    map[seriesKey]*linkedSeries
}

// sender is the way to a primary.
type sender struct {
	to       *topology.Node
	using    sync.Mutex // guards its connection, through which other senders forward
	versions []int      // of payloads that it takes
	index    int        // in restorer.senders
	queue    chan *batch
}

// batch are commands that go out together.
type batch struct {
	w    resp.Writer
	keys [][2]int      // where each key is in w.Buf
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

func (b *batch) key(i int) string { return string(b.w.Buf[b.keys[i][0]:b.keys[i][1]]) }

func (b *batch) long() bool { return len(b.w.Buf) > 2*batchBytes }

func (s *restoreRun) newRestorer(v *topology.View, found *surveyed) (*restorer, error) {
	r := &restorer{s: s, found: found, progress: s.Progress.start(found.keys[keyWanted]), refused: []string{}, libraries: []string{}}
	r.linked = map[seriesKey]*linkedSeries{}
	r.ctx, r.fail = context.WithCancelCause(s.Ctx)
	var some *sender // that has slots
	for _, n := range v.Primaries() {
		versions, err := acceptedVersions(n)
		if err != nil {
			return r, err
		}
		to := &sender{to: n, versions: versions, index: len(r.senders), queue: make(chan *batch)}
		r.senders = append(r.senders, to)
		for slot := range n.Slots.All() {
			r.owners[slot] = to
			some = to
		}
	}
	if some == nil {
		return r, errors.New("the primaries have changed")
	}
	for slot, to := range &r.owners { // A slot that has just moved is found by redirection.
		r.owners[slot] = cmp.Or(to, some)
	}
	return r, nil
}

func (r *restorer) close() { r.fail(nil) }

// all restores the keys.
func (r *restorer) all(dumps []dump) error {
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
			d := &dealer{restorer: r, converter: dumpconv.NewConverter()}
			defer d.converter.Close()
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
	next      []*batch // by sender
}

func (r *dealer) read(dumps []dump) error {
	var payload []byte
	began := time.Now()
	for _, d := range dumps {
		age := max(began.Sub(d.time).Milliseconds(), 0)
		err := r.s.read(d, false, func(in *rdb.FileReader, it rdb.Item) (err error) {
			var wanted bool
			if it.DB, wanted = r.found.wants(&d, it); !wanted {
				return nil
			}
			payload, err = in.Payload(payload[:0], dumpconv.DefaultMaxPayload)
			if errors.Is(err, rdb.ErrTooLong) {
				r.refuse(string(it.Name))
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
			return r.add(it, payload)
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

func (r *restorer) refuse(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refused = append(r.refused, key)
}

// add puts a key into the batch of its owner.
func (r *dealer) add(it rdb.Item, payload []byte) error {
	to := r.owners[r.found.pinning.Of(it.DB, it.Name)]
	payload, reduced := r.converter.Fit(payload, to.versions)
	if payload == nil {
		r.refuse(string(it.Name))
		return nil
	}
	if reduced {
		r.mu.Lock()
		r.reduced = append(r.reduced, string(it.Name))
		r.mu.Unlock()
	}
	if it.MayLink {
		r.noteLinks(it, payload, !to.to.Standalone() && !r.found.pinning.Pins(it.DB))
	}
	if r.next[to.index].db != it.DB {
		if err := r.hand(to); err != nil {
			return err
		}
	}
	b := r.next[to.index]
	b.db = it.DB
	expireAt := int64(0)
	if it.HasExpire {
		expireAt = it.ExpireAt
	}
	options := dumpconv.Options{Replace: r.s.Replace, Idle: it.Idle, Freq: int64(it.Freq)}
	w := &b.w
	w.Array(4 + options.Len())
	w.BulkString("RESTORE")
	w.Bulk(it.Name)
	keyEnd := len(w.Buf) - len("\r\n")
	w.BulkInt(expireAt)
	w.Bulk(payload)
	options.Write(w.BulkString, w.BulkInt)
	b.keys, b.ends = append(b.keys, [2]int{keyEnd - len(it.Name), keyEnd}), append(b.ends, len(w.Buf))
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

// send sends what is handed to it, until there is an error anywhere.
func (r *restorer) send(to *sender) {
	for b := range to.queue {
		if r.ctx.Err() == nil {
			if err := r.deliver(to, b, map[string]bool{}, 0); err != nil {
				r.fail(err)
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
func (r *restorer) sendBatch(to *topology.Node, b *batch, unsure map[string]bool, moved *batch) error {
	return to.Conn.Retry(func() error {
		replies, err := to.Conn.Send(restoreLimit, b.w.Buf, len(b.keys))
		rest, done := &batch{db: b.db}, 0
		var failed error
		for i := range b.keys {
			if i >= len(replies) {
				unsure[b.key(i)] = true
				rest.add(b, i)
				continue
			}
			switch v := replies[i]; {
			case r.s.MissingOnly && strings.HasPrefix(v.Str, "BUSYKEY"):
				r.noteKept(b.db, b.key(i))
				done++
			case !v.IsError(), unsure[b.key(i)] && strings.HasPrefix(v.Str, "BUSYKEY"):
				done++
			case strings.HasPrefix(v.Str, "ERR Bad data format"), dumpconv.IsVersionRefused(v):
				r.refuse(b.key(i))
			case client.IsTemporaryReply(v.Str):
				rest.add(b, i)
				err = cmp.Or(err, to.Conn.Refused(v.Str))
			case strings.HasPrefix(v.Str, "MOVED "):
				moved.add(b, i)
			case failed == nil: // the others have been done, too
				failed = fmt.Errorf("%q: %w", b.key(i), to.Conn.Refused(v.Str))
			}
		}
		b = rest
		r.progress.add(done, "to "+to.Addr)
		return cmp.Or(failed, err)
	})
}

// add copies a command of another batch.
func (b *batch) add(from *batch, i int) {
	start := 0
	if i > 0 {
		start = from.ends[i-1]
	}
	shift := len(b.w.Buf) - start
	b.w.Buf = append(b.w.Buf, from.w.Buf[start:from.ends[i]]...)
	b.keys = append(b.keys, [2]int{from.keys[i][0] + shift, from.keys[i][1] + shift})
	b.ends = append(b.ends, len(b.w.Buf))
}

// report may be asked for when nobody sends.
func (r *restorer) report() *RestoreResult {
	return &RestoreResult{
		Keys: int(r.progress.done.Load() - r.existing.Load()), Existing: int(r.existing.Load()), Unselected: r.found.keys[keyUnselected],
		Expired: r.found.keys[keyExpired], Elsewhere: r.found.keys[keyElsewhere], Strays: r.found.keys[keyStray], Unmatched: r.found.keys[keyUnmatched],
		OfRemoved: r.found.keys[keyRemoved], Refused: r.refused, Reduced: r.reduced, Unlinked: r.unlinked, Libraries: r.libraries, Types: r.found.unsupported, Modules: r.found.modules,
	}
}
