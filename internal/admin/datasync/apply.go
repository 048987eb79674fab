package datasync

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"time"

	"clusternode/internal/datatype/json/dialect"
	"clusternode/rdb"
	"clusternode/resp"
)

const (
	// confirmBytes is how much of the stream is sent at most before the applied offset is brought up to date.
	confirmBytes = 1 << 20
	// progressKeys is the number of keys between updates of the status.
	progressKeys = 1024
)

// applier sends the snapshot and the replication stream of one copy to the target.
type applier struct {
	*Shard
	ctx    context.Context
	out    *router
	key    []byte // of the current command
	value  blob
	writes int64

	cleared bool // the target has no keys of an earlier copy

	dialect dialect.Dialect // of the source's JSON commands

	// A command with several keys is recorded, and then read again.
	whole  blob
	record *bufio.Writer
	replay *bufio.Reader

	aside *copier // for stale keys; nil until it is needed
}

func (a *applier) close() {
	a.value.reset()
	a.whole.reset()
	a.closeCopier()
	a.out.stale.spilled.waiting.Close()
}

// clearFirst deletes what the target has in the shard's slots, before the first key is sent.
func (a *applier) clearFirst() error {
	if a.dirty {
		if err := a.host.Clear(a.ctx, AllDatabases, a.slots); err != nil {
			return err
		}
	}
	a.dirty, a.cleared = true, true
	return nil
}

func (a *applier) run(in *receiver) error {
	if err := a.out.awaitInput(in.snapshot); err != nil {
		return err
	}
	if err := a.clearFirst(); err != nil {
		return err
	}
	if err := a.applySnapshot(in.snapshot); err != nil {
		return err
	}
	a.host.FunctionsChanged()
	a.host.IndexesChanged()
	return a.applyStream(in.stream, in.start)
}

func (a *applier) applySnapshot(from *spool) error {
	in := rdb.NewFileReader(from)
	in.PassModules()
	var keys, streamDB int64
	for {
		it, err := in.Next()
		switch {
		case err == io.EOF:
			a.update(func(st *Status) { st.Keys = keys })
			a.out.db = streamDB
			_, err := io.Copy(io.Discard, from) // Wait until the receiver has finished with the spool.
			from.close()
			return err
		case err != nil:
			return fmt.Errorf("cannot read the snapshot: %w", err)
		case it.Kind == rdb.ItemAux && string(it.Name) == "repl-stream-db":
			db, _ := resp.ParseInt(it.Text)
			streamDB = max(db, 0)
		case it.Kind == rdb.ItemAux:
			a.dialect.NoteAux(string(it.Name), string(it.Text))
		case it.Kind == rdb.ItemSlotImport:
			return ErrResharded
		case it.Kind == rdb.ItemModuleAux && !rdb.IsSearchRecord(string(it.Name)):
			a.host.Notice(fmt.Sprintf("the auxiliary data of module %q is not copied", it.Name))
		case it.Kind == rdb.ItemKey && a.target.Layout.omission(int64(it.DB)) != nil:
			return a.target.Layout.omission(int64(it.DB))
		case it.Kind == rdb.ItemKey && a.out.owns(int64(it.DB), it.Name): // Clients of the source cannot reach other keys either.
			if err := a.applyKey(in, it); err != nil {
				return keyError(it.Name, err)
			}
			if keys++; keys%progressKeys == 0 {
				a.update(func(st *Status) { st.Keys = keys })
				a.out.keepAlive()
			}
		}
	}
}

func (a *applier) applyKey(in *rdb.FileReader, it rdb.Item) (err error) {
	if it.Module {
		return unsupportedType(it.Unsupported.Type)
	}
	if it.Metadata {
		a.host.Differs(moduleMetadata, it.Name)
	}
	a.out.db, a.key = int64(it.DB), append(a.key[:0], it.Name...)
	meta := keyMetadata{idle: it.Idle, freq: int64(it.Freq)}
	if it.HasExpire {
		if meta.expireAt, err = a.target.expiry(it.ExpireAt); err != nil {
			return err
		}
	}
	if meta.idle < 0 && meta.freq < 0 { // SET costs both sides less than RESTORE, but cannot set these.
		if value, ok := in.PlainString(); ok {
			return a.sendSet(setExpiry{at: meta.expireAt}, func(to encoder) error { to.bytes(value); return nil })
		}
	}
	a.value.reset()
	if err := in.WritePayload(&a.value); err != nil {
		return err
	}
	return a.restore(meta)
}

// applyStream applies the stream that begins after offset start.
func (a *applier) applyStream(from *spool, start int64) error {
	in := &commandReader{in: bufio.NewReaderSize(from, 64<<10), offset: start}
	for confirmAt := start; ; {
		idle := in.in.Buffered() == 0 && !from.ready()
		if !a.out.inTransaction && (idle || in.offset >= confirmAt) {
			if err := a.out.wait(); err != nil {
				return err
			}
			if err := a.copyStale(in.offset); err != nil {
				return err
			}
			a.update(func(st *Status) {
				st.DB = a.out.db
				st.Applied, st.Writes, st.Pending, st.copied = in.offset, a.writes, a.out.stale.pending(), true
			})
			if idle && !a.caughtUp {
				a.caughtUp = true
				a.host.CaughtUp()
			}
			confirmAt = in.offset + confirmBytes
			a.out.keepAlive()
		}
		var err error
		if idle {
			err = a.awaitWork(from)
		} else {
			err = a.applyCommand(in)
		}
		if err != nil {
			return err
		}
	}
}

// awaitWork returns when the stream may have data, or stale keys may be due. Meanwhile it runs the Syncer's jobs.
func (a *applier) awaitWork(from *spool) error {
	if a.out.inTransaction {
		return a.out.awaitInput(from)
	}
	var due <-chan time.Time
	if a.out.stale.pending() > 0 {
		due = time.After(drainPollInterval)
	}
	select {
	case <-from.written:
	case <-due:
	case <-a.out.pings.C:
		a.out.ping()
	case j := <-a.jobs:
		j.done <- a.withCopier(j.run)
		if a.ending.Load() { // The source is not paused, so the rest of the stream may repeat writes that were copied.
			<-a.ctx.Done()
		}
	case <-a.ctx.Done():
	}
	return context.Cause(a.ctx)
}
