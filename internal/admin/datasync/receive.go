package datasync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/netx"
	"clusternode/replication"
)

// ackInterval is short because a diskless primary starts the stream only after an acknowledgement.
const ackInterval = 200 * time.Millisecond

// feed is a connection to the source after PSYNC.
type feed struct {
	addr   string
	wire   *replication.Wire
	answer replication.Answer
}

// receiver copies the snapshot and the replication stream of one copy into spools.
type receiver struct {
	*Shard
	snapshot, stream *spool
	start            int64 // offset of the snapshot; set before its first byte is spooled
}

func (r *receiver) run(ctx context.Context) (err error) {
	f := r.granted
	r.granted = nil
	if f == nil {
		if f, err = r.connect(ctx, replication.AskAll); err != nil {
			return err
		}
	}
	id, offset := f.answer.ID, f.answer.Offset
	r.start = offset
	r.update(func(st *Status) {
		*st = Status{Source: f.addr, ReplicationID: id, Copies: st.Copies + 1, Start: offset, Received: offset, connected: true}
	})
	if err := r.receiveSnapshot(ctx, f); err != nil {
		f.wire.Conn().Close()
		return err
	}
	for {
		err := r.receiveStream(ctx, f, &offset)
		if ctx.Err() != nil || !IsTransient(err) {
			return err
		}
		r.update(func(st *Status) { st.connected = false })
		r.host.Notice(err.Error())
		if f, err = r.connect(ctx, replication.Request{ID: id, Offset: offset + 1}); err != nil {
			return err
		}
		if f.answer.Kind == replication.AnswerFull {
			r.granted = f
			return Transient(fmt.Errorf("source node %s cannot continue at offset %d (a larger repl-backlog-size may help)", f.addr, offset))
		}
		id = cmp.Or(f.answer.ID, id)
		r.update(func(st *Status) { st.Source, st.ReplicationID, st.connected = f.addr, id, true })
		r.host.Notice(fmt.Sprintf("continuing at offset %d on source node %s", offset, f.addr))
	}
}

func (r *receiver) connect(ctx context.Context, ask replication.Request) (f *feed, err error) {
	err = r.retry(ctx, "source", func() error {
		c, node, err := r.host.DialSource(ctx)
		if err != nil {
			return err
		}
		conn, addr := c.Socket, node.Addr
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		f = &feed{addr: addr, wire: replication.NewWire(conn, func() time.Duration { return linkTimeout }, nil)}
		if err = f.handshake(ask); err != nil {
			conn.Close()
		}
		return err
	})
	return f, err
}

// handshake announces port 0, which Sentinel and FAILOVER cannot connect to.
func (f *feed) handshake(ask replication.Request) (err error) {
	var previous, last string
	f.answer, err = f.wire.Handshake(replication.HandshakeOptions{Ask: ask}, func(l replication.Line) { previous, last = last, l.Text })
	switch {
	case err != nil:
		return Transient(fmt.Errorf("source node %s: %w", f.addr, err))
	case f.answer.Kind == replication.AnswerLater:
		return Transient(fmt.Errorf("source node %s: %s", f.addr, f.answer.Text))
	case f.answer.Kind == replication.AnswerSync: // The line before the fallback to SYNC has the reply.
		if _, reply, _ := strings.Cut(previous, ": -"); client.IsTransientReply(reply) {
			return Transient(fmt.Errorf("source node %s: %s", f.addr, reply))
		}
		return fmt.Errorf("source node %s refused PSYNC, which sync needs together with REPLCONF: %s", f.addr, previous)
	}
	return nil
}

func (r *receiver) receiveSnapshot(ctx context.Context, f *feed) error {
	defer context.AfterFunc(ctx, func() { f.wire.Conn().Close() })()
	payload, err := f.wire.Payload()
	if err != nil {
		return f.lost(err)
	}
	if err := f.pump(r.snapshot, payload, func(int) {}); !errors.Is(err, io.EOF) {
		return err
	}
	r.snapshot.end()
	return nil
}

// receiveStream advances offset until the connection fails, and closes it.
func (r *receiver) receiveStream(ctx context.Context, f *feed, offset *int64) error {
	ctx, stop := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { f.wire.Conn().Close() })
	var acking sync.WaitGroup
	acking.Go(func() { f.acknowledge(ctx) })
	defer acking.Wait()
	defer stop()
	return f.pump(r.stream, f.wire, func(n int) {
		*offset += int64(n)
		r.update(func(st *Status) { st.Received = *offset })
	})
}

// pump spools what it reads until an error occurs, which may be io.EOF.
func (f *feed) pump(to *spool, from io.Reader, count func(int)) error {
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		if n > 0 {
			if _, err := to.Write(buf[:n]); err != nil {
				return err
			}
			count(n)
		}
		if err != nil {
			return f.lost(err)
		}
	}
}

func (f *feed) lost(err error) error {
	return Transient(fmt.Errorf("lost the connection to source node %s: %w", f.addr, err))
}

// acknowledge keeps the connection alive. It always reports offset 0: the target cannot replace the primary, so
// it must not satisfy WAIT or look like a candidate for a failover.
func (f *feed) acknowledge(ctx context.Context) {
	ack := replication.AppendAck(nil, 0, -1)
	for ctx.Err() == nil {
		if _, err := f.wire.Write(ack); err != nil {
			return // The reader notices it too.
		}
		netx.Sleep(ctx.Done(), ackInterval)
	}
}
