package datasync

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"clusternode/slots"
)

const (
	// pingInterval keeps the target's timeout directive from closing idle connections, and reveals broken ones.
	pingInterval = 500 * time.Millisecond
	// routerBuffers is the memory for the write buffers of one shard.
	routerBuffers = 256 << 10
)

// router sends commands to the primaries that own their slots. Only the applier uses it.
type router struct {
	ctx     context.Context
	slots   *slots.Set // of the source shard
	links   []*link
	owners  [slots.Count]uint16 // indexes of links
	readers sync.WaitGroup
	pings   *time.Ticker

	layout Layout
	db     int64 // of the following commands, on the source

	used     map[int64]bool // the source's databases that may have keys on the target
	lastUsed int64

	// Commands on stale keys go to void, unless they copy the key.
	stale   staleKeys
	void    *link
	copying bool

	// A transaction of the source becomes one transaction for each run of commands on the same slot.
	inTransaction bool
	open          *link // has received MULTI
	openSlot      slots.Slot
	openKey       []byte // the first one, for error messages
}

// newRouter takes over the connections of primaries that together own the shard's slots.
func newRouter(ctx context.Context, fail func(error), differs func(Difference, []byte), shard *slots.Set, primaries []Primary) *router {
	r := &router{ctx: ctx, slots: shard, pings: time.NewTicker(pingInterval), used: map[int64]bool{}, lastUsed: -1}
	r.void = &link{encoder: encoder{bufio.NewWriter(io.Discard)}}
	for i, p := range primaries {
		l := newLink(p, max(routerBuffers/len(primaries), 4<<10), fail, differs)
		r.links = append(r.links, l)
		for slot := range p.Slots.All() {
			r.owners[slot] = uint16(i)
		}
		context.AfterFunc(ctx, func() { l.conn.Close() })
		r.readers.Go(l.readReplies)
	}
	return r
}

// close must be called after the context has ended.
func (r *router) close() {
	r.pings.Stop()
	for _, l := range r.links {
		close(l.sent)
	}
	r.readers.Wait()
}

// owns reports whether a key of the source is one that the shard copies.
func (r *router) owns(db int64, key []byte) bool {
	_, copied := r.layout.target(db)
	return copied && r.slots.Has(r.layout.Source.Of(int(db), key))
}

// requireOwned returns the slot that a key of the current database has on the source.
func (r *router) requireOwned(key []byte) (slots.Slot, error) {
	slot := r.layout.Source.Of(int(r.db), key)
	if !r.slots.Has(slot) {
		return 0, fmt.Errorf("%w: the shard wrote to key %q in slot %d, which it did not own", ErrResharded, shown(key), slot)
	}
	return slot, nil
}

// command starts a command on the owner of key. The caller writes the arguments, including the key.
func (r *router) command(name string, key []byte, args int64) (*link, error) {
	slot, err := r.requireOwned(key)
	if err != nil {
		return nil, err
	}
	if !r.copying && r.stale.has(key) {
		r.stale.add(string(key))
		return r.void, nil
	}
	if r.db != r.lastUsed {
		r.used[r.db], r.lastUsed = true, r.db
	}
	db, _ := r.layout.target(r.db)
	if !r.layout.keepsSlots() {
		slot = r.layout.Target.Of(int(db), key)
	}
	l := r.links[r.owners[slot]]
	if slot != r.openSlot || l.db != db {
		r.exec()
	}
	if l.db != db {
		l.command("select", nil, 1)
		l.number(db)
		l.db = db
	}
	if r.inTransaction && r.open == nil {
		l.command("multi", nil, 0)
		r.open, r.openSlot, r.openKey = l, slot, append(r.openKey[:0], shown(key)...)
	}
	l.command(name, key, args)
	return l, nil
}

// keyCommand starts a command whose first argument is the key, and writes that. args counts the other arguments.
func (r *router) keyCommand(name string, key []byte, args int64) (*link, error) {
	l, err := r.command(name, key, args+1)
	if err == nil {
		l.bytes(key)
	}
	return l, err
}

// textCommand is keyCommand that also writes the words after the key. more counts the arguments after them.
func (r *router) textCommand(name string, key []byte, more int64, words ...string) (*link, error) {
	l, err := r.keyCommand(name, key, int64(len(words))+more)
	if err != nil {
		return nil, err
	}
	for _, word := range words {
		l.text(word)
	}
	return l, nil
}

// exec ends the open transaction on the target, if there is one.
func (r *router) exec() {
	if r.open != nil {
		r.open.command("exec", r.openKey, 0)
		r.open = nil
	}
}

// setTransaction starts or ends a transaction of the source.
func (r *router) setTransaction(on bool) {
	if r.inTransaction = on; !on {
		r.exec()
	}
}

// wait returns when the target has answered all commands.
func (r *router) wait() error {
	for _, l := range r.links {
		l.flush()
	}
	for _, l := range r.links {
		l.unanswered.Wait()
	}
	return context.Cause(r.ctx)
}

func (r *router) ping() {
	for _, l := range r.links {
		l.command("ping", nil, 0)
		l.flush()
	}
}

// keepAlive pings the target if that is due. It must be called between commands.
func (r *router) keepAlive() {
	select {
	case <-r.pings.C:
		r.ping()
	default:
	}
}

// awaitInput returns when the spool has data.
func (r *router) awaitInput(s *spool) error {
	for !s.ready() {
		select {
		case <-s.written:
		case <-r.pings.C:
			r.ping()
		case <-r.ctx.Done():
			return context.Cause(r.ctx)
		}
	}
	return nil
}
